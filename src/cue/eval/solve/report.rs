//! Creates errors, adds positions to them, and combines them.
//!
//! Ported to Rust from CUE (Apache-2.0), with changes. See `NOTICE`.

use rustc_hash::FxHashSet;

use super::limit::FAR_LOOKS;
use crate::eval::Evaluator;
use crate::eval::model::error::{Arg, Bottom, ErrId, Message, MsgId};
use crate::eval::model::kind::{Code, Kind};
use crate::eval::model::label::Label;
use crate::eval::model::notes::WaitId;
use crate::eval::model::state::KindOrigin;
use crate::eval::model::value::{Data, Val};
use crate::eval::model::vertex::{Item, VId};
use crate::eval::view::View;
use crate::syntax::source::Pos;

/// Duplicates among more messages than this are found with a hash set.
const MAX_LINEAR_MESSAGES: usize = 8;

/// The cost of creating a message, in looks.
const MESSAGE_LOOKS: usize = 8;

/// Creates errors, combines them, and attaches them to vertices.
pub(crate) struct Reporter<'e> {
    ev: &'e mut Evaluator,
}

impl Evaluator {
    pub(crate) fn reporter(&mut self) -> Reporter<'_> {
        Reporter { ev: self }
    }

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
        self.vertices.path(v)
    }

    /// Creates a message with a position.
    pub fn message_at(&mut self, pos: Pos, template: &'static str, mut args: Vec<Arg>) -> MsgId {
        let mut more = self.errors.extra_positions.clone();
        self.reporter().arg_positions(&args, &mut more);
        self.reporter().snapshot_args(&mut args);
        let path = self.reporter().error_path();
        self.reporter().push_message(Message {
            template,
            args,
            pos,
            more,
            path,
            no_path: false,
            cause: Vec::new(),
        })
    }

    /// Creates an error with a position, without recording it.
    pub fn errf_at(
        &mut self,
        code: Code,
        pos: Pos,
        template: &'static str,
        args: Vec<Arg>,
    ) -> ErrId {
        let m = self.message_at(pos, template, args);
        self.reporter().error_of(code, m)
    }

    /// Creates a fatal error at the current position, without recording it.
    pub fn errf(&mut self, template: &'static str, args: Vec<Arg>) -> ErrId {
        let pos = self.reg.src;
        self.errf_at(Code::Eval, pos, template, args)
    }

    /// Creates an error as a value.
    pub fn err_val(&mut self, code: Code, template: &'static str, args: Vec<Arg>) -> Val {
        let pos = self.reg.src;
        Val::bare(Data::Err(self.errf_at(code, pos, template, args)))
    }

    /// Records a new error of the running expression.
    pub fn add_errf(&mut self, code: Code, pos: Pos, template: &'static str, args: Vec<Arg>) {
        let e = self.errf_at(code, pos, template, args);
        self.reporter().add_error(e);
    }

    /// Returns true if the running expression has an error.
    pub fn has_err(&self) -> bool {
        self.reg.errs.is_some()
    }
}

impl Reporter<'_> {
    pub(crate) fn push_error(&mut self, b: Bottom) -> ErrId {
        self.push_waiting(b, WaitId::NONE)
    }

    /// Adds an error that is derived from `original` and waits for the same.
    pub(crate) fn push_derived(&mut self, b: Bottom, original: ErrId) -> ErrId {
        self.push_waiting(b, self.ev.errors.wait(original))
    }

    pub(super) fn push_waiting(&mut self, b: Bottom, wait: WaitId) -> ErrId {
        self.ev.count_looks(self.ev.reg.vertex, 2);
        self.ev.errors.add(b, wait)
    }

    pub(crate) fn push_message(&mut self, m: Message) -> MsgId {
        let size = m.args.len() + m.more.len() + FAR_LOOKS * m.path.len() + m.cause.len();
        self.ev
            .count_looks(self.ev.reg.vertex, MESSAGE_LOOKS + size);
        self.ev.errors.add_message(m)
    }

    fn arg_positions(&mut self, args: &[Arg], out: &mut Vec<Pos>) {
        // Messages after an exceeded limit are never shown.
        if self.ev.is_over() {
            return;
        }
        let mut looked = 0;
        for a in args {
            match a {
                Arg::Val(v) => looked += self.ev.view().positions_of(*v, out),
                Arg::Expr(x) | Arg::Source(x) => {
                    let pos = self.ev.program.pos(*x);
                    if pos.is_valid() {
                        out.push(pos);
                    }
                }
                Arg::Struct(s) => out.push(self.ev.program.struct_lit(*s).pos),
                _ => {}
            }
        }
        self.ev.count_looks(self.ev.reg.vertex, FAR_LOOKS * looked);
    }

    fn error_path(&self) -> Vec<Label> {
        if self.ev.is_over() {
            return Vec::new();
        }
        let Some(first) = self.ev.errors.path_override.first() else {
            return self.ev.path(self.ev.reg.vertex);
        };
        let mut out = self.ev.path(*first);
        out.extend(
            self.ev.errors.path_override[1..]
                .iter()
                .map(|v| self.ev.vertices[*v].label)
                .filter(|l| *l != Label::NONE),
        );
        out
    }

    /// Sets the path of an error to that of the current vertex.
    pub(crate) fn set_error_path(&mut self, e: ErrId) {
        let path = self.error_path();
        for m in self.ev.errors[e].messages.clone() {
            let message = &mut self.ev.errors[m];
            (message.path, message.no_path) = (path.clone(), false);
        }
    }

    /// Replaces the vertices among the arguments of a message with their current values.
    pub(crate) fn snapshot_args(&mut self, args: &mut [Arg]) {
        for a in args {
            let Arg::Val(v) = a else { continue };
            let Data::Vertex(x) = v.data else { continue };
            let x = self.ev.deref(x);
            let base = self.ev.vertices[x].base;
            match base.data {
                Data::Struct | Data::List(_) => {
                    let old = &self.ev.vertices[x];
                    let mut copy =
                        crate::eval::model::vertex::Vertex::new(old.parent, old.label, old.arc);
                    copy.base = base;
                    copy.arcs = old.arcs.clone();
                    copy.status = crate::eval::model::vertex::Status::Finalized;
                    let copy = self.ev.new_vertex(copy);
                    self.ev.vertices.index_arcs(copy);
                    v.data = Data::Vertex(copy);
                }
                Data::Unset => {}
                _ => *v = base,
            }
        }
    }

    /// Creates an error with one message at the current vertex.
    pub(super) fn error_of(&mut self, code: Code, message: MsgId) -> ErrId {
        let node = self.ev.reg.vertex;
        self.error_at(code, message, node)
    }

    pub(crate) fn error_at(&mut self, code: Code, message: MsgId, node: VId) -> ErrId {
        self.push_error(Bottom {
            code,
            messages: vec![message],
            node,
            has_recursive: false,
            child_error: false,
            close_check: false,
            list: false,
        })
    }

    /// Records an error of the running expression.
    pub(super) fn add_error(&mut self, e: ErrId) {
        self.ev.reg.errs = self.combine(self.ev.reg.errs, e);
    }

    pub(crate) fn take_err(&mut self) -> ErrId {
        std::mem::replace(&mut self.ev.reg.errs, ErrId::NONE)
    }

    /// Combines two errors of one vertex. The more severe code wins.
    pub(crate) fn combine(&mut self, a: ErrId, b: ErrId) -> ErrId {
        if !a.is_some() || a == b && a == ErrId::CYCLE {
            return b;
        }
        if a == b {
            return self.own_error(a);
        }
        if !b.is_some() {
            return a;
        }
        // Only the error for the limit is shown.
        if self.ev.is_over() {
            return self.ev.over_limit();
        }
        let (mut a, mut b) = (a, b);
        if self.ev.errors.code(a) != self.ev.errors.code(b) {
            if self.ev.errors.code(a) > self.ev.errors.code(b) {
                std::mem::swap(&mut a, &mut b);
            }
            if self.ev.errors.code(b).is_incomplete() {
                return a;
            }
        }
        let (x, y) = (&self.ev.errors[a], &self.ev.errors[b]);
        let (have, more) = (x.messages.len(), y.messages.len());
        let mut messages = x.messages.clone();
        if have.min(more) > MAX_LINEAR_MESSAGES {
            let mut seen: FxHashSet<MsgId> = messages.iter().copied().collect();
            messages.extend(y.messages.iter().filter(|m| seen.insert(**m)));
        } else {
            for m in &y.messages {
                if !messages.contains(m) {
                    messages.push(*m);
                }
            }
        }
        let (code, close_check) = (x.code, x.close_check || y.close_check);
        let first = self.ev.errors.wait(a);
        let second = self.ev.errors.wait(b);
        let wait = self.ev.unknown_values().join_waits(first, second);
        let joined = Bottom {
            code,
            messages,
            node: VId::NONE,
            has_recursive: false,
            child_error: false,
            close_check,
            list: true,
        };
        self.ev.count_looks(self.ev.reg.vertex, have + 4 * more);
        self.push_waiting(joined, wait)
    }

    /// Returns a copy of an error that no longer counts as a child's. An error of a struct on a
    /// path is an error of the value that is looked up.
    fn own_error(&mut self, e: ErrId) -> ErrId {
        let b = self.ev.errors[e].clone();
        self.ev.count_looks(self.ev.reg.vertex, b.messages.len());
        let own = Bottom {
            node: VId::NONE,
            has_recursive: false,
            child_error: false,
            close_check: false,
            ..b
        };
        self.push_derived(own, e)
    }

    /// Combines many errors of one vertex at once, with the same result as combining them in turn.
    pub(super) fn combine_many(&mut self, list: &[ErrId]) -> ErrId {
        let list: Vec<ErrId> = list.iter().copied().filter(|e| e.is_some()).collect();
        if list.len() < 3 {
            return list
                .into_iter()
                .fold(ErrId::NONE, |a, b| self.combine(a, b));
        }
        let worst = list
            .iter()
            .map(|e| self.ev.errors.code(*e))
            .min()
            .unwrap_or(Code::Eval);
        let mut seen = FxHashSet::default();
        let (mut messages, mut close_check) = (Vec::new(), false);
        // The result so far is either a single error or a list.
        let (mut single, mut is_list) = (None, false);
        let mut wait = WaitId::NONE;
        for e in &list {
            let b = &self.ev.errors[*e];
            if b.code != worst && b.code.is_incomplete() {
                continue;
            }
            close_check |= b.close_check;
            let first = messages.is_empty();
            is_list = if first {
                b.list
            } else {
                is_list || single != Some(*e)
            };
            single = first.then_some(*e);
            messages.extend(b.messages.iter().copied().filter(|m| seen.insert(*m)));
            let second = self.ev.errors.wait(*e);
            wait = self.ev.unknown_values().join_waits(wait, second);
        }
        let joined = Bottom {
            code: worst,
            messages,
            node: VId::NONE,
            has_recursive: false,
            child_error: false,
            close_check,
            list: is_list,
        };
        self.push_waiting(joined, wait)
    }

    pub(super) fn combine_vals(&mut self, a: Val, b: Val) -> ErrId {
        let (a, b) = (self.ev.view().unwrap(a), self.ev.view().unwrap(b));
        self.combine(
            a.err().unwrap_or(ErrId::NONE),
            b.err().unwrap_or(ErrId::NONE),
        )
    }

    /// Gives the current position to a cycle error that has none.
    pub(super) fn position_cycle_error(&mut self, e: ErrId) -> ErrId {
        let pos = self.ev.reg.src;
        if !pos.is_valid() || self.ev.errors.code(e) != Code::Cycle {
            return e;
        }
        let bare = |m: &MsgId| {
            let m = &self.ev.errors[*m];
            !m.pos.is_valid() && m.more.is_empty()
        };
        if !self.ev.errors[e].messages.iter().all(bare) {
            return e;
        }
        let mut b = self.ev.errors[e].clone();
        for id in &mut b.messages {
            let mut m = self.ev.errors[*id].clone();
            m.pos = pos;
            if m.path.is_empty() {
                m.path = self.error_path();
            }
            *id = self.push_message(m);
        }
        self.push_derived(b, e)
    }

    /// Wraps each message of an error in a message: `outer: inner`. An unknown stays as it is.
    pub(super) fn wrap_error(&mut self, e: ErrId, message: MsgId) -> ErrId {
        if self.ev.is_unknown(e) {
            return e;
        }
        let (code, causes) = (self.ev.errors.code(e), self.ev.errors[e].messages.clone());
        let list = self.ev.errors[e].list;
        let own = self.ev.errors[message].clone();
        let mut messages = Vec::with_capacity(causes.len());
        for cause in causes {
            let mut m = own.clone();
            m.cause = vec![cause];
            messages.push(self.push_message(m));
        }
        let e = self.error_of(code, message);
        let wrapped = &mut self.ev.errors[e];
        (wrapped.messages, wrapped.list) = (messages, list);
        e
    }

    /// Records an error of a vertex.
    pub(super) fn add_bottom(&mut self, v: VId, e: ErrId) {
        if e.is_some() {
            let joined = self.combine(self.ev.vertices.state(v).errs, e);
            self.ev
                .vertices
                .if_unfinished(v, |state| state.errs = joined);
        }
    }

    /// Adds to `out` the positions of a group and of the groups around it.
    fn group_positions(&mut self, mut group: u32, out: &mut Vec<Pos>) {
        let mut looks = 0;
        while group != 0 && !self.ev.is_over() {
            looks += FAR_LOOKS + out.len() / 4;
            let g = self.ev.groups[group];
            if g.pos.is_valid() && !out.contains(&g.pos) {
                out.push(g.pos);
            }
            group = g.parent;
        }
        self.ev.count_looks(self.ev.reg.vertex, looks);
    }

    fn source_arg(&self, s: KindOrigin) -> Arg {
        match s {
            KindOrigin::None => Arg::Text("_".into()),
            KindOrigin::Val(v) => Arg::Val(v),
            KindOrigin::Expr(x) => Arg::Expr(x),
            KindOrigin::Struct(s) => Arg::Struct(s),
        }
    }

    /// Records that two values of a vertex conflict.
    pub(super) fn conflict(
        &mut self,
        v: VId,
        (a, ka, ga): (KindOrigin, Kind, u32),
        (b, kb, gb): (KindOrigin, Kind, u32),
    ) {
        let mut args = vec![self.source_arg(a), self.source_arg(b)];
        let mut more = Vec::new();
        self.arg_positions(&args, &mut more);
        self.group_positions(ga, &mut more);
        self.group_positions(gb, &mut more);
        self.snapshot_args(&mut args);
        let template = if ka == kb {
            "conflicting values {} and {}"
        } else {
            args.extend([Arg::Kind(ka), Arg::Kind(kb)]);
            "conflicting values {} and {} (mismatched types {} and {})"
        };
        let path = self.error_path();
        let m = Message {
            template,
            args,
            pos: Pos::NONE,
            more,
            path,
            no_path: false,
            cause: Vec::new(),
        };
        let m = self.push_message(m);
        let e = self.error_at(Code::Eval, m, v);
        self.add_bottom(v, e);
    }

    /// Records the error of a child at its parent.
    pub(super) fn add_child_error(&mut self, v: VId, e: ErrId) {
        let joined = self.combine(self.ev.vertices[v].child_errors(), e);
        self.ev.vertices[v].set_child_errors(joined);
        self.fail_with_child(v, e);
    }

    /// Records the errors of several children at once.
    pub(super) fn add_child_errors(&mut self, v: VId, list: &[ErrId]) {
        let mut all = vec![self.ev.vertices[v].child_errors()];
        all.extend_from_slice(list);
        let joined = self.combine_many(&all);
        self.ev.vertices[v].set_child_errors(joined);
        for e in list {
            self.fail_with_child(v, *e);
        }
    }

    /// Turns a vertex into an error because a child has a fatal one.
    fn fail_with_child(&mut self, v: VId, e: ErrId) {
        if self.ev.errors.incomplete(e) {
            return;
        }
        self.ev.count_looks(v, self.ev.errors[e].messages.len());
        let own = self.ev.vertices[v].base.err();
        match own {
            Some(own) if !self.ev.errors[own].close_check => {
                let code = self.ev.errors.code(e);
                let b = &self.ev.errors[own];
                if b.has_recursive && b.code <= code {
                    return;
                }
                let mut b = b.clone();
                b.has_recursive = true;
                b.code = b.code.min(code);
                let id = self.push_derived(b, own);
                self.ev.vertices[v].base = Val::bare(Data::Err(id));
            }
            _ => {
                let b = Bottom {
                    node: v,
                    has_recursive: true,
                    child_error: true,
                    ..self.ev.errors[e].clone()
                };
                let id = self.push_derived(b, e);
                self.ev.vertices[v].base = Val::bare(Data::Err(id));
            }
        }
    }
}

impl View<'_> {
    /// Adds to `out` the positions of the conjuncts of a vertex, and of the references through
    /// which they came.
    pub(crate) fn conjunct_positions(&self, v: VId, out: &mut Vec<Pos>) {
        for c in &self.ev.vertices[v].conjuncts {
            if let Item::Decl(d) = c.item {
                out.push(self.ev.program.decl_pos(d));
            }
            let pos = self.ev.groups[c.info.def].pos;
            if c.info.def != 0 && pos.is_valid() {
                out.push(pos);
            }
        }
    }
}
