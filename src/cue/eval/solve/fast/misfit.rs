//! The fast path that drops alternatives which certainly fail, before a copy is made for them.
//!
//! It only inspects literals, types, lists and structs with fixed labels. If no alternative is
//! left, the dropped ones are evaluated after all, for their errors.

use smallvec::SmallVec;

use super::FastPaths;
use crate::eval::model::kind::{ArcType, Kind};
use crate::eval::model::label::Label;
use crate::eval::model::program::{Decl, Elem, Expr, Run as Items, SId};
use crate::eval::model::state::{Mode, Run, TaskState};
use crate::eval::model::value::Val;
use crate::eval::model::vertex::{Item, VId};
use crate::eval::view::View;

/// The labels of fields that are not allowed unless an alternative declares them.
type Labels = SmallVec<[Label; 4]>;

/// A vertex that alternatives are checked against.
pub(crate) struct Fit {
    v: VId,
    /// True if the fields that are not allowed can be determined by now.
    typos: bool,
    /// The labels that are not allowed. They are computed on first use.
    missing: Option<Labels>,
}

impl FastPaths<'_> {
    /// Returns true if an alternative is certain to fail.
    pub(crate) fn is_misfit(&mut self, fit: &mut Fit, item: Item) -> bool {
        let v = fit.v;
        let x = match item {
            Item::Val(val) => return self.is_misfit_value(v, val),
            Item::Expr(x) => x,
            Item::Decl(d) => self.ev.program.decl_value(d),
        };
        match self.ev.program.expr(x) {
            Expr::Val(val) => self.is_misfit_value(v, val),
            Expr::List(elems) => self.is_misfit_list(v, elems),
            Expr::Struct(s) if !self.ev.program.struct_lit(s).embeds => {
                !self.has_kind(v, Kind::STRUCT)
                    || self.is_misfit_struct(v, s)
                    || fit.typos && self.leaves_typos(fit, s)
            }
            _ => false,
        }
    }

    fn has_kind(&self, v: VId, kind: Kind) -> bool {
        self.ev.vertices.state(v).kind & kind != Kind::BOTTOM
    }

    fn is_misfit_value(&self, v: VId, val: Val) -> bool {
        let Some(val) = self.scalar_literal(val) else {
            return false;
        };
        let known = self.ev.vertices.state(v).scalar;
        !self.has_kind(v, self.ev.kind(val))
            || !known.is_unset()
                && self.ev.vertices.is_concrete(known)
                && self.unify_scalars(known, val).is_none()
    }

    fn is_misfit_list(&self, v: VId, elems: Items) -> bool {
        if !self.has_kind(v, Kind::LIST) {
            return true;
        }
        let elems = self.ev.program.elem_list(elems);
        if !elems.iter().all(|e| matches!(e, Elem::Expr(_))) {
            return false;
        }
        let count = self.ev.elements(v).count();
        count > elems.len() || self.ev.vertices.is_closed_list(v) && count < elems.len()
    }

    /// Returns true if a field of a literal conflicts with a known scalar.
    fn is_misfit_struct(&self, v: VId, s: SId) -> bool {
        self.ev.program.struct_decls(s).iter().any(|d| {
            let Decl::Field {
                label,
                arc: ArcType::Member,
                value,
            } = self.ev.program.decl(*d)
            else {
                return false;
            };
            let Expr::Val(val) = self.ev.program.expr(value) else {
                return false;
            };
            let field = self
                .ev
                .vertices
                .arc_raw(v, label)
                .filter(|a| self.ev.vertices[*a].arc == ArcType::Member);
            field.is_some_and(|a| {
                let known = if self.ev.vertices.has_state(a) {
                    self.ev.vertices.state(a).scalar
                } else {
                    self.ev.vertices[a].base
                };
                let literal = self.scalar_literal(val);
                self.ev.vertices.is_concrete(known)
                    && self.scalar_literal(known).is_some()
                    && literal.is_some_and(|val| self.unify_scalars(known, val).is_none())
            })
        })
    }

    /// Returns true if a literal fails to declare a field that is not allowed otherwise.
    fn leaves_typos(&mut self, fit: &mut Fit, s: SId) -> bool {
        let fixed = |d: Decl| matches!(d, Decl::Field { .. } | Decl::Let { .. });
        let decls = self.ev.program.struct_decls(s);
        if !decls.iter().all(|d| fixed(self.ev.program.decl(*d))) {
            return false;
        }
        let missing = match fit.missing.take() {
            Some(missing) => missing,
            None => self.ev.closedness().certain_typos(fit.v),
        };
        let decls = self.ev.program.struct_decls(s);
        let says = |l: &Label| {
            let mut decls = decls.iter().map(|d| self.ev.program.decl(*d));
            decls.any(|d| matches!(d, Decl::Field { label, .. } if label == *l))
        };
        let left = missing.iter().any(|l| !says(l));
        fit.missing = Some(missing);
        left
    }
}

impl View<'_> {
    /// Prepares the check of alternatives against a vertex. Returns `None` if all must be tried.
    pub(crate) fn fit(&self, v: VId, mode: Mode) -> Option<Fit> {
        let n = self.ev.vertices.state(v);
        let failed =
            self.ev.vertices.is_err(v) && !self.ev.vertices.is_cycle(self.ev.vertices[v].base);
        if !self.ev.has_fast_paths
            || self.ev.trial.exact > 0
            || n.shared
            || n.errs.is_some()
            || failed
        {
            return None;
        }
        let done = |t: &crate::eval::model::state::Task| {
            t.run == Run::Disjunctions || t.state >= TaskState::Success
        };
        let typos = mode == Mode::Finalize && n.tasks.iter().all(|t| done(&self.ev.tasks[*t]));
        Some(Fit {
            v,
            typos,
            missing: None,
        })
    }
}
