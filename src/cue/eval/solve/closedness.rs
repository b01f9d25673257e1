//! Decides which fields a struct allows, after all its conjuncts are there (rule 6).
//!
//! A reference to a definition puts a *seal* on what it copies. Each regular field needs, for each
//! seal on its struct, a declaration that is a *witness* for that seal.

use rustc_hash::FxHashSet;
use smallvec::SmallVec;

use crate::eval::Evaluator;
use crate::eval::model::error::{ErrId, args};
use crate::eval::model::history::{Mark, MarkId};
use crate::eval::model::key::Key;
use crate::eval::model::kind::{ArcType, Code, Kind};
use crate::eval::model::label::Label;
use crate::eval::model::program::{Expr, XId};
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::{CloseInfo, Conjunct, EnvId, Pattern, Role, Stage, VId};
use crate::eval::model::work::Seen;
use crate::eval::solve::limit;
use crate::syntax::source::Pos;

/// One demand on the fields of a struct.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Demand {
    /// A seal, by its key, with the marks around it.
    Seal(Key, MarkId),
    /// A literal further up that has a definition embedded, and so is closed at any depth.
    Host(Key),
}

/// What a vertex notes about the definitions that it has copied.
#[derive(Clone, Copy)]
enum CopyNote {
    /// The definition was embedded.
    Embedded,
    /// The definition stood alone.
    Alone,
    /// The literal is all that its definition has, so the seal around it allows no more than a seal
    /// inside it would.
    SoleLiteral,
}

impl CopyNote {
    fn about(self, subject: Key) -> Key {
        subject.with(self as u8).with(subject)
    }
}

/// How often one reference brings a definition into a vertex. The number of ways to a common base
/// can double with each level.
const MAX_COPIES: usize = 4;

type Demands = SmallVec<Demand, 4>;

impl Evaluator {
    pub(super) fn mark(&mut self, around: MarkId, mark: Mark) -> MarkId {
        let name = match mark {
            Mark::Embedding(host, part) => host.with(part),
            Mark::Host(key)
            | Mark::Open(key)
            | Mark::Close(key)
            | Mark::Seal(key)
            | Mark::TopLevel(key) => key,
        };
        self.frames.add_mark(around, mark, name)
    }

    /// Returns false in a file where only `...` opens a definition.
    pub(super) fn embedding_opens(&self, pos: Pos) -> bool {
        !self.has_explicit_open || !self.view().experiments_at(pos).explicitopen
    }

    /// Returns true for the frame of a file in the root of its own package.
    pub(super) fn is_top_level(&self, env: EnvId) -> bool {
        let frame = &self.frames[env];
        !frame.up.is_some()
            && !frame.trail.is_some()
            && !self.vertices[frame.vertex].parent.is_some()
    }

    /// Returns the history for the copy of a definition, or `None` if an earlier copy stands for
    /// it.
    pub(super) fn seal_copy(
        &mut self,
        v: VId,
        reference: Conjunct,
        target: VId,
    ) -> Option<CloseInfo> {
        let key = self.vertices[target].key;
        let mut info = reference.info;
        if !self.needs_seal(v, info, key) {
            return Some(info);
        }
        if !self.is_sealed_by_host(v, reference) {
            info = self.sealed(v, info, key);
            if self.frames[reference.info.marks].has_seal
                && self.reuses_copy(v, reference, key, info.marks)
            {
                return None;
            }
        }

        if let [only] = self.conjuncts(target)
            && let Expr::Struct(literal) = self.program.expr(self.program.conjunct_expr(only))
            && self.program.struct_lit(literal).embeds
        {
            let host = self.key_of(only).with(self.vertices[v].key);
            let note = CopyNote::SoleLiteral.about(host.with(self.frames[info.marks].key));
            self.vertices.work_mut(v).seen.insert(note);
        }
        Some(info)
    }

    /// Returns true for a reference that is a whole embedding in the only literal of a definition.
    fn is_sealed_by_host(&self, v: VId, reference: Conjunct) -> bool {
        let marks = &self.frames[reference.info.marks];
        let Mark::Embedding(host, part) = marks.mark else {
            return false;
        };
        let note = CopyNote::SoleLiteral.about(host.with(self.frames[marks.up].key));
        part == self.key_of(&reference) && self.vertices.work(v).seen.contains(note)
    }

    /// Counts a sealed copy. Returns true if there are enough, so that the fields of the first
    /// become witnesses for this one too.
    fn reuses_copy(&mut self, v: VId, reference: Conjunct, target: Key, seal: MarkId) -> bool {
        let origin = target
            .with(self.key_of(&reference))
            .with(reference.info.within);
        let copies = self
            .vertices
            .work_mut(v)
            .sealed_copies
            .entry(origin)
            .or_default();
        if copies
            .iter()
            .any(|known| self.frames[*known].key == self.frames[seal].key)
        {
            return false;
        }
        if copies.len() < MAX_COPIES {
            copies.push(seal);
            return false;
        }
        self.caches
            .reused_seals
            .entry(copies[0])
            .or_default()
            .push(seal);
        true
    }

    /// Adds to the marks of some declarations those of the copies that they stand for.
    fn with_reused(&self, own: impl Iterator<Item = MarkId>) -> SmallVec<MarkId, 4> {
        let mut all = SmallVec::from_iter(own);
        let mut seen = FxHashSet::default();
        let mut next = 0;
        while next < all.len() && !self.caches.reused_seals.is_empty() {
            let mut marks: MarkId = all[next];
            while marks.is_some() && seen.insert(marks) {
                all.extend(
                    self.caches
                        .reused_seals
                        .get(&marks)
                        .into_iter()
                        .flatten()
                        .copied(),
                );
                marks = self.frames[marks].up;
            }
            next += 1;
        }
        all
    }

    /// Returns true in the argument of a function that, as in `cue`, allows any field. A trial
    /// still needs its closedness to tell the alternatives apart.
    pub(super) fn ignores_closedness(&self, v: VId) -> bool {
        if self.caches.open_arguments.is_empty() {
            return false;
        }
        let is_top =
            |it: &VId| self.vertices[*it].role != Role::Field || self.vertices[*it].owner.is_some();
        self.vertices
            .upwards(v)
            .find(is_top)
            .is_some_and(|top| self.caches.open_arguments.contains(&top))
    }

    /// Returns false for a definition that stands alone in a vertex where it is embedded already.
    fn needs_seal(&mut self, v: VId, info: CloseInfo, target: Key) -> bool {
        let embedded = CopyNote::Embedded.about(target);
        let alone = CopyNote::Alone.about(target);
        let is_embedded = matches!(self.frames[info.marks].mark, Mark::Embedding(..));
        let seen = &mut self.vertices.work_mut(v).seen;
        if !is_embedded && seen.contains(embedded) && !seen.contains(alone) {
            return false;
        }
        seen.insert(if is_embedded { embedded } else { alone });
        true
    }

    /// Marks a conjunct as embedded in the literal with this frame.
    pub(super) fn embedding(&mut self, mut conjunct: Conjunct, host: EnvId) -> Conjunct {
        if self.embedding_opens(self.view().conjunct_pos(&conjunct)) {
            let key = self.key_of(&conjunct);
            let mark = if self.is_top_level(host) {
                Mark::TopLevel(key)
            } else {
                Mark::Embedding(self.frames[host].key, key)
            };
            conjunct.info.marks = self.mark(conjunct.info.marks, mark);
        }
        conjunct
    }

    /// Returns true if the last label of a reference is that of a definition.
    pub(super) fn ends_in_definition(&self, mut x: XId) -> bool {
        loop {
            match self.program.expr(x) {
                Expr::Field { label, .. } | Expr::Selector { sel: label, .. } => {
                    return label.is_definition();
                }
                Expr::Let { label, .. } => x = self.program.let_value(label),
                _ => return false,
            }
        }
    }

    /// Returns true if any label in a reference is that of a definition.
    pub(super) fn names_definition(&self, mut x: XId) -> bool {
        while !self.ends_in_definition(x) {
            let (Expr::Selector { x: from, .. } | Expr::Index { x: from, .. }) =
                self.program.expr(x)
            else {
                return false;
            };
            if matches!(self.program.expr(from), Expr::Let { .. }) {
                return false;
            }
            x = from;
        }
        true
    }

    /// Adds a seal for a copy of `target` in `v`. Inside `close`, a seal has no depth.
    pub(super) fn sealed(&mut self, v: VId, info: CloseInfo, target: Key) -> CloseInfo {
        let here = self.vertices[v].key;
        let is_in_close = self
            .frames
            .marks(info.marks)
            .any(|marks| marks.mark == Mark::Close(here));
        let mark = if is_in_close {
            Mark::Close(here)
        } else {
            Mark::Seal(here)
        };
        CloseInfo {
            marks: self.frames.add_mark(info.marks, mark, target.with(here)),
            from_def: true,
            ..info
        }
    }

    /// Returns the marks of a copied conjunct, which keeps its embeddings and loses its seals.
    pub(super) fn copied_marks(&mut self, reference: MarkId, original: MarkId) -> MarkId {
        let is_kept = |mark: &Mark| match mark {
            Mark::Seal(_) | Mark::Close(_) | Mark::TopLevel(_) => false,
            Mark::Open(_) => !self
                .frames
                .marks(reference)
                .any(|known| known.mark == *mark),
            _ => !self
                .frames
                .marks(reference)
                .any(|known| known.mark.host() == mark.host()),
        };
        let kept: SmallVec<Mark, 4> = self
            .frames
            .marks(original)
            .map(|marks| marks.mark)
            .filter(is_kept)
            .collect();
        self.spend(self.reg.vertex, kept.len() as u64);
        kept.into_iter()
            .rev()
            .fold(reference, |around, mark| self.mark(around, mark))
    }

    /// Lifts the seals of a validator or bound that can itself say which fields are allowed.
    pub(super) fn lift_seals(&mut self, v: VId, check: Val, info: CloseInfo) {
        let lifts = match check.data {
            Data::Validator(id) => self.func(self.values[id].func).package.is_empty(),
            _ => self.kind(check).meets(Kind::COMPOSITE),
        };
        if lifts && self.frames[info.marks].has_seal {
            let keys = self
                .frames
                .marks(info.marks)
                .map(|marks| marks.mark.host().unwrap_or(marks.key));
            self.vertices[v].body_mut().lifted.extend(keys);
        }
    }

    /// Returns a key for marks that does not tell the plain embeddings of one literal apart.
    pub(super) fn witness_key(&self, marks: MarkId) -> Key {
        match self
            .frames
            .marks(marks)
            .take_while(|marks| matches!(marks.mark, Mark::Embedding(..) | Mark::TopLevel(_)))
            .last()
        {
            Some(outermost) => self.frames[outermost.up]
                .key
                .with(outermost.mark.host().unwrap_or_default()),
            None => self.frames[marks].key,
        }
    }

    fn is_witness(&self, demand: Demand, witness: MarkId) -> bool {
        let own = || self.frames.marks(witness);
        let around = match demand {
            Demand::Host(host) => return own().any(|marks| marks.mark.host() == Some(host)),
            Demand::Seal(key, _) if own().any(|marks| marks.key == key) => return true,
            Demand::Seal(_, around) => around,
        };

        // The innermost embedding is checked within itself. All else in any host around it is
        // allowed.
        let mut innermost = None;
        self.frames.marks(around).any(|outer| match outer.mark {
            Mark::Open(_) | Mark::TopLevel(_) => !own().any(|marks| marks.mark == outer.mark),
            Mark::Seal(_) | Mark::Close(_) => false,
            Mark::Host(_) if innermost.is_none() => false,
            Mark::Host(host) | Mark::Embedding(host, _) => {
                let embedding = *innermost.get_or_insert(outer.mark);
                own().any(|marks| marks.mark.host() == Some(host))
                    && !own().any(|marks| marks.mark == embedding)
            }
        })
    }

    /// Returns the demands on a struct that no `...` satisfies, and notes what its fields inherit.
    fn demands(&mut self, v: VId) -> Demands {
        let mut demands = self.inherit_demands(v);
        let vertex = &self.vertices[v];
        let mut deep = demands.clone();
        let mut seen = Seen::default();
        for literal in vertex.literals() {
            // A definition that is a call of `close` has no depth either.
            let mut closed_above = None;
            for marks in self
                .frames
                .marks(literal.info.marks)
                .take_while(|marks| marks.has_seal)
            {
                let demand = Demand::Seal(marks.key, marks.up);
                match marks.mark {
                    Mark::Close(at) if at != vertex.key => closed_above = Some(at),
                    Mark::Close(_) if seen.insert(marks.key) => demands.push(demand),
                    Mark::Seal(at) if closed_above != Some(at) && seen.insert(marks.key) => {
                        demands.push(demand);
                        deep.push(demand);
                    }
                    _ => {}
                }
            }
        }

        let open = vertex
            .literals()
            .iter()
            .filter(|literal| literal.has_ellipsis);
        let open = self.with_reused(open.map(|literal| literal.info.marks));
        let lifted = vertex.body().map_or(&[][..], |body| &body.lifted);
        let holds = |demand: &Demand| {
            let (Demand::Seal(key, _) | Demand::Host(key)) = *demand;
            !lifted.contains(&key) && !open.iter().any(|marks| self.is_witness(*demand, *marks))
        };
        demands.retain(holds);
        deep.retain(holds);

        let mut hosts: SmallVec<Key, 2> = deep
            .into_iter()
            .filter_map(|demand| self.closed_host(demand))
            .collect();
        hosts.sort();
        hosts.dedup();
        let body = self.vertices[v].body_mut();
        body.closed_hosts = hosts[..].into();
        body.sealed_literals = body.literals.len() as u32;
        demands
    }

    /// Returns the outermost literal that a seal closes by being embedded in it.
    fn closed_host(&self, demand: Demand) -> Option<Key> {
        match demand {
            Demand::Host(host) => Some(host),
            Demand::Seal(_, around)
                if self
                    .frames
                    .marks(around)
                    .any(|marks| matches!(marks.mark, Mark::Open(_) | Mark::TopLevel(_))) =>
            {
                None
            }
            Demand::Seal(_, around) => {
                let hosts = self
                    .frames
                    .marks(around)
                    .skip_while(|marks| !matches!(marks.mark, Mark::Embedding(..)));
                hosts.filter_map(|marks| marks.mark.host()).last()
            }
        }
    }

    fn inherit_demands(&mut self, v: VId) -> Demands {
        let vertex = &self.vertices[v];
        let parent = vertex.parent;
        if vertex.label == Label::NONE
            || !vertex
                .literals()
                .iter()
                .any(|literal| literal.info.marks.is_some())
        {
            return Demands::new();
        }
        if self.vertices[parent]
            .body()
            .is_some_and(|body| body.sealed_literals as usize != body.literals.len())
        {
            self.count_looks(v, self.vertices[parent].literals().len());
            self.deeper(v, |ev| ev.demands(parent));
        }
        let Some(above) = self.vertices[parent].body() else {
            return Demands::new();
        };

        let mut demands = Demands::new();
        for literal in self.vertices[v]
            .literals()
            .iter()
            .filter(|_| !above.closed_hosts.is_empty())
        {
            for host in self
                .frames
                .marks(literal.info.marks)
                .filter_map(|marks| marks.mark.host())
            {
                if above.closed_hosts.binary_search(&host).is_ok()
                    && !demands.contains(&Demand::Host(host))
                {
                    demands.push(Demand::Host(host));
                }
            }
        }
        let lifted = above.lifted.clone();
        self.vertices[v].body_mut().lifted.extend(lifted);
        demands
    }

    /// Returns the fields of a struct that are not allowed.
    pub(super) fn unwanted_fields(&mut self, v: VId) -> Vec<VId> {
        let demands = self.demands(v);
        self.vertices[v].is_closed = !demands.is_empty();
        let mut unwanted = Vec::new();
        if demands.is_empty() || self.vertices[v].literals().len() < 2 || self.ignores_closedness(v)
        {
            return unwanted;
        }

        for index in 0..self.vertices[v].arcs.len() {
            let field = self.vertices[v].arcs[index];
            if self.label(field).is_string()
                && self.arc_type(field) != ArcType::Optional
                && !self.is_allowed(field, &demands)
            {
                unwanted.push(field);
            }
        }
        unwanted
    }

    fn is_allowed(&mut self, field: VId, demands: &[Demand]) -> bool {
        self.pull(field);
        self.count_looks(field, demands.len() * limit::FAR_LOOKS);
        let witnesses = self.with_reused(self.conjuncts(field).iter().map(|it| it.info.marks));
        let has_witness = |demand: &Demand| {
            witnesses
                .iter()
                .any(|marks| self.is_witness(*demand, *marks))
        };
        self.is_over()
            || demands.iter().all(has_witness)
            || self.view().is_answered_attribute(field)
    }

    /// Returns true if a struct would allow a field that it does not declare.
    pub(super) fn admits(&mut self, v: VId, label: Label) -> bool {
        if self.vertices[v].literals().is_empty()
            || !self.vertices[v].is_finished() && self.node(v).has_definition()
        {
            return true;
        }
        let mut witnesses = Vec::new();
        for Pattern {
            pattern,
            constraint,
        } in self.vertices[v].patterns().to_vec()
        {
            if self.matches_label(pattern, label) == Ok(true) {
                witnesses.push(self.conjuncts(constraint)[0].info.marks);
            }
        }
        if witnesses.is_empty()
            && self.vertices[v].is_finished()
            && self.node(v).is_in_definition()
            && !self.vertices[v].has_ellipsis()
        {
            return false;
        }
        let witnesses = self.with_reused(witnesses.into_iter());
        self.demands(v).into_iter().all(|demand| {
            witnesses
                .iter()
                .any(|marks| self.is_witness(demand, *marks))
        })
    }

    /// Returns the error of a field that is not allowed. Once that is certain, the field holds it.
    pub(super) fn refuse_field(&mut self, v: VId, field: VId) -> ErrId {
        let error = self.at_vertex(field, |ev| {
            ev.errf_at(Code::Eval, Pos::NONE, "field not allowed", args![])
        });
        self.errors[error].close_check = true;
        self.point_at(error, self.positions(field));
        if self.vertices[v].stage >= Stage::Settled && self.vertices[field].is_finished() {
            self.vertices[field].base = Val::error(error);
        }
        error
    }
}
