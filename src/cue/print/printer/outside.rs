//! Brings along what a value refers to outside itself, so that the output stands alone.
//!
//! A first run of the printer counts the uses of each target. In the second, a target with one use
//! is written in its place, and any other becomes a `let` at the end of the file.

use rustc_hash::FxHashMap;

use super::Printer;
use super::build::doc_group;
use super::scope::Scope;
use crate::eval::Evaluator;
use crate::eval::model::kind::{ArcType, Kind};
use crate::eval::model::label::{self, Label, LabelKind};
use crate::eval::model::program::{Expr, XId};
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::VId;
use crate::syntax::literal;
use crate::syntax::source::Rel;
use crate::syntax::tree::{self, DeclId, ExprId, NodeId};

#[derive(Default)]
pub(super) struct Outside {
    /// The number of references to each target.
    uses: FxHashMap<VId, u32>,
    is_counted: bool,
    /// The targets that get a `let`, in the order of their first use.
    named: Vec<VId>,
    names: FxHashMap<VId, String>,
    /// The targets that are being printed.
    current: Vec<VId>,
}

impl Outside {
    /// Returns the state for the second run, if one is needed. A part counts for the whole.
    pub(super) fn counted(&self, ev: &Evaluator) -> Option<Self> {
        let mut uses: FxHashMap<VId, u32> = FxHashMap::default();
        for (target, count) in &self.uses {
            *uses.entry(self.whole(ev, *target)).or_default() += count;
        }
        (!uses.is_empty() && !self.is_counted).then(|| Self {
            uses,
            is_counted: true,
            ..Self::default()
        })
    }

    /// Returns the outermost target at or above a vertex.
    fn whole(&self, ev: &Evaluator, v: VId) -> VId {
        ev.node(v)
            .holders()
            .filter(|holder| self.uses.contains_key(holder))
            .last()
            .unwrap_or(v)
    }
}

impl Printer<'_> {
    /// Prints a reference if it leads out of the printed value.
    pub(super) fn outside_reference(
        &mut self,
        x: XId,
        scope: Scope,
        is_operand: bool,
    ) -> Option<ExprId> {
        self.outside.as_ref()?;
        if let Expr::Field { up, label, .. } = self.ev.program.expr(x)
            && let Scope::Frame(env) = self.outer(scope, up)
            && self.ev.view().frame(env).key_name == label
        {
            return Some(self.frame_label(env));
        }

        let target = self.outside_target(x, scope)?;
        self.ev.finalize(target);
        if let Some(way_back) = self.way_back_in(target) {
            return Some(way_back);
        }
        let value = self.ev.base(self.ev.deref(target));
        if value.is_atom() && self.ev.arcs(target).is_empty() {
            return Some(self.value(value));
        }

        let is_closed = self.closes(target);

        let fits_in_place =
            value.err().is_none() && !is_operand && (!is_closed || self.definitions > 0);
        let outside = self.outside.as_mut()?;
        if !outside.is_counted {
            *outside.uses.entry(target).or_default() += 1;
        } else if fits_in_place
            && outside.uses.get(&target) == Some(&1)
            && !outside.current.contains(&target)
        {
            return self.target_source(target);
        }

        let whole = if outside.is_counted {
            outside.whole(self.ev, target)
        } else {
            target
        };
        let name = self.name_of_target(whole)?;
        Some(self.path_from(name, whole, target))
    }

    /// Returns the vertex that a name and its fixed selectors mean, unless the output declares the
    /// name.
    fn outside_target(&mut self, x: XId, scope: Scope) -> Option<VId> {
        let frame = |up| match self.outer(scope, up) {
            outer @ Scope::Frame(env) if self.block_of(outer).is_none() => {
                Some(self.ev.view().frame(env))
            }
            _ => None,
        };
        let (from, label) = match self.ev.program.expr(x) {
            Expr::Field { up, label, .. } => {
                let frame = frame(up)?;
                return if frame.variable.is_some() {
                    Some(frame.variable)
                } else {
                    self.ev.node(frame.vertex).field(label)
                };
            }
            Expr::ValueRef { up, .. } => return Some(frame(up.checked_sub(1)?)?.vertex),
            Expr::Import(index, _) if self.profile.inline => {
                return Some(
                    self.ev.packages[self.ev.program.imports[index as usize].package? as usize]
                        .root,
                );
            }
            Expr::Selector { x, sel, .. } => (x, sel),
            Expr::Index { x, index, .. } => match self.ev.program.expr(index) {
                Expr::Val(Val {
                    data: Data::Str(name),
                    ..
                }) => (x, Label::string(name)),
                Expr::Val(Val {
                    data: Data::Int(index),
                    ..
                }) => (x, Label::index_of(index as usize)),
                _ => return None,
            },
            _ => return None,
        };

        let holder = crate::syntax::deeper(|| self.outside_target(from, scope))?;
        self.ev.eval_fields(holder);
        self.ev
            .field(holder, label)
            .filter(|field| self.ev.arc_type(*field) == ArcType::Member)
    }

    /// Returns a path to a target that lies in a struct which is being printed.
    fn way_back_in(&mut self, target: VId) -> Option<ExprId> {
        if target == self.root && self.is_wrapped {
            return Some(self.ident(super::WRAPPER));
        }
        let in_block = |field: VId| {
            let block = self.block_showing(self.ev.parent(field)?)?;
            (!self.profile.source || self.blocks[block].labels.contains(&self.ev.label(field)))
                .then_some((block, field))
        };
        let (block, field) = self
            .ev
            .node(target)
            .holders()
            .filter(|field| self.ev.label(*field) != Label::NONE)
            .find_map(in_block)?;
        let start = self.field_name(block, self.ev.label(field));
        Some(self.path_from(start, field, target))
    }

    fn path_from(&mut self, mut path: ExprId, top: VId, target: VId) -> ExprId {
        let below: Vec<VId> = self
            .ev
            .node(target)
            .holders()
            .take_while(|holder| *holder != top)
            .collect();
        for field in below.into_iter().rev() {
            let label = self.ev.label(field);
            path = if label.is_int() {
                let index = self.value(Val::bare(Data::Int(label.index() as i32)));
                self.out.index(path, index)
            } else {
                let selector = self.label(label);
                self.out.expr(tree::Expr::Selector(path, selector))
            };
        }
        path
    }

    /// Returns true if a reference to a vertex closes its structs.
    pub(super) fn closes(&self, v: VId) -> bool {
        let kind = self.ev.kind(Val::of(v));
        self.ev.node(v).is_in_definition() && (kind.meets(Kind::COMPOSITE) || kind == Kind::BOTTOM)
    }

    fn name_of_target(&mut self, target: VId) -> Option<ExprId> {
        if !self.outside.as_ref()?.names.contains_key(&target) {
            let name = self.unique(&let_name(self.ev, self.ev.label(target)));
            let outside = self.outside.as_mut()?;
            outside.names.insert(target, name);
            outside.named.push(target);
        }

        let outside = self.outside.as_ref()?;
        let is_own_let = outside.current.contains(&target);
        let name = self.ident(&outside.names[&target].clone());
        if !self.closes(target) {
            return Some(name);
        }
        // A `let` can't refer to itself, but a definition in it can.
        let definition = self.ident("#x");
        Some(if is_own_let {
            definition
        } else {
            self.out.expr(tree::Expr::Selector(name, definition))
        })
    }

    fn target_source(&mut self, target: VId) -> Option<ExprId> {
        self.outside.as_mut()?.current.push(target);
        let conjuncts = self.written_conjuncts(target);
        let printed = self.merged(conjuncts, target);
        self.outside.as_mut()?.current.pop();
        Some(printed)
    }

    /// Prints the `let` of the target with this number, if there are that many.
    pub(super) fn outside_let(&mut self, number: usize) -> Option<DeclId> {
        let target = *self.outside.as_ref()?.named.get(number)?;
        let name = self.outside.as_ref()?.names[&target].clone();
        self.definitions = u32::from(self.closes(target));
        let mut value = self.target_source(target)?;
        if self.definitions > 0 {
            let label = self.ident("#x");
            let definition = self.field(label, ArcType::Member, value, &[]);
            value = self.out.structure(&[definition]);
        }

        let mut path = self.ev.path_texts(&self.ev.path(target));
        let top = self.ev.node(target).holders().last();
        let is_home = |package: u32| Some(self.ev.packages[package as usize].root) == top;
        let import = self
            .ev
            .program
            .imports
            .iter()
            .find(|import| import.package.is_some_and(is_home));
        path.splice(
            ..0,
            import.map(|import| literal::quote_string(&import.path)),
        );

        let clause = self
            .out
            .let_clause(&mut self.ev.names, &name, value, Rel::Newline);
        self.out.comment(
            NodeId::Decl(clause),
            &[format!("//cue:path: {}", path.join("."))],
            Rel::NewSection,
            doc_group(),
        );
        Some(clause)
    }
}

fn let_name(ev: &Evaluator, label: Label) -> String {
    let name = label::text(&ev.names, label)
        .trim_start_matches(['_', '#'])
        .to_uppercase();
    match label.kind() {
        LabelKind::Int => format!("Index{name}"),
        _ if literal::is_identifier(&name) => name,
        _ => "X".to_owned(),
    }
}
