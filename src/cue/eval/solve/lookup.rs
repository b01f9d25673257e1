//! Finds the vertex that a name, a selector or an index means.

use crate::eval::Evaluator;
use crate::eval::model::error::{Arg, ErrId, args};
use crate::eval::model::kind::{ArcType, Code, Kind};
use crate::eval::model::label::{self, Label};
use crate::eval::model::notes::{Part, Undecided};
use crate::eval::model::program::{Expr, XId};
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::{Conjunct, EnvId, Role, VId, Vertex};
use crate::eval::model::work::Wait;
use crate::eval::solve::limit;
use crate::eval::solve::steps::Question;

/// The message of a reference with `?` whose field is missing. A `try` looks for it.
pub(super) const ABSENT: &str = "optional reference {} is absent";

impl Evaluator {
    /// Returns the target of a reference. Any other expression gets a vertex of its own.
    pub(crate) fn resolve(&mut self, x: XId, env: EnvId) -> Result<VId, ErrId> {
        self.count_looks(self.reg.vertex, limit::FAR_LOOKS);
        self.over_limit().into_result()?;
        let frame = |ev: &Self, up| ev.frames[ev.frames.outer(env, up)];
        match self.program.expr(x) {
            Expr::Field { up, label, .. } => match frame(self, up) {
                frame if frame.key_name == label => Ok(self.operand(x, env)),
                frame if frame.variable.is_some() => Ok(frame.variable),
                frame => self.lookup(frame.vertex, label, x),
            },
            Expr::ValueRef { up: 0, .. } => Ok(self.reg.vertex),
            Expr::ValueRef { up, .. } => Ok(frame(self, up - 1).vertex),
            Expr::DynamicRef { up, label: key, .. } => {
                let label = self.index_label(key, self.frames.outer(env, up))?;
                self.lookup(frame(self, up).vertex, label, x)
            }
            Expr::Let { up, label } => self.resolve_let(label, self.frames.outer(env, up)),
            Expr::Import(index, _) => self.imported(index, x),
            Expr::Selector { x: from, sel, .. } => {
                let from = self.nested(|ev| ev.resolve(from, env))?;
                self.select(from, sel, x)
            }
            Expr::Index { x: from, index, .. } => {
                let from = self.nested(|ev| ev.resolve(from, env));
                let label = self.index_label(index, env);
                let (from, label) = self.both(from, label)?;
                self.select(from, label, x)
            }
            Expr::Val(Val {
                data: Data::Vertex(v),
                ..
            }) => Ok(v),
            _ => Ok(self.operand(x, env)),
        }
    }

    fn resolve_let(&mut self, label: Label, env: EnvId) -> Result<VId, ErrId> {
        self.reg.reads_own |= self.frames[env].vertex == self.reg.vertex;
        let x = self.program.let_value(label);
        if self.program.is_reference(x) {
            return self.nested(|ev| ev.resolve(x, env));
        }

        // The fields that a pattern matches have frames of their own, but share the `let`.
        let key = (x, self.frames[env].up, self.frames[env].vertex);
        if let Some(v) = self.caches.lets.get(&key) {
            return Ok(*v);
        }
        let v = self.add_operand(x, env);
        self.vertices[v].is_let = true;
        self.caches.lets.insert(key, v);
        Ok(v)
    }

    /// Returns the vertex of an expression that is no field.
    pub(crate) fn operand(&mut self, x: XId, env: EnvId) -> VId {
        if let Some(v) = self.caches.operands.get(&(x, env)) {
            return *v;
        }
        let v = self.add_operand(x, env);
        self.caches.operands.insert((x, env), v);
        v
    }

    pub(crate) fn add_operand(&mut self, x: XId, env: EnvId) -> VId {
        let frame = self.frames[env];
        let mut conjunct = Conjunct::new(x, env);
        conjunct.info.trail = frame.trail;

        let mut vertex = Vertex::new(frame.vertex, Label::NONE, Role::Operand);
        vertex.key = self.key_of(&conjunct);
        vertex.depth = self.vertices[frame.vertex].depth;
        vertex.conjuncts.push(conjunct);
        let v = self.new_vertex(vertex);
        if self.vertices[frame.vertex].body().is_some() {
            self.vertices[frame.vertex].body_mut().operands.push(v);
        }
        v
    }

    fn imported(&mut self, index: u32, x: XId) -> Result<VId, ErrId> {
        let import = &self.program.imports[index as usize];
        if let Some(package) = import.package {
            return Ok(self.packages[package as usize].root);
        }
        let path = import.path.clone();
        match self.loader().standard_package(&path) {
            VId::NONE => Err(self.errf_at(
                Code::Eval,
                self.program.pos(x),
                "cannot find package \"{}\"",
                args![&*path],
            )),
            root => Ok(root),
        }
    }

    /// Evaluates an index to a label.
    fn index_label(&mut self, x: XId, env: EnvId) -> Result<Label, ErrId> {
        let value = self.evaluate(x, env)?;
        self.label_of(value, x)
    }

    pub(super) fn label_of(&mut self, value: Val, x: XId) -> Result<Label, ErrId> {
        if let Data::Str(name) = value.data {
            return Ok(match label::normalised(self.names.get(name)) {
                std::borrow::Cow::Borrowed(_) => Label::string(name),
                std::borrow::Cow::Owned(text) => self.string_label(&text),
            });
        }

        let pos = self.program.pos(x);
        let kind = self.kind(value);
        if !kind.meets(Kind::INT | Kind::STRING) {
            return Err(self.errf_at(
                Code::Eval,
                pos,
                "invalid index {} (invalid type {})",
                args![x, kind],
            ));
        }
        let Some(number) = self.number(value) else {
            let template = "invalid non-ground value {} (must be concrete {})";
            return Err(self.errf_at(Code::Incomplete, pos, template, args![value, kind]));
        };

        let is_written = matches!(self.program.expr(x), Expr::Val(_) | Expr::Unary(..));
        let (template, args) = match number.value.to_i64() {
            Some(index @ 0..=label::MAX_INDEX) => return Ok(Label::index_of(index as usize)),
            Some(..0) if is_written => ("invalid index {} (index must be non-negative)", args![x]),
            Some(..0) => ("index {} out of range [{}]", args![x, value]),
            None => (
                "invalid index {}: {}: greater than max int64",
                args![x, value],
            ),
            _ => (
                "int label out of range ({} not >=0 and <= {})",
                args![value, Arg::Int(label::MAX_INDEX)],
            ),
        };
        Err(self.errf_at(Code::Eval, pos, template, args))
    }

    /// Returns a field of a value, or of its default. `x` is the selector or index expression.
    pub(super) fn select(&mut self, from: VId, label: Label, x: XId) -> Result<VId, ErrId> {
        let written = match self.program.expr(x) {
            Expr::Selector { x, .. } | Expr::Index { x, .. } => x,
            _ => XId::NONE,
        };
        let pos = self.program.pos(written);
        let picked = self.at_pos(pos, |ev| ev.pick(from))?;
        let v = picked.vertex;

        if !self.partial {
            self.check_decided(v, label)?;
        }

        match picked.value.data {
            Data::Err(error) if self.errors.is_fatal(error) && !self.errors[error].child_error => {}
            Data::Disj(_) => {}
            Data::Struct | Data::List(_) => return self.lookup(v, label, x),
            _ if picked.wait.is_some()
                || self.vertices[v].body().is_some()
                    && (!label.is_regular() || !picked.value.is_atom()) =>
            {
                return self.lookup(v, label, x);
            }
            _ => {}
        }

        self.reg.wait.add(picked.wait);
        let kind = self.kind(picked.value);
        Err(match picked.value.data {
            Data::Err(error) => error,
            Data::Disj(_) => self.unresolved(picked.value, pos),
            _ if self.program.is_optional(x) && kind.meets(Kind::COMPOSITE) => {
                self.errf_at(Code::Incomplete, pos, ABSENT, args![x])
            }
            _ if kind.meets(Kind::COMPOSITE) => self.errf_at(
                Code::Incomplete,
                pos,
                "{} undefined as {} is incomplete (type {})",
                args![x, written, kind],
            ),
            _ => self.errf_at(
                Code::Eval,
                pos,
                "invalid operand {} (found {}, want list or struct)",
                args![Arg::Source(written), kind],
            ),
        })
    }

    /// Fails if a part of a struct that could not be evaluated names a field, or may write
    /// anything. A struct that is known to be wrong has no fields to read, and a question from
    /// outside fails for any error.
    fn check_decided(&mut self, v: VId, label: Label) -> Result<(), ErrId> {
        let error = self.vertices.error(v);
        let is_wrong =
            self.errors.is_fatal(error) && self.vertices[v].is_finished() && self.has_path(v);
        if is_wrong || self.stack.depth() == 0 && !self.stack.is_entered {
            error.into_result()?;
        }

        self.settle(v, Question::Field(label));
        for Undecided { part, error, .. } in self.vertices[v].undecided() {
            let shape = self.shapes.of(&self.program, *part);
            let is_open = self
                .shapes
                .get(shape)
                .map_or(matches!(part, Part::Value(_)), |writes| {
                    writes.fields.contains_key(&label)
                });
            if is_open
                && !self
                    .vertices
                    .upwards(self.reg.vertex)
                    .any(|above| above == v)
            {
                return error.map_or(Ok(()), Err);
            }
        }
        Ok(())
    }

    /// Returns a field that is neither optional nor required, without evaluating anything.
    #[inline]
    pub(super) fn member(&self, v: VId, label: Label) -> Option<VId> {
        self.vertices
            .field(v, label)
            .filter(|field| self.vertices[*field].arc == ArcType::Member)
    }

    fn lookup(&mut self, v: VId, label: Label, x: XId) -> Result<VId, ErrId> {
        if v == self.reg.vertex {
            self.reg.reads_own = true;
            self.reg.own_label.get_or_insert(label);
        }
        self.refresher().note_read(v);
        if let Some(field) = self.member(v, label) {
            return Ok(field);
        }
        let wait = self.settle(v, Question::Field(label));
        if let Some(field) = self
            .member(v, label)
            .or_else(|| self.unknown_values().state_field(v, label))
        {
            return Ok(field);
        }

        self.reg.wait.add(wait);
        if wait.is_undecided {
            return Err(ErrId::CYCLE);
        }
        if let Some(unknown) = self.unknown_field(v, label, None) {
            return Err(unknown);
        }

        // The field may be missing because the struct itself has failed.
        let error = if self.vertices[v].is_finished() {
            self.vertices.error(v)
        } else {
            self.own_error(v, wait)
        };
        let is_narrow = self.expects_answers()
            && self.errors.incomplete(error)
            && self.vertices[v].may_change();
        if error.is_some()
            && !self.errors[error].child_error
            && !is_narrow
            && self.vertices.field(v, label).is_none()
        {
            return Err(error);
        }
        Err(self.missing(v, label, x, wait))
    }

    fn missing(&mut self, v: VId, label: Label, x: XId, wait: Wait) -> ErrId {
        let pos = match self.program.expr(x) {
            Expr::Selector { pos, .. } => pos,
            Expr::Index { index, .. } => self.program.pos(index),
            _ => self.program.pos(x),
        };
        let declared = self
            .vertices
            .field(v, label)
            .map(|field| self.vertices[field].arc);
        let may_come = declared.is_some() || wait.is_some() || self.could_have(v, label);

        let (template, args) = match declared {
            Some(ArcType::Required) => ("required field missing: {}", args![label]),
            _ if may_come && self.program.is_optional(x) => (ABSENT, args![x]),
            Some(_) => ("cannot reference optional field: {}", args![label]),
            None if label.is_int() => (
                "index out of range [{}] with length {}",
                args![label, self.elements(v).count()],
            ),
            None => ("undefined field: {}", args![label]),
        };
        self.errf_at(
            if may_come {
                Code::Incomplete
            } else {
                Code::Eval
            },
            pos,
            template,
            args,
        )
    }

    /// Returns true if one more conjunct could give a vertex this field.
    fn could_have(&mut self, v: VId, label: Label) -> bool {
        match self.vertices[v].base.data {
            _ if label.always_allowed() => true,
            Data::List(is_open) => is_open && label.is_int(),
            _ if label.is_int() => self.vertices[v].kind.meets(Kind::LIST),
            _ => self.admits(v, label),
        }
    }
}
