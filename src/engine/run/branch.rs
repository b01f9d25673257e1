//! Reads a branch and its base with the same records, for a plan with `-base`.

use crate::context::Context;
use crate::error::Error;
use crate::platform::git::{Base, Git};
use crate::providers::{installer, sources, used_types};
use crate::root::Variables;
use pravo_actors::branch::{Branch, Text};
use pravo_spec::CachedConfig;
use pravo_state::Diagnostic;
use pravo_state::text::one_line;
use pravo_state::transaction::short_hash;
use pravo_store::Records;
use std::sync::Arc;

/// Returns the edits that the checkout has made since it left the branch `reference`. `root` is its
/// specification, which this leaves as it is for the plan.
///
/// # Errors
/// Fails if the base can't be found or read, or if others have changed what the branch edits.
pub(super) fn compare(
    context: &Context,
    root: &CachedConfig,
    reference: &str,
    records: &Records,
) -> Result<Branch, Error> {
    let flag = format!("-base {}", one_line(reference));
    let git = Git::new(&context.root, &context.platform);
    let base = Base::find(&git, reference).map_err(|problem| format!("{flag}: {problem}"))?;
    let base = Arc::new(base);
    let records = &Branch::applied_records(records);

    // The base gets the providers of the branch, whatever it asks for.
    let read = |context: &Context, specification: CachedConfig| -> Result<Text, Error> {
        let mut installer = installer(context, root);
        installer.types = used_types(&specification, records);
        let sources = sources(context, &specification, records);
        let (installed, _) = installer.installed(sources)?;

        let (files, now) = (&base.origin.files, context.now());
        Ok(Text::read(
            Box::new(specification),
            installed,
            records,
            files,
            now,
        )?)
    };
    let own = read(context, context.cached_config()?)?;

    let of_base = context.for_base(Arc::clone(&base));
    let was = if base.locate(&context.root).is_dir() {
        load(&of_base).and_then(|specification| read(&of_base, specification))
    } else {
        Ok(Text::default())
    };
    let was = was.map_err(|error| {
        let commit = short_hash(&base.commit);
        let summary = format!("{flag}: the commit {commit} can't be evaluated here:");
        let diagnostic = Diagnostic::error(summary).with_causes(error.diagnostics());
        Error::Failed(vec![diagnostic.with_help("plan without -base")])
    })?;

    Ok(Branch::between(was, &own, records, &base.origin)?)
}

fn load(of_base: &Context) -> Result<CachedConfig, Error> {
    // The branch may have taken away a variable, together with its value.
    let options = of_base
        .kind
        .load_options(of_base, Variables::MayBeUnknown)?;
    Ok(CachedConfig::load(options, None)?)
}
