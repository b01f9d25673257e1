//! Searches a finished value for fatal errors, incomplete values and missing fields.
//!
//! Ported to Rust from CUE (Apache-2.0), with changes. See `NOTICE`.

use rustc_hash::FxHashSet;

use crate::eval::Evaluator;
use crate::eval::library::R;
use crate::eval::model::error::{Arg, ErrId};
use crate::eval::model::kind::{ArcType, Code};
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::{Item, Status, VId};
use crate::syntax::source::Pos;

/// The maximum number of vertices that are evaluated only to be shown in a message.
const MAX_SHOWN_VERTICES: usize = 10_000;

/// Selects the errors that a validation reports.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Config {
    /// If true, values must be concrete.
    pub concrete: bool,
    /// If true, required fields must be present.
    pub required: bool,
    /// If true, cycle errors are reported.
    pub no_cycles: bool,
    /// If true, incomplete errors are reported.
    pub incomplete: bool,
    /// If true, all errors are reported, and not only the first.
    pub all: bool,
}

struct Progress {
    config: Config,
    errs: Vec<ErrId>,
    definitions: u32,
    shared: Vec<Pos>,
    visited: FxHashSet<VId>,
}

/// Searches an evaluated value for errors.
pub(crate) struct Validation<'e> {
    ev: &'e mut Evaluator,
}

impl Evaluator {
    pub(crate) fn validation(&mut self) -> Validation<'_> {
        Validation { ev: self }
    }

    /// Validates a finalized vertex. Returns its errors, or 0 if it is valid.
    pub fn validate(&mut self, v: VId, config: Config) -> ErrId {
        let flawless = self.validation().is_flawless(v, config);
        let e = if flawless && !cfg!(debug_assertions) {
            ErrId::NONE
        } else {
            self.validation()
                .validate_inner(v, config)
                .unwrap_or(ErrId::NONE)
        };
        debug_assert!(!flawless || !e.is_some(), "an error in no vertex");
        // Work that was skipped at a limit could have hidden any error.
        let over = self.over_limit();
        if over.is_some() {
            return over;
        }
        self.validation().complete_messages(e);
        e
    }

    /// Returns the default of a value if it has exactly one, and otherwise the vertex itself.
    pub fn default_vertex(&mut self, v: VId) -> VId {
        let v = self.deref(v);
        match self.vertices[v].base.data {
            Data::Disj(d) => {
                let d = self.disjunction(d).clone();
                match d.defaults {
                    0 => v,
                    1 => match d.values[0].data {
                        Data::Vertex(w) => self.default_vertex(w),
                        _ => self.validation().with_base(v, d.values[0]),
                    },
                    n => {
                        let values = d.values[..n].to_vec();
                        let d = crate::eval::model::value::Disjunction {
                            values,
                            defaults: 0,
                            has_defaults: false,
                        };
                        let base = self.values.new_disj(d, Pos::NONE);
                        self.validation().with_base(v, base)
                    }
                }
            }
            Data::List(true) => self.validation().with_base(v, Val::bare(Data::List(false))),
            _ => v,
        }
    }
}

impl Validation<'_> {
    /// Returns true if no vertex has an error to report or needs evaluation, so that the walk can
    /// be skipped. Scanning the vertex table is several times faster than following the arcs.
    fn is_flawless(&self, root: VId, c: Config) -> bool {
        let fatal_only = !(c.concrete || c.required || c.no_cycles || c.incomplete);
        let whole = self.ev.packages.iter().any(|p| p.root == root);
        if !fatal_only || !whole || self.ev.vertices[root].status != Status::Finalized {
            return false;
        }
        let fatal = |e| !matches!(self.ev.errors.code(e), Code::Cycle | Code::Incomplete);
        let settled = |a: &VId| self.ev.vertices[*a].arc == ArcType::Member;
        self.ev.vertices.iter().all(|x| {
            !x.base.err().is_some_and(fatal)
                && (x.status == Status::Finalized || x.arcs.iter().all(settled))
        })
    }

    /// Evaluates the values that the messages of an error show.
    fn complete_messages(&mut self, e: ErrId) {
        let mut messages = self.ev.errors[e].messages.clone();
        let mut seen = FxHashSet::default();
        while let Some(m) = messages.pop() {
            if !seen.insert(m) {
                continue;
            }
            messages.extend(&self.ev.errors[m].cause);
            for arg in self.ev.errors[m].args.clone() {
                if let Arg::Val(val) = arg {
                    self.complete_optional(val);
                }
            }
        }
    }

    fn complete_optional(&mut self, val: Val) {
        let (mut work, mut seen) = (vec![val], FxHashSet::default());
        while let Some(val) = work.pop() {
            match val.data {
                Data::Disj(d) => work.extend(&self.ev.disjunction(d).values),
                Data::Vertex(v) if seen.len() < MAX_SHOWN_VERTICES && seen.insert(v) => {
                    work.push(self.ev.vertices[v].base);
                    let mut next = 0;
                    // Completing an arc can add or remove others.
                    while let Some(a) = self.ev.vertices[v].arcs.get(next).copied() {
                        next += 1;
                        if self.ev.vertices[a].arc == ArcType::Optional {
                            self.ev.finalize(a);
                        }
                        work.push(Val::bare(Data::Vertex(a)));
                    }
                }
                _ => {}
            }
        }
    }

    pub(crate) fn validate_inner(&mut self, v: VId, config: Config) -> R<ErrId> {
        let (shared, visited) = (Vec::new(), FxHashSet::default());
        let mut walk = Progress {
            config,
            errs: Vec::new(),
            definitions: 0,
            shared,
            visited,
        };
        let saved = self.ev.reg.vertex;
        let paths = self.ev.errors.path_override.len();
        let r = self.validate_vertex(v, &mut walk);
        self.ev.reg.vertex = saved;
        self.ev.errors.path_override.truncate(paths);
        r.map(|()| self.ev.reporter().combine_many(&walk.errs))
    }

    fn validate_vertex(&mut self, v: VId, w: &mut Progress) -> R<()> {
        let saved = self.ev.reg.vertex;
        self.ev.reg.vertex = v;
        self.ev.errors.path_override.push(v);
        let shared = w.shared.len();
        let r = self.ev.nested(|e| e.validation().validate_walk(v, w));
        w.shared.truncate(shared);
        self.ev.errors.path_override.pop();
        self.ev.reg.vertex = saved;
        r
    }

    fn report(&mut self, w: &mut Progress, e: ErrId) {
        if !w.config.all || !self.ev.errors[e].child_error {
            w.errs.push(e);
        }
    }

    fn validate_walk(&mut self, v: VId, w: &mut Progress) -> R<()> {
        if self.ev.vertices[v].is_shared()
            && let Some(c) = self.ev.vertices[v].conjuncts.last()
        {
            let pos = match c.item {
                Item::Val(val) => self.ev.vertices.pos_of(val),
                _ => self.ev.program.pos(self.ev.program.conjunct_expr(c)),
            };
            w.shared.push(pos);
        }
        let mut x = self.ev.deref(v);
        if x != v && (w.definitions > 0 || !w.visited.insert(x)) {
            return Ok(());
        }
        let e = self.ev.vertices.bottom(x);
        if e.is_some() {
            let c = w.config;
            let open = w.definitions == 0;
            let report = match self.ev.errors.code(e) {
                Code::Cycle => (c.concrete || c.required) && open || c.no_cycles,
                Code::Incomplete => c.incomplete || c.concrete && open,
                _ => true,
            };
            if report {
                self.report(w, e);
            }
            if !self.ev.errors[e].has_recursive {
                return Ok(());
            }
        } else if w.config.concrete && w.definitions == 0 {
            x = self.ev.default_vertex(x);
            let val = Val::bare(Data::Vertex(x));
            if !self.ev.vertices.is_concrete(val) {
                let val = self.ev.value(x);
                let pos = self.ev.reg.src;
                let m = self
                    .ev
                    .message_at(pos, "incomplete value {}", vec![Arg::Val(val)]);
                let shared = w.shared.clone();
                self.ev.errors[m].more.extend(shared);
                let e = self.ev.reporter().error_at(Code::Incomplete, m, VId::NONE);
                self.report(w, e);
            }
        }
        let mut next = 0;
        while let Some(a) = self.ev.vertices[x].arcs.get(next).copied() {
            next += 1;
            self.validate_arc(x, a, w)?;
            if !w.config.all && !w.errs.is_empty() {
                break;
            }
        }
        Ok(())
    }

    fn validate_arc(&mut self, x: VId, a: VId, w: &mut Progress) -> R<()> {
        if self.ev.vertices[a].arc == ArcType::Required && w.config.required && w.definitions == 0 {
            let e = self.missing_field(a, &w.shared);
            self.report(w, e);
            return Ok(());
        }
        if self.ev.vertices[a].label.is_let() {
            return Ok(());
        }
        if self.ev.vertices[a].arc != ArcType::Member {
            if self.ev.vertices[x].status == Status::Finalized {
                return Ok(());
            }
            self.ev.unifier().finalize_inner(a)?;
            if self.ev.vertices[a].arc != ArcType::Member {
                return Ok(());
            }
        }
        if self.ev.vertices[a].label.is_regular() {
            return self.validate_vertex(a, w);
        }
        w.definitions += 1;
        let r = self.validate_vertex(a, w);
        w.definitions -= 1;
        r
    }

    fn missing_field(&mut self, a: VId, shared: &[Pos]) -> ErrId {
        let saved = std::mem::replace(&mut self.ev.reg.vertex, a);
        self.ev.errors.path_override.push(a);
        let pos = self.ev.reg.src;
        let m = self
            .ev
            .message_at(pos, "field is required but not present", vec![]);
        self.ev.errors.path_override.pop();
        self.ev.reg.vertex = saved;
        let mut more = shared.to_vec();
        for c in &self.ev.vertices[a].conjuncts {
            if let Item::Decl(d) = c.item
                && let crate::eval::model::program::Decl::Field {
                    arc: ArcType::Required,
                    ..
                } = self.ev.program.decl(d)
            {
                more.push(self.ev.program.decl_pos(d));
            }
        }
        self.ev.errors[m].more.extend(more);
        self.ev.reporter().error_at(Code::Incomplete, m, a)
    }

    /// Returns a finished copy of a vertex with another value.
    fn with_base(&mut self, v: VId, base: Val) -> VId {
        let mut x = self.ev.vertices[v].clone();
        x.base = base;
        x.state = crate::eval::model::vertex::NId::NONE;
        x.status = Status::Finalized;
        self.ev.new_vertex(x)
    }
}
