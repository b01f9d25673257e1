//! Tracks the values that each unknown waits for.

use rustc_hash::{FxHashMap, FxHashSet};

use super::{AddressId, UnknownValues};
use crate::eval::Evaluator;
use crate::eval::model::error::{Bottom, ErrId, MsgId};
use crate::eval::model::kind::Code;
use crate::eval::model::label::Label;
use crate::eval::model::notes::{Undecided, WaitId};
use crate::eval::model::vertex::VId;
use crate::eval::view::View;

/// One thing that an unknown waits for.
#[derive(Clone, Copy, PartialEq, Debug)]
pub enum Cause {
    /// An attribute of a node.
    Attribute {
        /// The address of the node.
        node: AddressId,
        /// The attribute; [`Label::NONE`] for the node as a whole.
        attribute: Label,
        /// The number of answers that the node had given when the attribute was read.
        version: u32,
    },
    /// The tag at an address, which was not given.
    Tag(AddressId),
    /// A clause that no answer decides, because it reads a plain value that is not concrete.
    Clause(Undecided),
}

#[derive(Clone, Copy)]
struct Wait {
    /// The cause that stands for all: the unknown is evaluated again when this one is answered.
    first: Cause,
    /// The two waits that this one joins; both are none for a single cause.
    parts: [WaitId; 2],
}

/// The table of waits.
#[derive(Clone)]
pub(super) struct Waits {
    /// Entry `n` belongs to the wait with the id `n + 1`.
    table: Vec<Wait>,
    /// The error of each attribute that was read, by node, attribute and version.
    errors: FxHashMap<(AddressId, Label, u32), ErrId>,
    /// The message that all unknowns share, so that joining many stays cheap.
    message: MsgId,
}

impl Waits {
    pub(super) fn new(message: MsgId) -> Self {
        Self {
            table: Vec::new(),
            errors: FxHashMap::default(),
            message,
        }
    }

    fn get(&self, id: WaitId) -> Wait {
        self.table[id.0 as usize - 1]
    }

    fn add(&mut self, first: Cause, parts: [WaitId; 2]) -> WaitId {
        self.table.push(Wait { first, parts });
        WaitId(self.table.len() as u32)
    }
}

impl Evaluator {
    /// Returns true if an error is an unknown: a value that waits for something.
    #[inline]
    pub fn is_unknown(&self, e: ErrId) -> bool {
        e.is_some() && self.errors.wait(e).is_some() && self.errors.incomplete(e)
    }

    /// Returns the most urgent cause of an unknown. A cause that no answer can remove comes first.
    pub fn first_cause(&self, e: ErrId) -> Option<Cause> {
        let wait = self.errors.wait(e);
        wait.is_some()
            .then(|| self.unknowns().waits.get(wait).first)
    }

    /// Returns all causes of an unknown. The list is empty for other errors.
    pub fn causes(&self, e: ErrId) -> Vec<Cause> {
        let mut causes = Vec::new();
        let mut seen = FxHashSet::default();
        let mut stack = vec![self.errors.wait(e)];
        while let Some(id) = stack.pop() {
            if !id.is_some() || !seen.insert(id) {
                continue;
            }
            let wait = self.unknowns().waits.get(id);
            if wait.parts[0].is_some() {
                stack.extend([wait.parts[1], wait.parts[0]]);
            } else {
                causes.push(wait.first);
            }
        }
        causes
    }

    /// Returns the ordinary errors that were joined with an unknown, if there are any. An answer
    /// does not remove them.
    pub fn errors_beside_unknown(&mut self, e: ErrId) -> Option<ErrId> {
        let shared = self.unknowns().waits.message;
        let mut rest = self.errors[e].clone();
        rest.messages.retain(|message| *message != shared);
        (!rest.messages.is_empty()).then(|| self.errors.add(rest, WaitId::NONE))
    }

    /// Returns true if an unknown waits for a node that has answered since.
    pub fn is_outdated(&self, e: ErrId) -> bool {
        self.first_cause(e)
            .is_some_and(|c| self.view().is_answered(c))
    }
}

impl UnknownValues<'_> {
    /// Returns an unknown with one cause.
    pub(super) fn unknown(&mut self, cause: Cause) -> ErrId {
        let key = match cause {
            Cause::Attribute {
                node,
                attribute,
                version,
            } => Some((node, attribute, version)),
            Cause::Tag(address) => Some((address, Label::NONE, u32::MAX)),
            Cause::Clause(_) => None,
        };
        let waits = &mut self.ev.unknowns_mut().waits;
        if let Some(e) = key.and_then(|key| waits.errors.get(&key)) {
            return *e;
        }
        let bottom = Bottom::new(Code::Incomplete, vec![waits.message], VId::NONE);
        let wait = waits.add(cause, [WaitId::NONE; 2]);
        let e = self.ev.errors.add(bottom, wait);
        let waits = &mut self.ev.unknowns_mut().waits;
        waits.errors.extend(key.map(|key| (key, e)));
        e
    }

    /// Returns a wait for all that two others wait for.
    #[inline]
    pub(crate) fn join_waits(&mut self, a: WaitId, b: WaitId) -> WaitId {
        if !a.is_some() || a == b {
            return b;
        }
        if !b.is_some() {
            return a;
        }
        let waits = &self.ev.unknowns().waits;
        let (left, right) = (waits.get(a).first, waits.get(b).first);
        let urgency = |cause: Cause| match cause {
            Cause::Tag(_) => 3,
            Cause::Clause(_) => 2,
            Cause::Attribute { .. } => u8::from(self.ev.view().is_answered(cause)),
        };
        let first = if urgency(right) > urgency(left) {
            right
        } else {
            left
        };
        self.ev.unknowns_mut().waits.add(first, [a, b])
    }
}

impl View<'_> {
    /// Returns the first cause of an error if the message is the one that all unknowns share.
    pub(crate) fn cause_behind(&self, e: ErrId, message: MsgId) -> Option<Cause> {
        let cause = self.ev.first_cause(e)?;
        (message == self.ev.unknowns().waits.message).then_some(cause)
    }

    fn is_answered(&self, cause: Cause) -> bool {
        match cause {
            Cause::Attribute { node, version, .. } => self.answer_version(node) != version,
            Cause::Tag(_) | Cause::Clause(_) => false,
        }
    }
}
