//! Takes conjuncts apart, which evaluates nothing (rule 1).
//!
//! Atoms and bounds meet, a literal hands conjuncts to the fields, a disjunction becomes a choice,
//! and all else becomes a step.

use crate::eval::Evaluator;
use crate::eval::model::error::ErrId;
use crate::eval::model::history::{Frame, Mark, Turn};
use crate::eval::model::key::Key;
use crate::eval::model::kind::{ArcType, Kind};
use crate::eval::model::label::Label;
use crate::eval::model::program::{Decl, Elem, Expr, Op, Run, SId, XId};
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::{
    CloseInfo, Conjunct, EnvId, Item, Literal, Role, Stage, VId, Vertex,
};
use crate::eval::model::work::{Alternatives, Job, Progress, Wait};

impl Evaluator {
    /// Takes apart the conjuncts that have reached a vertex since the last call.
    pub(super) fn take_new(&mut self, v: VId) {
        self.begin(v);
        while let Some(conjunct) = self.vertices[v]
            .conjuncts
            .get(self.so_far(v).taken)
            .copied()
        {
            let so_far = self.so_far_mut(v);
            so_far.taken += 1;
            so_far.finished_until = Wait::NONE;
            self.take(v, conjunct);
        }
    }

    #[inline]
    pub(super) fn begin(&mut self, v: VId) {
        let vertex = &mut self.vertices[v];
        if vertex.stage != Stage::Untouched {
            return;
        }
        vertex.stage = Stage::Begun;
        let depth = vertex.depth;
        self.budget.begun += 1;
        self.meter().check_depth(v, depth);
    }

    pub(super) fn take(&mut self, v: VId, conjunct: Conjunct) {
        self.spend(v, 1);
        if let Some(value) = self.constant(&conjunct) {
            return self.take_value(v, conjunct, value);
        }

        let x = self.program.conjunct_expr(&conjunct);
        let conjunct = conjunct.part(x);
        let expr = self.program.expr(x);
        if let Expr::Binary(Op::And, left, right) = expr {
            return self.deeper(v, |ev| {
                ev.take(v, conjunct.part(left));
                ev.take(v, conjunct.part(right));
            });
        }

        self.so_far_mut(v).parts += 1;
        match expr {
            Expr::Struct(literal) => self.take_struct(v, conjunct, x, literal),
            Expr::List(elements) => self.take_list(v, conjunct, elements),
            Expr::Disjunction(written, _) => {
                self.take_choice(v, conjunct, Alternatives::Written(written))
            }
            Expr::Open(inner) => {
                let mut opened = conjunct.part(inner);
                opened.info.marks =
                    self.mark(conjunct.info.marks, Mark::Open(self.key_of(&conjunct)));
                self.deeper(v, |ev| ev.take(v, opened));
            }
            _ if self.program.is_reference(x) => self.put_off(v, Job::Reference, conjunct),
            _ => self.put_off(v, Job::Compute, conjunct),
        }
    }

    /// Returns the value of a conjunct that needs no evaluation: a literal, a type or a label.
    #[inline]
    pub(super) fn constant(&mut self, conjunct: &Conjunct) -> Option<Val> {
        if let Item::Val(value) = conjunct.item {
            return Some(value);
        }
        let x = self.program.conjunct_expr(conjunct);
        let frame = |up| &self.frames[self.frames.outer(conjunct.env, up)];
        let label = match self.program.expr(x) {
            Expr::Val(value) => return Some(value),
            Expr::LabelRef { up, .. } => frame(up).label,
            Expr::Field { up, label, .. } if frame(up).key_name == label => frame(up).label,
            _ => return None,
        };
        let data = if label == Label::NONE {
            Data::Kind(Kind::STRING)
        } else {
            self.label_value(label).data
        };
        Some(Val::new(data, self.program.pos(x)))
    }

    /// Returns a key for the expression and the frame of a conjunct.
    pub(super) fn key_of(&self, conjunct: &Conjunct) -> Key {
        match conjunct.item {
            Item::Val(value) => self.value_key(value),
            _ => self.frames[conjunct.env]
                .key
                .with(self.program.conjunct_expr(conjunct).0),
        }
    }

    /// Makes the frame of a literal. Returns `None` if the vertex has that literal already.
    pub(super) fn enter_literal(&mut self, v: VId, conjunct: Conjunct) -> Option<EnvId> {
        let key = self.key_of(&conjunct).with(self.vertices[v].key);
        let marks = self.frames[conjunct.info.marks].key;
        if self.is_over() || !self.vertices.work_mut(v).seen.insert(key.with(marks)) {
            return None;
        }
        Some(self.push_frame(Frame {
            key,
            up: conjunct.env,
            vertex: v,
            trail: conjunct.info.trail,
            ..self.frames[EnvId::NONE]
        }))
    }

    /// Returns the history that a conjunct gives to a field.
    pub(super) fn info_below(&mut self, info: CloseInfo, at: XId, turn: Turn) -> CloseInfo {
        CloseInfo {
            place: self.frames.add_place(info.place, at, turn),
            within: 0,
            ..info
        }
    }

    fn take_struct(&mut self, v: VId, conjunct: Conjunct, x: XId, id: SId) {
        let Some(env) = self.enter_literal(v, conjunct) else {
            return;
        };
        let literal = self.program.struct_lit(id);
        let inner = Conjunct { env, ..conjunct };
        let mut own = inner;
        if literal.embeds && self.embedding_opens(literal.pos) && !self.is_top_level(env) {
            own.info.marks = self.mark(own.info.marks, Mark::Host(self.frames[env].key));
        }
        let info = self.info_below(own.info, x, Turn::Field);

        let decls = self.program.struct_decls(id);
        let has_ellipsis = decls
            .iter()
            .any(|d| matches!(self.program.decl(*d), Decl::Ellipsis));
        if self.vertices[v].arcs.is_empty() {
            self.vertices[v].arcs.reserve_exact(decls.len());
        }
        self.spend(v, literal.decls.len.into());
        self.add_literal(
            v,
            Literal {
                x,
                env,
                info,
                has_ellipsis,
            },
        );
        self.note_struct(v, id);

        let mut is_struct = !literal.embeds;
        let mut embeds_value = false;
        for at in literal.decls.range() {
            let d = self.program.decl_lists[at];
            match self.program.decl(d) {
                Decl::Field { label, arc, .. } => {
                    is_struct |= label.is_string() && arc == ArcType::Member;
                    let item = Item::Decl(d);
                    self.declare(v, label, arc, Conjunct { item, env, info });
                }
                Decl::Dynamic { key, arc, .. } => {
                    is_struct |= arc == ArcType::Member;
                    self.so_far_mut(v).has_computed_label = true;
                    self.put_off(v, Job::Label(d), own.part(key));
                }
                Decl::Pattern { filter, .. } => self.take_pattern(v, own.part(filter), d),
                Decl::Comprehension(c) => {
                    let body = self.program.comprehension(c).body;
                    self.note_clause(v, inner.info.place, body);
                    self.put_off(v, Job::Clause(c), inner.part(body));
                }
                Decl::Embed(embedded) => {
                    embeds_value = true;
                    // The place of such a literal in the printed order depends on its last field.
                    self.so_far_mut(v).needs_sorting |=
                        !conjunct.info.trail.is_some() && self.program.is_reference(embedded);
                    let embedding = self.embedding(inner.part(embedded), env);
                    self.deeper(v, |ev| ev.take(v, embedding));
                }
                Decl::Let { .. } | Decl::Ellipsis => {}
            }
        }

        self.so_far_mut(v).is_struct_by_default |= !embeds_value;
        if is_struct {
            self.meet_kind(v, Kind::STRUCT, conjunct);
        }
    }

    fn add_literal(&mut self, v: VId, literal: Literal) {
        let literals = &mut self.vertices[v].body_mut().literals;
        if literals.is_empty() {
            literals.reserve_exact(2);
        }
        literals.push(literal);
    }

    fn note_struct(&mut self, v: VId, literal: SId) {
        let key = Key::NONE.with(literal.0).with(u32::MAX);
        let is_new = self.vertices.work_mut(v).seen.insert(key);

        let body = self.vertices[v].body_mut();
        if is_new {
            body.structs.push(literal);
        } else {
            body.has_repeated_struct = true;
        }
    }

    /// Gives a conjunct to a field, and creates the field if it is new.
    pub(super) fn declare(&mut self, v: VId, label: Label, arc: ArcType, conjunct: Conjunct) {
        let field = self
            .vertices
            .field(v, label)
            .unwrap_or_else(|| self.add_field(v, label, arc));
        self.vertices[v].body_mut().is_sorted = false;
        if self.vertices[field]
            .conjuncts
            .first()
            .is_some_and(|first| self.compete_for_place(first, &conjunct))
        {
            self.so_far_mut(v).needs_sorting = true;
        }
        let vertex = &mut self.vertices[field];
        vertex.arc = vertex.arc.min(arc);
        self.add_conjunct(field, conjunct);
        if self.expects_answers() {
            self.unknown_values().note_field(v, field, &conjunct);
        }
    }

    pub(crate) fn add_conjunct(&mut self, v: VId, conjunct: Conjunct) {
        self.vertices[v].conjuncts.push(conjunct);
        if let Item::Decl(d) = conjunct.item
            && let Some(unknown) = self.unknown_values().withheld_by(d, v)
        {
            self.vertices[v].conjuncts.push(conjunct.part(unknown));
        }
    }

    fn add_field(&mut self, v: VId, label: Label, arc: ArcType) -> VId {
        let mut field = Vertex::new(v, label, Role::Field);
        field.arc = arc;
        field.key = self.vertices[v].key.with(label.bits());
        field.depth = self.vertices[v].depth + 1;

        let field = self.new_vertex(field);
        self.vertices.push_field(v, field);
        self.unknown_values().inherit_writes(field);
        field
    }

    fn take_list(&mut self, v: VId, conjunct: Conjunct, elements: Run) {
        let Some(env) = self.enter_literal(v, conjunct) else {
            return;
        };
        self.meet_kind(v, Kind::LIST, conjunct);

        let inner = Conjunct { env, ..conjunct };
        if self
            .program
            .elem_list(elements)
            .iter()
            .any(|element| matches!(element, Elem::Comprehension(_)))
        {
            self.put_off(v, Job::List, inner);
        } else if let Err(error) = self.add_elements(v, inner) {
            self.fail(v, error);
        }
    }

    /// Gives the elements of a list literal to a vertex. The conjunct has the literal's own frame.
    pub(super) fn add_elements(&mut self, v: VId, list: Conjunct) -> Result<(), ErrId> {
        let x = self.program.conjunct_expr(&list);
        let Expr::List(written) = self.program.expr(x) else {
            return Ok(());
        };

        let mut elements = Vec::new();
        let mut tail = None;
        for at in written.range() {
            match self.program.elems[at] {
                Elem::Expr(element) => elements.push((element, list.env)),
                Elem::Ellipsis(element, _) => tail = Some(element),
                Elem::Comprehension(c) => {
                    let rounds = self.rounds(c, list.env);
                    elements.extend(rounds.inspect_err(|_| self.so_far_mut(v).failed_clause = c)?);
                }
            }
        }

        let info = self.info_below(list.info, x, Turn::Field);
        self.add_literal(
            v,
            Literal {
                x,
                env: list.env,
                info,
                has_ellipsis: false,
            },
        );

        for (index, (element, env)) in elements.iter().copied().enumerate() {
            self.spend(v, 1);
            self.over_limit().into_result()?;
            let info = CloseInfo {
                trail: self.frames[env].trail,
                ..info
            };
            self.declare(
                v,
                Label::index_of(index),
                ArcType::Member,
                Conjunct {
                    item: Item::Expr(element),
                    env,
                    info,
                },
            );
        }
        if let Some(element) = tail.filter(|element| element.is_some()) {
            self.add_tail(v, elements.len(), list.part(element));
        }
        self.meet_length(v, elements.len(), tail.is_none(), list);
        Ok(())
    }

    /// Takes the data of an evaluated vertex, without its constraints and its closedness.
    pub(super) fn take_data(&mut self, v: VId, conjunct: Conjunct, source: VId) {
        let source = self.chosen(source);
        let kind = self.vertices[source].kind;
        if kind != Kind::STRUCT && kind != Kind::LIST || self.vertices[source].has_choices {
            let value = self.view().plain_default(self.vertices[source].base);
            return self.take_value(v, conjunct, value);
        }

        self.meet_kind(v, kind, conjunct);
        self.add_literal(
            v,
            Literal {
                x: XId::NONE,
                env: EnvId::NONE,
                info: conjunct.info,
                has_ellipsis: false,
            },
        );
        let fields = self.data_fields(source);
        for field in &fields {
            let mut data = Conjunct::of_value(Val::of(*field));
            data.info.is_data = true;
            self.declare(v, self.label(*field), ArcType::Member, data);
        }
        if kind == Kind::LIST {
            self.meet_length(v, fields.len(), true, conjunct);
        }
    }

    #[inline]
    pub(super) fn so_far(&self, v: VId) -> &Progress {
        &self.vertices.work(v).so_far
    }

    #[inline]
    pub(super) fn so_far_mut(&mut self, v: VId) -> &mut Progress {
        &mut self.vertices.work_mut(v).so_far
    }
}
