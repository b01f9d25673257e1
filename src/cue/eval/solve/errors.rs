//! Creates errors and combines them.

use rustc_hash::FxHashSet;

use crate::eval::Evaluator;
use crate::eval::model::error::{Arg, Bottom, ErrId, Message, MsgId, args};
use crate::eval::model::kind::Code;
use crate::eval::model::label::Label;
use crate::eval::model::notes::WaitId;
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::{Conjunct, Role, VId};
use crate::eval::model::work::Wait;
use crate::eval::solve::limit;
use crate::syntax::source::Pos;

impl Evaluator {
    /// Returns an error by its ID.
    pub fn error(&self, e: ErrId) -> &Bottom {
        &self.errors[e]
    }

    /// Returns a message by its ID.
    pub fn message(&self, m: MsgId) -> &Message {
        &self.errors[m]
    }

    /// Returns the labels from the root to a vertex.
    pub fn path(&self, v: VId) -> Vec<Label> {
        let line = self.vertices.upwards(v).map(|above| &self.vertices[above]);
        let labels = line
            .take_while(|vertex| vertex.role != Role::Operand)
            .map(|vertex| vertex.label);
        let mut path: Vec<Label> = labels.filter(|label| *label != Label::NONE).collect();
        path.reverse();
        path
    }

    /// Returns false for an operand, and for anything in an operand.
    pub(super) fn has_path(&self, v: VId) -> bool {
        self.vertices
            .upwards(v)
            .all(|above| self.vertices[above].role != Role::Operand)
    }

    /// Returns the path for a new message. An operand has that of the field which needs it.
    fn current_path(&self) -> Vec<Label> {
        let askers = self
            .stack
            .running
            .iter()
            .rev()
            .map(|running| running.vertex);
        let named = std::iter::once(self.reg.vertex)
            .chain(askers)
            .find(|v| self.vertices[*v].role != Role::Operand);
        self.path(named.unwrap_or_default())
    }

    /// Creates a message with a position.
    pub(crate) fn message_at(
        &mut self,
        pos: Pos,
        template: &'static str,
        mut args: Vec<Arg>,
    ) -> MsgId {
        let mut more = Vec::new();
        for arg in &args {
            if let Arg::Val(value) = arg {
                more.extend(self.view().positions_of(*value));
            }
        }
        self.freeze_args(&mut args);

        let path = self.current_path();
        self.count_looks(
            self.reg.vertex,
            (path.len() + more.len()) * limit::FAR_LOOKS,
        );
        self.errors.add_message(Message {
            template,
            args,
            pos,
            more,
            path,
            no_path: false,
            cause: Vec::new(),
        })
    }

    /// Makes a message show its values as they are now, before the error becomes their value.
    pub(crate) fn freeze_args(&mut self, args: &mut [Arg]) {
        for arg in args {
            if let Arg::Val(value) = arg {
                *value = self.snapshot_of(*value);
            }
        }
    }

    /// Returns a value that no later step can change. Only an unfinished vertex needs a copy.
    fn snapshot_of(&mut self, value: Val) -> Val {
        let changing = value.vertex().filter(|v| !self.vertices[*v].is_finished());
        changing.map_or(value, |v| {
            let copy = self.new_vertex(self.vertices[v].frozen());
            Val::new(Data::Vertex(copy), value.pos)
        })
    }

    /// Creates an error with a position, without recording it.
    pub(crate) fn errf_at(
        &mut self,
        code: Code,
        pos: Pos,
        template: &'static str,
        args: Vec<Arg>,
    ) -> ErrId {
        let message = self.message_at(pos, template, args);
        self.errors.of_message(code, message, self.reg.vertex)
    }

    /// Creates a fatal error at the current position, without recording it.
    pub(crate) fn errf(&mut self, template: &'static str, args: Vec<Arg>) -> ErrId {
        self.errf_at(Code::Eval, self.reg.src, template, args)
    }

    /// Creates an error as a value.
    pub(crate) fn err_val(&mut self, code: Code, template: &'static str, args: Vec<Arg>) -> Val {
        Val::error(self.errf_at(code, self.reg.src, template, args))
    }

    /// Gives the messages of an error the current path.
    pub(crate) fn set_error_path(&mut self, error: ErrId) {
        for message in self.errors[error].messages.clone() {
            self.errors[message].path = self.current_path();
            self.errors[message].no_path = false;
        }
    }

    /// Runs `go` on behalf of a vertex, whose path new errors get.
    #[inline]
    pub(super) fn at_vertex<T>(&mut self, v: VId, go: impl FnOnce(&mut Self) -> T) -> T {
        let outer = std::mem::replace(&mut self.reg.vertex, v);
        let result = go(self);
        self.reg.vertex = outer;
        result
    }

    /// Runs `go` with a position for new values and errors.
    #[inline]
    pub(super) fn at_pos<T>(&mut self, pos: Pos, go: impl FnOnce(&mut Self) -> T) -> T {
        let outer = std::mem::replace(&mut self.reg.src, pos);
        let result = go(self);
        self.reg.src = outer;
        result
    }

    /// Adds positions to a new error.
    pub(super) fn point_at(&mut self, error: ErrId, positions: Vec<Pos>) {
        if let Some(message) = self.errors[error].messages.first().copied() {
            self.errors[message].more.extend(positions);
        }
    }

    /// Adds the position of a conjunct, and those of the references that brought it to the error's
    /// path.
    pub(super) fn point_at_conjunct(&mut self, error: ErrId, conjunct: Conjunct) {
        let references = self
            .frames
            .trail(conjunct.info.trail)
            .filter(|visit| self.is_within(self.errors[error].node, self.vertices[visit.copy].key))
            .map(|visit| self.program.pos(visit.expr));
        let positions = std::iter::once(self.view().conjunct_pos(&conjunct)).chain(references);
        self.point_at(error, positions.collect());
    }

    /// Puts a text in front of each message of an error. An unknown stays as it is.
    pub(super) fn wrap(&mut self, cause: ErrId, template: &'static str, args: Vec<Arg>) -> ErrId {
        if self.is_unknown(cause) || self.is_over() {
            return cause;
        }
        let mut messages = self.errors[cause].messages.clone();
        for message in &mut messages {
            let outer = self.message_at(self.reg.src, template, args.clone());
            self.errors[outer].cause.push(*message);
            *message = outer;
        }
        self.errors.add(
            Bottom::new(self.errors.code(cause), messages, self.reg.vertex),
            WaitId::NONE,
        )
    }

    /// Gives a vertex an error of its own.
    #[inline]
    pub(crate) fn fail(&mut self, v: VId, mut error: ErrId) {
        if !error.is_some() {
            return;
        }
        if error == ErrId::CYCLE {
            let pos = self.positions(v).first().copied().unwrap_or(Pos::NONE);
            error = self.at_vertex(v, |ev| ev.errf_at(Code::Cycle, pos, "cycle error", args![]));
        } else if self.errors[error].child_error {
            let own = Bottom::new(
                self.errors.code(error),
                self.errors[error].messages.clone(),
                v,
            );
            error = self.errors.add(own, WaitId::NONE);
        }

        if self.vertices[v].is_finished() {
            self.fail_finished(v, error);
        } else {
            self.so_far_mut(v).error = self.combine(self.so_far(v).error, error);
            self.so_far_mut(v).finished_until = Wait::NONE;
        }
    }

    /// The check of a promise can finish a vertex, and the structs around it, before it fails.
    fn fail_finished(&mut self, mut v: VId, mut error: ErrId) {
        while v.is_some() && self.vertices[v].is_finished() {
            self.vertices[v].base = Val::error(error);
            if self.vertices[v].role != Role::Field || !self.errors.is_fatal(error) {
                break;
            }
            v = self.vertices[v].parent;
            error = self.error_of_fields(v, &[error]);
        }
    }

    /// Returns both results, or the errors of both.
    #[inline]
    pub(super) fn both<A, B>(
        &mut self,
        a: Result<A, ErrId>,
        b: Result<B, ErrId>,
    ) -> Result<(A, B), ErrId> {
        match (a, b) {
            (Ok(a), Ok(b)) => Ok((a, b)),
            (a, b) => Err(self.combine(a.err().unwrap_or_default(), b.err().unwrap_or_default())),
        }
    }

    #[inline]
    pub(crate) fn combine(&mut self, a: ErrId, b: ErrId) -> ErrId {
        match (a, b) {
            (ErrId::NONE, only) | (only, ErrId::NONE) => only,
            _ => self.combine_many(&[a, b]),
        }
    }

    /// Joins errors. A fatal error hides an incomplete one, which hides a cycle.
    pub(crate) fn combine_many(&mut self, errors: &[ErrId]) -> ErrId {
        let Some(code) = errors.iter().map(|error| self.errors.code(*error)).min() else {
            return ErrId::NONE;
        };
        let is_shown = |error: &ErrId| self.errors.code(*error) <= code.max(Code::Structural);
        let mut shown: Vec<ErrId> = errors.iter().copied().filter(is_shown).collect();
        shown.dedup();
        if shown.len() == 1 || self.is_over() {
            return shown[0];
        }

        let mut seen = FxHashSet::default();
        let mut messages = Vec::new();
        let mut wait = WaitId::NONE;
        for error in &shown {
            messages.extend(
                self.errors[*error]
                    .messages
                    .iter()
                    .filter(|message| seen.insert(**message)),
            );
            let more = self.errors.wait(*error);
            wait = self.unknown_values().join_waits(wait, more);
        }
        self.count_looks(self.reg.vertex, messages.len() * limit::FAR_LOOKS);

        let mut joined = Bottom::new(code, messages, self.errors[shown[0]].node);
        joined.close_check = shown.iter().all(|error| self.errors[*error].close_check);
        self.errors.add(joined, wait)
    }

    /// Returns the error of a struct whose fields have these errors.
    pub(super) fn error_of_fields(&mut self, v: VId, errors: &[ErrId]) -> ErrId {
        let joined = self.combine_many(errors);
        let error = Bottom {
            node: v,
            has_recursive: true,
            child_error: true,
            ..self.errors[joined].clone()
        };
        self.errors.add(error, WaitId::NONE)
    }
}
