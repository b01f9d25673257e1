//! The context of conjuncts: the frames in which their names are looked up, and the references
//! through which they came.

use super::index_by;
use crate::eval::model::label::Label;
use crate::eval::model::program::XId;
use crate::eval::model::vertex::{Env, EnvId, RefId, RefNode, VId};

/// The arena of frames and of reference chains. An entry never changes once it is added.
#[derive(Clone)]
pub(crate) struct Frames {
    envs: Vec<Env>,
    refs: Vec<RefNode>,
    /// The number of comprehension runs so far.
    runs: u32,
}

index_by!(Frames, envs, EnvId, Env);
index_by!(Frames, refs, RefId, RefNode);

/// The size of [`Frames`] at some time.
#[derive(Clone, Copy)]
pub(crate) struct FramesMark {
    envs: usize,
    refs: usize,
}

impl Frames {
    pub(crate) fn new() -> Self {
        let outermost = Env {
            up: EnvId::NONE,
            vertex: VId::NONE,
            label: Label::NONE,
            run: 0,
        };
        let no_reference = RefNode {
            expr: XId::NONE,
            arc: VId::NONE,
            node: VId::NONE,
            next: RefId::NONE,
            depth: 0,
        };
        Self {
            envs: vec![outermost],
            refs: vec![no_reference],
            runs: 0,
        }
    }

    /// Returns the number of frames.
    pub(crate) fn len(&self) -> usize {
        self.envs.len()
    }

    pub(crate) fn add(&mut self, env: Env) -> EnvId {
        self.envs.push(env);
        EnvId(self.envs.len() as u32 - 1)
    }

    pub(crate) fn add_reference(&mut self, reference: RefNode) -> RefId {
        self.refs.push(reference);
        RefId(self.refs.len() as u32 - 1)
    }

    /// Returns a new number for the run of a comprehension.
    pub(crate) fn next_run(&mut self) -> u32 {
        self.runs += 1;
        self.runs
    }

    /// Returns the frame that is `levels` further out than `env`.
    #[inline]
    pub(crate) fn outer(&self, mut env: EnvId, levels: u32) -> EnvId {
        for _ in 0..levels {
            env = self[env].up;
        }
        env
    }

    pub(crate) fn mark(&self) -> FramesMark {
        FramesMark {
            envs: self.envs.len(),
            refs: self.refs.len(),
        }
    }

    /// Drops everything that was added after the mark.
    pub(crate) fn truncate(&mut self, mark: FramesMark) {
        self.envs.truncate(mark.envs);
        self.refs.truncate(mark.refs);
    }

    pub(crate) fn table_bytes(&self) -> usize {
        self.envs.len() * size_of::<Env>() + self.refs.len() * size_of::<RefNode>()
    }
}
