//! The evaluator, which turns syntax trees into values.
//!
//! An [`Evaluator`] owns everything that it loads and computes. Add packages to it ([`package`]),
//! evaluate their vertices ([`vertex`]) and read the results ([`inspect`]). Errors are values too
//! ([`error`]). `docs/internals/evaluator.md` explains how it works.

mod edit;
pub mod library;
mod lower;
pub(crate) mod model;
pub mod reference;
pub(crate) mod solve;
mod store;
mod view;

pub use edit::{altered, fill};
pub use lower::package;
pub use model::{error, kind, label, program, value, vertex};
pub use solve::{call, limit, unknown, validate};
pub use view::{counters, inspect};

use std::sync::Arc;

use crate::syntax::names::Names;
use crate::syntax::source::Sources;
use crate::syntax::tree::Experiments;
use label::Label;
use library::{Functions, Library};
use model::history::Frame;
use program::Program;
use store::budget::Budget;
use store::caches::Caches;
use store::errors::Errors;
use store::frames::Frames;
use store::stack::{Registers, Stack};
use store::values::Values;
use store::vertices::Vertices;
use vertex::{EnvId, RefId, RefNode, VId, Vertex};

/// Evaluates CUE packages. It owns all their sources, programs and values, and can be sent to
/// another thread.
#[derive(Clone)]
pub struct Evaluator {
    /// The interned names, labels and strings.
    pub names: Names,
    /// The source texts that positions point into.
    pub sources: Sources,
    /// The expressions of all packages, with their references resolved.
    pub program: Program,
    /// If true, optional fields are evaluated with their struct. Otherwise they are evaluated when
    /// they are asked for.
    pub eager_optional: bool,
    /// If true, the fields of a struct with an undecided clause can be read. Otherwise they are as
    /// undecided as the struct, if that was evaluated first.
    pub partial: bool,
    /// If true, a reference to an evaluated scalar takes its value and not its conjuncts. A chain
    /// of references then costs linear time, but a conflict names fewer positions.
    pub copies_scalars: bool,
    /// If false, everything takes the general path. Only tests turn it off.
    #[doc(hidden)]
    pub has_fast_paths: bool,

    library: Arc<dyn Library>,
    functions: Functions,
    pub(crate) packages: Vec<package::Loaded>,
    /// The experiments that each file turns on.
    experiments: Vec<Experiments>,
    /// The number of `let` clauses so far, which makes their labels unique.
    let_count: u32,
    /// The number of vertices without a parent so far, which makes their keys unique.
    roots: u64,
    /// True if any file turns on the experiment `explicitopen`.
    has_explicit_open: bool,
    /// True if a field was evaluated again after its struct was finished.
    has_resets: bool,
    fills: Vec<fill::Fill>,

    vertices: Vertices,
    frames: Frames,
    pub(crate) values: Values,
    pub(crate) errors: Errors,
    shapes: solve::shape::Shapes,
    stack: Stack,

    pub(crate) reg: Registers,
    budget: Budget,
    caches: Caches,
    /// True if an evaluation reached a vertex that it was still evaluating, or read a value that
    /// was not final. The order of evaluation may then show in values.
    order_matters: bool,
    /// The values that are still to come. It is `None` until [`Evaluator::expect_answers`].
    unknowns: Option<Box<unknown::Unknowns>>,
    /// The fields to evaluate, while [`Evaluator::finalize_for`] runs.
    needed: Option<edit::need::Needed>,
}

impl std::fmt::Debug for Evaluator {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Evaluator")
            .field("vertices", &self.vertices.len())
            .field("exprs", &self.program.exprs.len())
            .finish()
    }
}

impl Evaluator {
    /// Returns true if its library has a package with this import path.
    pub fn has_standard_package(&self, path: &str) -> bool {
        self.library.package(path).is_some()
    }

    /// Creates an evaluator without packages. `library` provides the standard packages.
    pub fn new(library: Arc<dyn Library>) -> Evaluator {
        let mut evaluator = Evaluator {
            names: Names::new(),
            sources: Sources::new(),
            program: Program::new(),
            eager_optional: false,
            partial: false,
            copies_scalars: false,
            has_fast_paths: true,
            library,
            functions: Functions::default(),
            packages: Vec::new(),
            experiments: Vec::new(),
            let_count: 0,
            roots: 0,
            has_explicit_open: false,
            has_resets: false,
            fills: Vec::new(),
            vertices: Vertices::new(),
            frames: Frames::new(),
            values: Values::default(),
            errors: Errors::default(),
            shapes: solve::shape::Shapes::default(),
            stack: Stack::default(),
            reg: Registers::at(VId::NONE),
            budget: Budget::default(),
            caches: Caches::default(),
            order_matters: false,
            unknowns: None,
            needed: None,
        };
        evaluator.loader().reserve();
        evaluator
    }

    /// Returns the label of a regular field with exactly this name.
    pub fn string_label(&mut self, name: &str) -> Label {
        Label::string(self.names.intern(name))
    }

    /// Returns the label that an identifier declares. A hidden label belongs to the package with
    /// this ID.
    pub fn identifier_label(&mut self, name: &str, package: &str) -> Label {
        let name = self.names.intern(name);
        label::identifier(&mut self.names, name, package)
    }

    /// Returns a label as it appears in paths, quoted unless it is an identifier.
    pub fn label_text(&self, label: Label) -> String {
        crate::eval::view::text::selector(&self.names, label)
    }

    #[inline]
    pub(crate) fn new_vertex(&mut self, vertex: Vertex) -> VId {
        let before = self.vertices.len();
        let v = self.vertices.add(vertex);
        if self.vertices.len() > before {
            self.note_growth(before + 1);
        }
        v
    }

    pub(crate) fn new_env(&mut self, up: EnvId, vertex: VId) -> EnvId {
        let key = self.frames[up].key.with(self.vertices[vertex].key);
        self.push_frame(Frame {
            key,
            up,
            vertex,
            ..self.frames[EnvId::NONE]
        })
    }

    fn push_frame(&mut self, frame: Frame) -> EnvId {
        let env = self.frames.add(frame);
        self.note_growth(self.frames.len());
        env
    }

    /// Returns one of the references through which a conjunct came.
    pub fn reference(&self, r: RefId) -> Option<RefNode> {
        r.is_some().then(|| self.frames[r])
    }
}
