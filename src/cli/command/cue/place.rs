//! Implements `-l`, `--list` and `--with-context`, which place the documents of data files.

use super::flags::Flags;
use super::inputs::{CueInputs, Item, format_report};
use super::{CueContext, Failed};
use pravo_cue::builtin::Data as Of;
use pravo_cue::eval::error::MsgId;
use pravo_cue::eval::kind::Code;
use pravo_cue::eval::value::{Data, Val};
use pravo_cue::eval::vertex::VId;
use pravo_cue::print::{DataStyle, Profile, Report, print_value, to_data};
use pravo_cue::syntax::format::{Node, Style, format};
use pravo_cue::syntax::literal::{is_identifier, quote_string, unquote_string};
use pravo_cue::syntax::names::Name;
use pravo_cue::syntax::parser::{Options, parse_expr, parse_file};
use pravo_cue::syntax::tree::{Decl, Expr, Tree};
use std::sync::Arc;

/// One label of the path of `-l`.
#[derive(Clone)]
pub(super) enum Label {
    /// As it is written.
    Fixed(FieldName),
    /// To be evaluated in the document, with its text.
    Computed(String, Arc<Tree>),
}

#[derive(Clone, PartialEq)]
pub(super) enum FieldName {
    Regular(String),
    /// A definition or a hidden field, which quotes would turn into a regular one.
    Special(Name),
}

/// Puts the documents of all data files where the flags say.
pub(super) fn place(
    inputs: &mut CueInputs,
    flags: &Flags,
    context: &mut CueContext<'_>,
) -> Result<(), Failed> {
    if flags.paths.is_empty() && !flags.list {
        return if flags.with_context {
            fail(
                context,
                "flag \"with-context\" must be used with at least one of flag \"path\", \"list\", or \
                 \"files\"",
            )
        } else {
            Ok(())
        };
    }
    if flags.schema.is_some() {
        return fail(
            context,
            "cannot combine --schema flag with flag \"path\", \"list\", or \"files\"",
        );
    }
    let mut labels = Vec::new();
    for text in &flags.paths {
        labels.extend(read(inputs, context, text)?);
    }
    if inputs.set.data.is_empty() && !labels.is_empty() {
        inputs.path = labels;
        return Ok(());
    }
    for i in 0..inputs.set.data.len() {
        let name = inputs.set.data[i].path.clone();
        let documents = std::mem::take(&mut inputs.set.data[i].documents);
        let mut placed: Vec<(Vec<FieldName>, Arc<Tree>)> = Vec::new();
        for (index, document) in documents.iter().enumerate() {
            let scope = if flags.with_context && !labels.is_empty() {
                let shown = shown(&name, &context.dir.to_string_lossy());
                with_context(inputs, context, document, &shown, index, documents.len())?
            } else {
                document.clone()
            };
            if let Some(path) = resolve(inputs, context, &labels, &scope, document)? {
                placed.push((path, document.clone()));
            }
        }
        inputs.set.data[i].documents = if flags.list {
            lists(inputs, context, placed)?
        } else {
            let nested = placed.into_iter().map(|(path, document)| {
                let mut tree = (*document).clone();
                nest(&mut tree, &path);
                Arc::new(tree)
            });
            nested.collect()
        };
    }
    Ok(())
}

fn nest(document: &mut Tree, path: &[FieldName]) {
    for name in path.iter().rev() {
        match name {
            FieldName::Regular(text) => document.nest(std::slice::from_ref(text)),
            FieldName::Special(name) => document.nest_in_identifier(*name),
        }
    }
}

/// Puts a value at the path of `-l`, if it has no data files to go to.
pub(super) fn wrap(
    inputs: &mut CueInputs,
    item: &mut Item,
    context: &mut CueContext<'_>,
) -> Result<(), Failed> {
    if inputs.path.is_empty() {
        return Ok(());
    }
    let mut path = Vec::with_capacity(inputs.path.len());
    for label in inputs.path.clone() {
        let (text, tree) = match label {
            Label::Fixed(name) => {
                path.push(match name {
                    FieldName::Regular(text) => text,
                    FieldName::Special(name) => inputs.ev.names.get(name).to_owned(),
                });
                continue;
            }
            Label::Computed(text, tree) => (text, tree),
        };
        let found = inputs.ev.expression_within(item.package, item.value, tree);
        let literal = found.as_ref().is_ok_and(|v| is_literal(inputs, *v));
        match named(inputs, found) {
            Ok(_) if !literal => {
                return fail(
                    context,
                    &format!("the label {text} is not written as a string"),
                );
            }
            Ok(name) => path.push(name),
            Err(cause) => {
                return fail(
                    context,
                    &format!("the label {text} gives no string: {cause}"),
                );
            }
        }
    }
    let value = Val::bare(Data::Vertex(item.value));
    let placed = path.into_iter().rev().fold(value, |value, name| {
        inputs.ev.struct_of(vec![(name, value)])
    });
    if let Data::Vertex(v) = placed.data {
        inputs.ev.finalize(v);
        item.value = v;
    }
    Ok(())
}

/// Returns true if a value is written as a literal.
fn is_literal(inputs: &mut CueInputs, v: VId) -> bool {
    let value = Val::bare(Data::Vertex(v));
    let text = print_value(&mut inputs.ev, value, &Profile::def("_"), Style::default());
    text.is_ok_and(|text| text.trim_start().starts_with(['"', '#', '\'']))
}

/// Returns the string that a label expression evaluates to, or the reason why it is not one.
fn named(inputs: &mut CueInputs, found: Result<VId, Vec<MsgId>>) -> Result<String, String> {
    let first = |reports: Vec<Report>| reports.first().map(format_report).unwrap_or_default();
    let v = match found {
        Ok(v) => v,
        Err(messages) => return Err(first(inputs.ev.message_reports(&messages))),
    };
    inputs.ev.finalize(v);
    let value = Val::bare(Data::Vertex(v));
    if let Ok(Of::String(name)) = to_data(&inputs.ev, value, DataStyle::default()) {
        return Ok(name);
    }
    match inputs.ev.error_of_value(v) {
        Some(e) if inputs.ev.error_code(e) != Code::Incomplete => Err(first(inputs.ev.reports(e))),
        _ => Err(inputs.ev.compact(value)),
    }
}

fn fail<T>(context: &mut CueContext<'_>, text: &str) -> Result<T, Failed> {
    context.report(&format!("{text}\n"));
    Err(Failed)
}

/// Reads one `-l`: an expression, or labels that each end with a colon.
fn read(
    inputs: &mut CueInputs,
    context: &mut CueContext<'_>,
    text: &str,
) -> Result<Vec<Label>, Failed> {
    if let Some(whole) = parse(inputs, text) {
        return Ok(vec![Label::Computed(text.to_owned(), whole.into())]);
    }

    // A colon inside quotes or brackets has no complete label before it.
    let mut labels = Vec::new();
    let mut start = 0;
    for (colon, _) in text.match_indices(':') {
        if let Some(label) = label(inputs, &text[start..colon]) {
            labels.push(label);
            start = colon + 1;
        }
    }

    // As in `cue`, a reference after the last colon is ignored.
    let rest = text[start..].trim();
    if labels.is_empty() || !rest.split_terminator('.').all(is_identifier) {
        let wanted = "want an expression such as 'name', or labels such as 'apps: (name):'";
        return fail(context, &format!("-l {text:?}: {wanted}"));
    }
    Ok(labels)
}

fn label(inputs: &mut CueInputs, written: &str) -> Option<Label> {
    let text = written.trim();
    let text = text.strip_suffix(['?', '!']).unwrap_or(text).trim();

    let is_reserved = text == "null" || text.starts_with("__");
    if is_identifier(text) && !is_reserved {
        return Some(Label::Fixed(if text.starts_with(['#', '_']) {
            FieldName::Special(inputs.ev.names.intern(text))
        } else {
            FieldName::Regular(text.to_owned())
        }));
    }

    let tree = parse(inputs, text)?;
    match tree.expr(tree.root?) {
        Expr::Literal(..) => Some(Label::Fixed(FieldName::Regular(unquote_string(text).ok()?))),
        Expr::Paren(..) | Expr::Interpolation(_) => {
            Some(Label::Computed(text.to_owned(), tree.into()))
        }
        _ => None,
    }
}

fn parse(inputs: &mut CueInputs, text: &str) -> Option<Tree> {
    let ev = &mut inputs.ev;
    let file = ev.sources.add("--path", text).ok()?;
    let parsed = parse_expr(&ev.sources, file, &mut ev.names, &Options::default());
    parsed.errors.is_empty().then_some(parsed.tree)
}

/// Returns the path of a document; `None` for an empty one that no label fits.
fn resolve(
    inputs: &mut CueInputs,
    context: &mut CueContext<'_>,
    labels: &[Label],
    scope: &Arc<Tree>,
    document: &Tree,
) -> Result<Option<Vec<FieldName>>, Failed> {
    let mut out = Vec::with_capacity(labels.len());
    for label in labels {
        let (text, tree) = match label {
            Label::Fixed(name) => {
                out.push(name.clone());
                continue;
            }
            Label::Computed(text, tree) => (text, tree),
        };
        let package = inputs.built(std::slice::from_ref(scope), context, None)?;
        let found = inputs.ev.expression_in(package, tree.clone());
        match named(inputs, found) {
            Ok(name) => out.push(FieldName::Regular(name)),
            Err(_) if is_null(document) => return Ok(None),
            Err(cause) => {
                return fail(
                    context,
                    &format!("the label {text} gives no string: {cause}"),
                );
            }
        }
    }
    Ok(Some(out))
}

fn is_null(tree: &Tree) -> bool {
    match *tree.decl_list(tree.decls) {
        [only] => match tree.decl(only) {
            Decl::Embed(x) => matches!(
                tree.expr(x),
                Expr::Literal(pravo_cue::syntax::tree::LitKind::Null, _)
            ),
            _ => false,
        },
        _ => false,
    }
}

/// Builds the context that labels see with `--with-context`.
fn with_context(
    inputs: &mut CueInputs,
    context: &mut CueContext<'_>,
    document: &Tree,
    name: &str,
    index: usize,
    count: usize,
) -> Result<Arc<Tree>, Failed> {
    let text = format!(
        "data: {}\nfilename: {}\nindex: {index}\nrecordCount: {count}\n",
        value_text(inputs, document),
        quote_string(name)
    );
    reparsed(inputs, context, text)
}

/// Returns the value of a document as an expression.
fn value_text(inputs: &CueInputs, document: &Tree) -> String {
    let text = format(document, &inputs.ev.names, Node::File, Style::default());
    match *document.decl_list(document.decls) {
        [only] if matches!(document.decl(only), Decl::Embed(_)) => text.trim().to_owned(),
        _ => format!("{{\n{text}}}"),
    }
}

fn reparsed(
    inputs: &mut CueInputs,
    context: &mut CueContext<'_>,
    text: String,
) -> Result<Arc<Tree>, Failed> {
    let Ok(file) = inputs.ev.sources.add("", text) else {
        return fail(context, "data too large");
    };
    let options = Options::default();
    let parsed = parse_file(&inputs.ev.sources, file, &mut inputs.ev.names, &options);
    Ok(Arc::new(parsed.tree))
}

/// The documents of one file as lists, one for each path.
fn lists(
    inputs: &mut CueInputs,
    context: &mut CueContext<'_>,
    placed: Vec<(Vec<FieldName>, Arc<Tree>)>,
) -> Result<Vec<Arc<Tree>>, Failed> {
    let mut groups: Vec<(Vec<FieldName>, Vec<Arc<Tree>>)> = Vec::new();
    for (path, document) in placed {
        match groups.iter_mut().find(|g| g.0 == path) {
            Some(group) => group.1.push(document),
            None => groups.push((path, vec![document])),
        }
    }
    let mut out = Vec::new();
    for (path, documents) in groups {
        let mut tree = match documents.as_slice() {
            [one] => {
                let mut tree = (**one).clone();
                tree.enlist();
                tree
            }
            several => {
                let items: Vec<String> = several.iter().map(|d| value_text(inputs, d)).collect();
                let text = format!("[\n{},\n]\n", items.join(",\n"));
                (*reparsed(inputs, context, text)?).clone()
            }
        };
        nest(&mut tree, &path);
        out.push(Arc::new(tree));
    }
    if out.is_empty() {
        out.push(reparsed(inputs, context, "[]".to_owned())?);
    }
    Ok(out)
}

/// Returns a file name relative to the working directory.
fn shown(name: &str, dir: &str) -> String {
    let below = name.strip_prefix(dir).and_then(|n| n.strip_prefix('/'));
    below.unwrap_or(name).to_owned()
}
