//! The shape of a step: the tree of labels that it may write, read from its text alone.

use rustc_hash::FxHashMap;

use crate::eval::model::kind::ArcType;
use crate::eval::model::label::Label;
use crate::eval::model::notes::{Part, WritesId};
use crate::eval::model::program::{Decl, Expr, Op, Program, XId};

/// What a step may write at one path.
#[derive(Clone, Default)]
pub(super) struct Writes {
    /// The fields with a fixed label.
    pub(super) fields: FxHashMap<Label, FieldWrites>,
    /// The writes to fields with a computed label.
    pub(super) computed: Option<WritesId>,
    /// The writes of its patterns.
    pub(super) patterns: Option<WritesId>,
}

#[derive(Clone, Copy)]
pub(super) struct FieldWrites {
    pub(super) writes: WritesId,
    /// False if the step only constrains the field, with `?` or `!`.
    pub(super) adds: bool,
}

impl Writes {
    /// Returns what may be written to the field with this label.
    pub(super) fn below(&self, label: Label) -> impl Iterator<Item = WritesId> {
        let fixed = self.fields.get(&label).map(|field| field.writes);
        let computed = self.computed.filter(|_| label.is_string());
        let patterns = self.patterns.filter(|_| label.is_regular());
        [fixed, computed, patterns].into_iter().flatten()
    }
}

/// The expressions that a step writes at one path, sorted by their target.
#[derive(Default)]
struct Written {
    fields: FxHashMap<Label, (Vec<XId>, bool)>,
    computed: Vec<XId>,
    patterns: Vec<XId>,
    embedded: Vec<XId>,
}

impl Written {
    fn add(&mut self, program: &Program, decl: Decl) {
        match decl {
            Decl::Field { label, arc, value } => {
                let (values, adds) = self.fields.entry(label).or_default();
                values.push(value);
                *adds |= arc == ArcType::Member;
            }
            Decl::Dynamic { value, .. } => self.computed.push(value),
            Decl::Pattern { value, .. } => self.patterns.push(value),
            Decl::Comprehension(c) => {
                let comprehension = program.comprehension(c);
                self.embedded
                    .extend([comprehension.body, comprehension.orelse]);
            }
            Decl::Embed(x) => self.embedded.push(x),
            Decl::Let { .. } | Decl::Ellipsis => {}
        }
    }
}

/// The shapes that were worked out so far.
#[derive(Clone, Default)]
pub(crate) struct Shapes {
    /// Entry `n` belongs to the id `n + 1`.
    table: Vec<Writes>,
    pub(super) of_part: FxHashMap<Part, WritesId>,
}

impl Shapes {
    /// Returns `None` if anything may be written.
    #[inline]
    pub(super) fn get(&self, id: WritesId) -> Option<&Writes> {
        self.table.get(id.0.checked_sub(1)?)
    }

    /// Returns true if a step may write a label that it does not spell out.
    pub(super) fn is_loose(&self, id: WritesId) -> bool {
        self.get(id)
            .is_none_or(|writes| writes.computed.is_some() || writes.patterns.is_some())
    }

    pub(super) fn of(&mut self, program: &Program, part: Part) -> WritesId {
        let decl = match part {
            Part::Value(_) | Part::Elements(_) => return WritesId::ANYTHING,
            Part::Comprehension(c) => Decl::Comprehension(c),
            Part::Label(d) => program.decl(d),
        };
        if let Some(id) = self.of_part.get(&part) {
            return *id;
        }

        let mut written = Written::default();
        written.add(program, decl);
        let id = self.add(program, written);
        self.of_part.insert(part, id);
        id
    }

    fn add(&mut self, program: &Program, mut written: Written) -> WritesId {
        while let Some(x) = written.embedded.pop() {
            match program.expr(x) {
                _ if !x.is_some() => {}
                Expr::Binary(Op::And, a, b) => written.embedded.extend([a, b]),
                Expr::Struct(s) => {
                    for d in program.struct_decls(s) {
                        written.add(program, program.decl(*d));
                    }
                }
                _ => return WritesId::ANYTHING,
            }
        }

        let mut of = |embedded| {
            crate::syntax::deeper(|| {
                self.add(
                    program,
                    Written {
                        embedded,
                        ..Written::default()
                    },
                )
            })
        };
        let mut writes = Writes {
            computed: (!written.computed.is_empty()).then(|| of(written.computed)),
            patterns: (!written.patterns.is_empty()).then(|| of(written.patterns)),
            ..Writes::default()
        };
        for (label, (values, adds)) in written.fields {
            writes.fields.insert(
                label,
                FieldWrites {
                    writes: of(values),
                    adds,
                },
            );
        }
        self.table.push(writes);
        WritesId(self.table.len())
    }
}
