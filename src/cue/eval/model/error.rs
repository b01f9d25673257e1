//! Errors and their messages. A message keeps its arguments, and becomes text only when it is
//! shown.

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

impl ErrId {
    /// The error of a value that is asked for while it is being worked out.
    pub(crate) const CYCLE: ErrId = ErrId(1);

    /// Returns `Ok` if there is no error.
    pub(crate) fn into_result(self) -> Result<(), ErrId> {
        if self.is_some() { Err(self) } else { Ok(()) }
    }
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

/// A value that can be the argument of a message.
pub(crate) trait IntoArg {
    fn into_arg(self) -> Arg;
}

macro_rules! into_arg {
    ($($type:ty => $convert:expr,)*) => { $(
        impl IntoArg for $type {
            fn into_arg(self) -> Arg {
                $convert(self)
            }
        }
    )* };
}

into_arg! {
    Arg => std::convert::identity,
    Val => Arg::Val,
    XId => Arg::Expr,
    Label => Arg::Label,
    Kind => Arg::Kind,
    Op => Arg::Op,
    FuncId => Arg::Func,
    ErrId => Arg::Err,
    usize => |count| Arg::Int(count as i64),
    &str => |text: &str| Arg::Text(text.into()),
}

/// Makes the arguments of a message from values, expressions, labels, kinds, counts and texts.
macro_rules! args {
    ($($value:expr),* $(,)?) => { vec![$(crate::eval::model::error::IntoArg::into_arg($value)),*] };
}
pub(crate) use args;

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

impl Message {
    pub(crate) fn list_bytes(&self) -> usize {
        size_of_val(&self.args[..]) + size_of_val(&self.more[..]) + size_of_val(&self.path[..])
    }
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
    /// True if it combines several errors.
    pub list: bool,
}

impl Bottom {
    pub(crate) fn new(code: Code, messages: Vec<MsgId>, node: VId) -> Self {
        Self {
            code,
            list: messages.len() > 1,
            messages,
            node,
            has_recursive: false,
            child_error: false,
            close_check: false,
        }
    }

    pub(crate) fn list_bytes(&self) -> usize {
        size_of_val(&self.messages[..])
    }
}
