//! Finds the order of fields without a graph, where there are few literals.

use std::cmp::Ordering;

use smallvec::SmallVec;

use super::Arcs;
use crate::eval::label::Label;
use crate::eval::program::{Decl, Expr, Op, SId, XId};
use crate::eval::vertex::{Item, VId};
use crate::print::origin::Origins;
use crate::syntax::source::Pos;

impl Origins<'_> {
    /// Returns the order of the only literal that declares fields, if all are declared in it.
    pub(super) fn declared_order(&self, v: VId) -> Option<Arcs> {
        let vertex = self.ev.node(v);
        let mut declaring = vertex
            .structs()
            .iter()
            .filter(|s| !self.declares_nothing(s.lit));
        let (info, None) = (declaring.next()?, declaring.next()) else {
            return None;
        };
        if info.repeats > 0 {
            return None;
        }
        let arcs = vertex.arcs();
        let mut placed = 0;
        for d in self.ev.program.struct_decls(info.lit) {
            let label = match self.ev.program.decl(*d) {
                Decl::Field { label, .. } => label,
                Decl::Ellipsis | Decl::Pattern { .. } => continue,
                _ => return None,
            };
            if arcs
                .get(placed)
                .is_some_and(|a| self.ev.node(*a).label() == label)
            {
                placed += 1;
            } else if !arcs[..placed]
                .iter()
                .rev()
                .any(|a| self.ev.node(*a).label() == label)
            {
                return None;
            }
        }
        (placed == arcs.len()).then(|| Arcs::from_slice(arcs))
    }

    /// Returns the order of the first of two literals, if it declares all fields and the second
    /// declares some of them in the same order. The second then adds nothing to the graph.
    pub(super) fn led_order(&self, v: VId) -> Option<Arcs> {
        let vertex = self.ev.node(v);
        let [one, other] = vertex.structs() else {
            return None;
        };
        let plain = |lit| !self.ev.program.struct_lit(lit).embeds;
        let repeat = one.repeats + other.repeats > 0 || one.lit == other.lit;
        if repeat || !plain(one.lit) || !plain(other.lit) {
            return None;
        }
        let (a, b) = (self.place_of(v, one.lit)?, self.place_of(v, other.lit)?);
        let (first, second) = match self.ev.sources.compare(a.pos, b.pos) {
            Ordering::Less => (a, b),
            Ordering::Greater => (b, a),
            Ordering::Equal => return None,
        };
        if a.reference.is_some() && a.reference == b.reference {
            return None;
        }
        // If only the second is joined, it would come after all fields of the first.
        if self.is_joined(v, second) && !self.is_joined(v, first) {
            return None;
        }
        let (first, second) = (first.lit, second.lit);
        let mut arcs = Arcs::new();
        let mut later = self.labels(second).peekable();
        for label in self.labels(first) {
            let label = label?;
            if arcs.iter().any(|a| self.ev.node(*a).label() == label) {
                return None;
            }
            if later.peek() == Some(&Some(label)) {
                later.next();
            }
            arcs.extend(self.ev.node(v).field(label));
        }
        let all = later.next().is_none() && arcs.len() == vertex.arcs().len();
        all.then_some(arcs)
    }

    /// Returns true if a literal, or the reference to it, is joined by an explicit `&`.
    fn is_joined(&self, v: VId, place: LiteralPosition) -> bool {
        let mut work: SmallVec<[XId; 8]> = self
            .ev
            .node(v)
            .conjuncts()
            .iter()
            .map(|c| self.ev.program.conjunct_expr(c))
            .collect();
        while let Some(x) = work.pop() {
            let Expr::Binary(Op::And, a, b) = self.ev.program.expr(x) else {
                continue;
            };
            let is = |side| {
                self.ev.program.expr(side) == Expr::Struct(place.lit)
                    || place.reference == Some(side)
            };
            if is(a) || is(b) {
                return true;
            }
            work.extend([a, b]);
        }
        false
    }

    /// Returns the labels of the fields of a literal, none for one that is computed.
    fn labels(&self, lit: SId) -> impl Iterator<Item = Option<Label>> {
        let decls = self.ev.program.struct_decls(lit).iter();
        decls.filter_map(|d| match self.ev.program.decl(*d) {
            Decl::Field { label, .. } => Some(Some(label)),
            Decl::Dynamic { .. } => Some(None),
            _ => None,
        })
    }

    /// Returns the position of a literal, if all its fields came through the same reference or
    /// through none.
    fn place_of(&self, v: VId, lit: SId) -> Option<LiteralPosition> {
        let mut place: Option<LiteralPosition> = None;
        for a in self.ev.node(v).arcs() {
            for c in self.ev.node(*a).conjuncts() {
                let Item::Decl(d) = c.item else { continue };
                if self.ev.program.decl_struct(d) != lit {
                    continue;
                }
                let reference = self.outermost(c.info.refs);
                if place.is_some_and(|place| place.reference != reference) {
                    return None;
                }
                let pos = match reference {
                    Some(x) => self.ev.program.pos(x),
                    None => self.ev.program.decl_pos(d),
                };
                if !pos.is_valid() {
                    return None;
                }
                place = Some(LiteralPosition {
                    lit,
                    pos,
                    reference,
                });
            }
        }
        place
    }

    /// Returns true if a literal has no fields of its own. Patterns and `...` do not count.
    fn declares_nothing(&self, lit: SId) -> bool {
        let decls = self.ev.program.struct_decls(lit);
        let mut decls = decls.iter().map(|d| self.ev.program.decl(*d));
        decls.all(|d| matches!(d, Decl::Pattern { .. } | Decl::Ellipsis))
    }
}

/// The position by which a literal is ordered.
#[derive(Clone, Copy)]
struct LiteralPosition {
    lit: SId,
    /// The position of the reference to it, or of its last field.
    pos: Pos,
    /// The outermost reference that led to it.
    reference: Option<XId>,
}
