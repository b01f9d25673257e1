//! The context of the evaluation that is running.

use crate::eval::model::error::ErrId;
use crate::eval::model::vertex::{CloseInfo, EnvId, VId};
use crate::syntax::source::Pos;

/// The frame, vertex and errors of the expression that is being evaluated. They are saved and
/// restored around each task.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Registers {
    pub(crate) env: EnvId,
    pub(crate) info: CloseInfo,
    pub(crate) src: Pos,
    pub(crate) errs: ErrId,
    pub(crate) vertex: VId,
    pub(crate) eval_depth: u32,
    pub(crate) detached: u32,
    pub(crate) in_validator: u32,
    pub(crate) is_validator: bool,
    pub(crate) pending_parent: bool,
}

impl Default for Registers {
    fn default() -> Registers {
        Registers {
            env: EnvId::NONE,
            info: CloseInfo::default(),
            src: Pos::NONE,
            errs: ErrId::NONE,
            vertex: VId::NONE,
            eval_depth: 0,
            detached: 0,
            in_validator: 0,
            is_validator: false,
            pending_parent: false,
        }
    }
}

/// The alternative of a disjunction that is being tried.
#[derive(Clone, Default)]
pub(crate) struct Trial {
    /// The copy of the vertex in which it is tried.
    pub(crate) copy: VId,
    /// Above 0 if failing alternatives are evaluated to the end, to get all their errors.
    pub(crate) exact: u32,
}
