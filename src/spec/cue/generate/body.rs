//! Writes attributes and blocks as CUE fields.

use super::names;
use super::sheet::{Field, Sheet};
use super::types;
use pravo_model::{Attribute, AttributeKind, Block, NestedBlock, Nesting};
use std::collections::{BTreeSet, HashSet, VecDeque};

/// Writes the bodies of one type and collects the definitions that its blocks need.
///
/// The element of a block that is a list is a definition of its own below `#Block`: CUE does not
/// close a struct inside a list that has further conjuncts, such as counts.
pub(super) struct Bodies<'a> {
    /// The labels below `#Block` that lead to the type, such as `resource` and `demo_thing`.
    path: Vec<String>,
    counts: bool,
    /// The definitions that are still to be written, in the order in which they were needed.
    waiting: VecDeque<(String, &'a Block)>,
    /// The labels of all definitions.
    taken: HashSet<String>,
}

impl<'a> Bodies<'a> {
    /// Creates a writer for the type with these labels below `#Block`.
    pub(super) fn of(path: Vec<String>) -> Self {
        Self {
            path,
            counts: false,
            waiting: VecDeque::new(),
            taken: HashSet::new(),
        }
    }

    /// Returns true if a block limits its number of occurrences, so that the file must import
    /// `list`.
    pub(super) fn counts(&self) -> bool {
        self.counts
    }

    /// Writes the attributes of a block, then its nested blocks. `prefix` is the block's path in
    /// the type.
    pub(super) fn block(&mut self, sheet: &mut Sheet, prefix: &str, block: &'a Block) {
        for attribute in sorted(&block.attributes, |a| &a.name) {
            write_attribute(sheet, attribute, !prefix.is_empty());
        }
        for nested in sorted(&block.blocks, |b| &b.name) {
            self.nested(sheet, prefix, nested);
        }
    }

    fn nested(&mut self, sheet: &mut Sheet, prefix: &str, nested: &'a NestedBlock) {
        sheet.describe(&nested.block.description);
        let label = names::label(&nested.name);
        let inner = format!("{prefix}{}", nested.name);
        match nested.nesting {
            Nesting::Single | Nesting::Group => {
                let mark = if nested.min_items > 0 { '!' } else { '?' };
                let open = format!("{label}{mark}: ");
                self.inline(sheet, &inner, &nested.block, (&open, ""));
            }
            Nesting::Map => {
                let open = format!("{label}?: {{[string]: ");
                self.inline(sheet, &inner, &nested.block, (&open, "}"));
            }
            Nesting::List | Nesting::Set => {
                let reference = self.define(&inner, &nested.block);
                let mut value = format!("[...{reference}]");
                if nested.min_items > 0 {
                    value.push_str(&format!(" & list.MinItems({})", nested.min_items));
                }
                if nested.max_items > 0 {
                    value.push_str(&format!(" & list.MaxItems({})", nested.max_items));
                }
                self.counts |= nested.min_items > 0 || nested.max_items > 0;
                sheet.field(Field::block(format!("{label}?:"), value));
            }
        }
    }

    fn inline(&mut self, sheet: &mut Sheet, name: &str, block: &'a Block, around: (&str, &str)) {
        let (open, close) = around;
        if block.attributes.is_empty() && block.blocks.is_empty() {
            sheet.field(Field::block(open.trim_end(), format!("{{}}{close}")));
            return;
        }
        sheet.open(&format!("{open}{{"));
        self.block(sheet, &format!("{name}_"), block);
        sheet.close(&format!("}}{close}"));
    }

    /// Names the definition of a block's element; a name that is taken gets underscores.
    fn define(&mut self, name: &str, block: &'a Block) -> String {
        let identifier = |c: char| if c.is_alphanumeric() { c } else { '_' };
        let mut label: String = name.chars().map(identifier).collect();
        if label.starts_with(|c: char| c == '_' || c.is_numeric()) {
            label.insert(0, 'b');
        }
        while !self.taken.insert(label.clone()) {
            label.push('_');
        }
        let reference = format!("#Block.{}.{label}", self.path.join("."));
        self.waiting.push_back((label, block));
        reference
    }

    /// Returns the definitions below `#Block`, in the order in which they were needed.
    pub(super) fn definitions(&mut self) -> String {
        let mut text = String::new();
        let path = self.path.join(": ");
        while let Some((label, block)) = self.waiting.pop_front() {
            let mut sheet = Sheet::default();
            sheet.blank();
            sheet.describe(&block.description);
            sheet.open(&format!("#Block: {path}: {label}: {{"));
            self.block(&mut sheet, &format!("{label}_"), block);
            sheet.close("}");
            text.push_str(&sheet.finish());
        }
        text
    }
}

fn sorted<T>(items: &[T], name: impl Fn(&T) -> &String) -> Vec<&T> {
    let mut seen = BTreeSet::new();
    let mut items: Vec<&T> = items
        .iter()
        .filter(|i| seen.insert(name(i).clone()))
        .collect();
    items.sort_by_key(|i| name(i));
    items
}

/// Writes an attribute. Inside a block or nested object a required one may be null too, because a
/// provider may answer with an element in which it is.
fn write_attribute(sheet: &mut Sheet, attribute: &Attribute, is_nested: bool) {
    sheet.describe(&attribute.description);
    let label = names::label(&attribute.name);
    let (scalar, dynamic) = match &attribute.kind {
        AttributeKind::Value(kind) => (types::is_scalar(kind), *kind == pravo_model::Type::Dynamic),
        AttributeKind::Nested(..) => (false, false),
    };
    let mark = if attribute.required {
        "!"
    } else if attribute.optional && !(attribute.computed && (scalar || dynamic)) {
        "?"
    } else {
        ""
    };
    let nullable = (is_nested || !attribute.required)
        && !dynamic
        && (mark.is_empty() || types::is_flat(&attribute.kind));
    let null = if nullable { " | null" } else { "" };
    let label = format!("{label}{mark}:");
    let flags = flags(attribute, scalar || dynamic);
    match &attribute.kind {
        AttributeKind::Value(kind) => {
            sheet.field(Field::typed(label, kind, null).attribute(flags));
        }
        AttributeKind::Nested(nesting, attributes) => {
            let (open, close) = match nesting {
                Nesting::Single | Nesting::Group => ("{", "}"),
                Nesting::List | Nesting::Set => ("[...{", "}]"),
                Nesting::Map => ("{[string]: {", "}}"),
            };
            if attributes.is_empty() {
                let value = format!("{open}{close}{null}");
                sheet.field(Field::block(label, value).attribute(flags));
                return;
            }
            let flags = flags.map(|f| format!(" {f}")).unwrap_or_default();
            sheet.open(&format!("{label} {open}"));
            for attribute in sorted(attributes, |a| &a.name) {
                write_attribute(sheet, attribute, true);
            }
            sheet.close(&format!("{close}{null}{flags}"));
        }
    }
}

/// Returns the `@pravo(…)` attribute of a field, which says who may set it and if it is sensitive.
fn flags(attribute: &Attribute, scalar: bool) -> Option<String> {
    let both = attribute.optional && attribute.computed;
    let flags: Vec<&str> = [
        (both, "optional"),
        (both && !scalar, "computed"),
        (attribute.sensitive, "sensitive"),
        (attribute.write_only, "write_only"),
    ]
    .into_iter()
    .filter_map(|(set, flag)| set.then_some(flag))
    .collect();
    (!flags.is_empty()).then(|| format!("@pravo({})", flags.join(",")))
}
