//! Finds the resources that changed outside pravo.

use crate::cancel::CancelToken;
use crate::context::Context;
use crate::error::Error;
use crate::project::Project;
use crate::run::Run;
use pravo_actors::{Options, Writes};

pub use pravo_actors::Drift;

/// Reads every recorded resource, or with `due` at most that many that are due for a refresh.
///
/// # Errors
/// Fails if no drift was found before the failure.
pub fn drift(project: &Project, due: Option<usize>, cancel: &CancelToken) -> Result<Drift, Error> {
    let context = Context::begin(project);
    let options = Options {
        drift: true,
        deciding_values: due.map(|_| Default::default()),
        save: true,
        must_last: false,
        writes: Writes::Reads,
        ..Options::default()
    };
    Run::start(&context, options, cancel)?.call(|session| session.drift(due))
}
