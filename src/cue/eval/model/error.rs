//! Errors as data. The text of a message is only built when it is printed.
//!
//! Ported to Rust from CUE (Apache-2.0), with changes. See `NOTICE`.

use super::kind::{Code, Kind};
use super::label::Label;
use super::program::{Op, SId, XId, ids};
use super::value::{FuncId, Val};
use super::vertex::VId;
use crate::syntax::source::Pos;

ids! {
    /// An error; 0 is none.
    ErrId,
    /// A message of an error; 0 is none.
    MsgId,
}

/// An argument of a message.
#[derive(Clone, PartialEq, Debug)]
pub enum Arg {
    /// A value in compact form.
    Val(Val),
    /// An expression in compact form.
    Expr(XId),
    /// The source text of an expression.
    Source(XId),
    /// A struct literal in compact form.
    Struct(SId),
    /// A label.
    Label(Label),
    /// A set of kinds.
    Kind(Kind),
    /// An operator.
    Op(Op),
    /// Any text.
    Text(Box<str>),
    /// A number.
    Int(i64),
    /// The name of a function.
    Func(FuncId),
    /// The message of another error.
    Err(ErrId),
    /// A sequence of arguments.
    Parts(Box<[Arg]>),
}

/// One message. Its template has `{}` for each argument.
#[derive(Clone, PartialEq, Debug)]
pub struct Message {
    /// The text, with `{}` for each argument.
    pub template: &'static str,
    /// The arguments of the template.
    pub args: Vec<Arg>,
    /// The primary position.
    pub pos: Pos,
    /// Other positions in order of discovery.
    pub more: Vec<Pos>,
    /// The path of the value that has the error.
    pub path: Vec<Label>,
    /// True if the path is not printed.
    pub no_path: bool,
    /// The messages this one wraps.
    pub cause: Vec<MsgId>,
}

/// An error, which the CUE specification calls bottom.
#[derive(Clone, PartialEq, Debug)]
pub struct Bottom {
    /// The severity of the error.
    pub code: Code,
    /// The messages. There are several if errors were combined.
    pub messages: Vec<MsgId>,
    /// The vertex at which it was found.
    pub node: VId,
    /// True if children have errors, which are reported at the children.
    pub has_recursive: bool,
    /// True if this only repeats the error of a child.
    pub child_error: bool,
    /// True if the error is "field not allowed".
    pub close_check: bool,
    /// True if it combines several errors, even if they were equal.
    pub list: bool,
}

impl Message {
    /// Returns the bytes of its lists.
    pub(crate) fn list_bytes(&self) -> usize {
        self.args.capacity() * size_of::<Arg>()
            + self.more.capacity() * size_of::<Pos>()
            + self.path.capacity() * size_of::<Label>()
            + self.cause.capacity() * size_of::<MsgId>()
    }
}

impl Bottom {
    /// Returns the bytes of its messages.
    pub(crate) fn list_bytes(&self) -> usize {
        self.messages.capacity() * size_of::<MsgId>()
    }
}

impl ErrId {
    /// The mark of a vertex that is being evaluated.
    pub(crate) const CYCLE: ErrId = ErrId(1);
    /// The value of `__no_sharing`.
    pub(crate) const NO_SHARING: ErrId = ErrId(2);

    /// Returns true if there is an error.
    pub fn is_some_pub(self) -> bool {
        self.0 != 0
    }
}
