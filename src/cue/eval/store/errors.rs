//! The errors of an evaluation, and their messages.

use super::index_by;
use crate::eval::model::error::{Bottom, ErrId, Message, MsgId};
use crate::eval::model::kind::Code;
use crate::eval::model::notes::WaitId;
use crate::eval::model::vertex::VId;

/// The arena of errors and messages.
#[derive(Clone, Default)]
pub(crate) struct Errors {
    list: Vec<Bottom>,
    /// For each error, the values that it waits for if it is an unknown.
    waits: Vec<WaitId>,
    messages: Vec<Message>,
}

index_by!(mut Errors, list, ErrId, Bottom);
index_by!(mut Errors, messages, MsgId, Message);

impl Errors {
    pub(crate) fn add(&mut self, error: Bottom, wait: WaitId) -> ErrId {
        self.list.push(error);
        self.waits.push(wait);
        ErrId(self.list.len() as u32 - 1)
    }

    pub(crate) fn of_message(&mut self, code: Code, message: MsgId, at: VId) -> ErrId {
        self.add(Bottom::new(code, vec![message], at), WaitId::NONE)
    }

    /// Returns an error like another, but fatal.
    pub(crate) fn made_fatal(&mut self, e: ErrId) -> ErrId {
        self.add(
            Bottom {
                code: Code::Eval,
                ..self[e].clone()
            },
            WaitId::NONE,
        )
    }

    #[inline]
    pub(crate) fn is_fatal(&self, e: ErrId) -> bool {
        e.is_some() && !self[e].code.is_incomplete()
    }

    pub(crate) fn add_message(&mut self, message: Message) -> MsgId {
        self.messages.push(message);
        MsgId(self.messages.len() as u32 - 1)
    }

    /// Returns the values that an error waits for, or [`WaitId::NONE`] if it is not an unknown.
    #[inline]
    pub(crate) fn wait(&self, e: ErrId) -> WaitId {
        self.waits[e.i()]
    }

    /// Returns the number of errors and messages.
    pub(crate) fn len(&self) -> usize {
        self.list.len() + self.messages.len()
    }

    /// Returns the bytes of the entries, without the lists that they own.
    pub(crate) fn table_bytes(&self) -> usize {
        self.list.len() * size_of::<Bottom>() + self.messages.len() * size_of::<Message>()
    }

    /// Returns the bytes of the lists that the entries own. It visits every entry.
    pub(crate) fn list_bytes(&self) -> usize {
        let errors: usize = self.list.iter().map(Bottom::list_bytes).sum();
        errors + self.messages.iter().map(Message::list_bytes).sum::<usize>()
    }
}

impl Errors {
    pub(crate) fn incomplete(&self, e: ErrId) -> bool {
        e.is_some() && self[e].code.is_incomplete()
    }

    pub(crate) fn all_messages(&self) -> &[Message] {
        &self.messages
    }

    pub(crate) fn code(&self, e: ErrId) -> Code {
        self[e].code
    }
}
