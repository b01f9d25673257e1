//! Loads a single CUE file from a string.

use std::sync::Arc;

use crate::eval::Evaluator;
use crate::eval::package::{PackageId, PackageSource};
use crate::print::Report;
use crate::syntax::error::SyntaxError;
use crate::syntax::parser::{Options, parse_file};
use crate::syntax::source::Pos;

/// Parses `text` and adds it to the evaluator as a package of one file. Positions show `name`.
///
/// It can import only the standard packages. For several files or other imports, use
/// [`Evaluator::add_package`].
///
/// # Errors
/// Returns the syntax errors and the names that do not resolve.
pub fn compile(ev: &mut Evaluator, name: &str, text: &str) -> Result<PackageId, Vec<Report>> {
    let file = ev.sources.add(name, text).map_err(|error| {
        let (pos, text) = (Pos::NONE, format!("{name}: {error}"));
        vec![Report::of_syntax(&SyntaxError { pos, text })]
    })?;
    let parsed = parse_file(&ev.sources, file, &mut ev.names, &Options::default());
    if !parsed.errors.is_empty() {
        return Err(parsed.errors.iter().map(Report::of_syntax).collect());
    }
    let source = PackageSource {
        id: "_".into(),
        files: vec![Arc::new(parsed.tree)],
        ..PackageSource::default()
    };
    ev.add_package(source)
        .map_err(|messages| ev.message_reports(&messages))
}
