//! Builds the error of a disjunction whose alternatives all failed.
//!
//! Ported to Rust from CUE (Apache-2.0), with changes. See `NOTICE`.

use rustc_hash::FxHashSet;

use super::Disjunctions;
use crate::eval::model::error::{Arg, Bottom, ErrId, MsgId};
use crate::eval::model::kind::Code;
use crate::eval::model::state::PendingDisjunction;
use crate::eval::model::vertex::VId;
use crate::eval::solve::limit::TEXT_LOOKS;

impl Disjunctions<'_> {
    pub(super) fn collect_errors(&mut self, v: VId, d: &PendingDisjunction) -> ErrId {
        let mut code = Code::Eval;
        for alt in &d.alternatives {
            if alt.err.is_some() && self.ev.errors.code(alt.err) != Code::User {
                code = code.max(self.ev.errors.code(alt.err));
                self.ev
                    .vertices
                    .if_unfinished(v, |state| state.disjunct_errs.push(alt.err));
            }
        }
        self.disjunct_error(v, code)
    }

    pub(super) fn disjunct_error(&mut self, v: VId, code: Code) -> ErrId {
        let failed = self.ev.vertices.take(v, |state| &mut state.disjunct_errs);
        let user = self.ev.vertices.take(v, |state| &mut state.user_errs);
        let mut messages = self.select_errors(&failed);
        let mut more = Vec::new();
        if !user.is_empty() {
            if let Some(m) = messages.first() {
                more.extend(self.ev.errors[*m].more.iter().copied());
            }
            messages = self.select_errors(&user);
        }
        self.unique_messages(&mut messages);
        let pos = self.ev.reg.src;
        match messages.len() {
            0 => messages.push(self.ev.message_at(pos, "empty disjunction", vec![])),
            1 => self.ev.errors[messages[0]].more.extend(more),
            k => {
                let m = self.ev.message_at(
                    pos,
                    "{} errors in empty disjunction:",
                    vec![Arg::Int(k as i64)],
                );
                self.ev.errors[m].more.extend(more);
                messages.insert(0, m);
            }
        }
        self.ev.reporter().push_error(Bottom {
            code,
            messages,
            node: v,
            has_recursive: false,
            child_error: false,
            close_check: false,
            list: false,
        })
    }

    fn unique_messages(&mut self, list: &mut Vec<MsgId>) {
        if list.len() < 2 || self.ev.is_over() {
            return;
        }
        let mut looks = 0;
        let mut seen = FxHashSet::default();
        list.retain(|m| {
            let x = &self.ev.errors[*m];
            let text = self.ev.full_text(*m);
            looks += x.path.len() + TEXT_LOOKS * text.len();
            seen.insert((x.pos, x.path.clone(), text))
        });
        self.ev.count_looks(self.ev.reg.vertex, looks);
    }

    fn select_errors(&self, list: &[ErrId]) -> Vec<MsgId> {
        let mut out = Vec::new();
        if list.len() <= 2 {
            for e in list {
                out.extend(self.ev.errors[*e].messages.iter().copied());
            }
            return out;
        }
        let mut kept = Vec::new();
        let mut incomplete = false;
        for e in list {
            if !incomplete && self.ev.errors.incomplete(*e) {
                kept.clear();
                incomplete = true;
            }
            kept.push(*e);
        }
        let mut positions = Vec::new();
        for e in kept {
            let b = &self.ev.errors[e];
            let Some(first) = b.messages.first() else {
                continue;
            };
            let m = &self.ev.errors[*first];
            let new = std::iter::once(m.pos)
                .chain(m.more.iter().copied())
                .find(|p| !positions.contains(p));
            if let Some(p) = new {
                positions.push(p);
                out.extend(b.messages.iter().copied());
            }
        }
        out
    }
}
