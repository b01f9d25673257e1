//! Builds the errors of calls.

use super::EvaluatorHost;
use crate::builtin::host::{ErrorHandle, Failure, Place};
use crate::eval::error::{Arg, ErrId, Message, MsgId};
use crate::eval::kind::{ArcType, Code};
use crate::eval::value::{Data as Of, Val};
use crate::eval::vertex::VId;
use crate::print::{Profile, deeper, print_value};
use crate::syntax::format::Style;
use crate::syntax::source::Pos;

/// Returns the handle by which functions refer to an error.
pub(super) fn error_handle(e: ErrId) -> ErrorHandle {
    ErrorHandle(u64::from(e.0))
}

/// An incomplete error may go away once more is known, so the call is tried again. Any other is
/// final.
pub(super) fn code_of(incomplete: bool) -> Code {
    if incomplete {
        Code::Incomplete
    } else {
        Code::Eval
    }
}

impl EvaluatorHost<'_> {
    /// Returns an error that has only a message.
    pub(super) fn fail(&mut self, code: Code, text: String) -> Val {
        let args = vec![Arg::Text(text.into())];
        Val::bare(Of::Err(self.push_error(code, "{}", args, Vec::new())))
    }

    /// Creates an error without a path, which the call will provide.
    fn push_error(
        &mut self,
        code: Code,
        template: &'static str,
        args: Vec<Arg>,
        more: Vec<Pos>,
    ) -> ErrId {
        let message = self.ev.errors.add_message(Message {
            template,
            args,
            pos: Pos::NONE,
            more,
            path: Vec::new(),
            no_path: true,
            cause: Vec::new(),
        });
        self.ev.errors.of_message(code, message, VId::NONE)
    }

    /// Returns an error with a string and places.
    pub(super) fn fault_at(&mut self, code: Code, text: String, places: &[Pos]) -> ErrorHandle {
        let args = vec![Arg::Text(text.into())];
        error_handle(self.push_error(code, "{}", args, places.to_vec()))
    }

    /// Creates an error that points to the source of some arguments.
    pub(super) fn fault_of(
        &mut self,
        code: Code,
        template: &'static str,
        args: Vec<Arg>,
        at: &[Place],
    ) -> ErrId {
        let mut places = Vec::new();
        for place in at {
            match place {
                Place::Value(h) => places.push(self.ev.view().pos_of(self.plain(*h))),
                Place::Parts(h) => places.extend(self.ev.view().positions_of(self.val(*h))),
            }
        }
        self.push_error(code, template, args, places)
    }

    /// Returns the error of one message.
    pub(super) fn error_of(&mut self, message: MsgId) -> ErrorHandle {
        error_handle(self.ev.errors.of_message(Code::Eval, message, VId::NONE))
    }

    /// Adds an error for each part of a value that is not concrete data.
    pub(super) fn add_errors_for_open_parts(&mut self, v: Val, out: &mut Vec<ErrorHandle>) {
        let plain = self.ev.view().plain_default(v);
        let base = match plain.data {
            Of::Vertex(x) => self.ev.node(x).base(),
            _ => plain,
        };
        match (plain.data, base.data) {
            (Of::Vertex(x), Of::Struct | Of::List(_)) => {
                for a in self.ev.printed_arcs(x) {
                    let arc = self.ev.node(a);

                    // Definitions, hidden fields and optional fields are not exported, so they may
                    // stay open.
                    let field = arc.label().is_string() || arc.label().is_int();
                    if field && arc.arc() == ArcType::Member {
                        deeper(|| self.add_errors_for_open_parts(Val::bare(Of::Vertex(a)), out));
                    }
                }
            }
            (_, Of::Err(e)) if !self.ev.errors.incomplete(e) => out.push(error_handle(e)),
            (_, data) if !matches!(data, Of::Err(_)) && self.ev.view().is_concrete(base) => {}
            _ => {
                // A type such as `string` may still become concrete, so this error is incomplete.
                let first = v
                    .vertex()
                    .and_then(|x| self.ev.conjuncts(self.ev.deref(x)).first());
                let pos = first.map(|conjunct| self.ev.view().conjunct_pos(conjunct));
                let pos = pos.unwrap_or_else(|| self.ev.view().pos_of(v));
                let text = format!("cannot convert non-concrete value {}", self.shown(plain));
                out.push(self.fault_at(Code::Incomplete, text, &[pos]));
            }
        }
    }

    pub(super) fn not_data(&mut self, incomplete: bool, text: String, pos: Pos) -> Failure {
        Failure::Error(self.fault_at(code_of(incomplete), text, &[pos]))
    }

    pub(super) fn shown(&mut self, v: Val) -> String {
        let style = Style {
            simplify: false,
            spaces: true,
        };
        let profile = Profile {
            contained: false,
            ..Profile::eval("_")
        };
        // If it is too large, the evaluation ends.
        let text = print_value(self.ev, v, &profile, style).unwrap_or_default();
        text.trim().to_owned()
    }
}
