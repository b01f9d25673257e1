//! Evaluates a folder with the values of its records, for the commands that make no plan.

use crate::context::Context;
use crate::error::Error;
use crate::kind::{Variables, require_same_text};
use crate::schemas::Schemas;
use pravo_model::{Address, AttributePath, Output, Outputs, Record, json};
use pravo_plan::Plan;
use pravo_render::terraform_json::{Root, Surroundings};
use pravo_spec::terraform::Folder;
use pravo_spec::{Language, fill_nodes, resolve_containers};
use pravo_store::{Records, State};
use std::collections::BTreeSet;

/// Loads a folder and fills in the records. A variable without a value is unknown.
pub(crate) fn evaluate(context: &Context, state: &State) -> Result<Box<dyn Language>, Error> {
    let records = context.wait(state.records())?;
    with_records(context, &records)
}

pub(crate) fn with_records(
    context: &Context,
    records: &Records,
) -> Result<Box<dyn Language>, Error> {
    super::Folder::of(context).find_dialect()?;

    let mut options = context.load_options();
    options.environment = options.environment.without_outputs();
    let mut own = super::Folder::of(context).options(Variables::MayBeUnknown)?;
    own.is_lenient = true;
    let folder = Folder::load(&options, &own)?;

    let mut schemas = Schemas::new(context);
    let mut recorded = |address: &Address| {
        let record = records.get(address)?;
        let schema = schemas.of(
            &record.origin.provider,
            record.mode,
            &record.origin.type_name,
        )?;
        Some((
            schema.clone(),
            crate::schemas::recorded(record, None, schema)?,
        ))
    };
    let mut folder = resolve_containers(Box::new(folder), &mut recorded)?;
    fill_nodes(folder.as_mut(), &mut recorded)?;

    for record in records
        .values()
        .filter(|it| !it.extras.sensitive.is_empty())
    {
        let paths = record
            .extras
            .sensitive
            .iter()
            .filter_map(|it| AttributePath::parse(it));
        folder.mark(&record.addr, paths.collect());
    }
    Ok(folder)
}

/// Adds what Terraform's JSON of a plan says about the text of a folder.
pub(super) fn describe(
    context: &Context,
    plan: &Plan,
    state: &State,
    found: &mut Surroundings,
    redact: bool,
) -> Result<(), Error> {
    let mut root = evaluate(context, state)?;
    require_same_text(root.as_ref(), plan)?;

    let planned = plan.outputs.changed.iter().filter_map(|(name, change)| {
        let value = json::to_plain(change.after.as_ref()?).ok()?;
        Some((name.clone(), Output::new(value, change.sensitive).ok()?))
    });
    let mut planned = Outputs(planned.collect());
    add_missing_types(root.as_mut(), &mut found.outputs);

    fill_planned(root.as_mut(), plan)?;
    add_missing_types(root.as_mut(), &mut planned);
    let typed = planned.0.into_iter();
    found.planned_types = typed
        .filter_map(|(name, it)| Some((name, it.kind?)))
        .collect();

    if let Some(folder) = root.as_terraform() {
        if !plan.is_destroy() {
            found.checks = folder.evaluation().check_results();
        }
        found.module_instances = folder.evaluation().module_instances().collect();
        found.variables = folder.evaluation().configuration().known_values();
        found.root = Root::Folder(folder.evaluation().describe_blocks(redact));
    }
    Ok(())
}

/// Gives the nodes the objects that a plan expects, in place of the recorded ones.
fn fill_planned(root: &mut dyn Language, plan: &Plan) -> Result<(), Error> {
    let Some(evaluation) = root.as_terraform().map(Folder::evaluation) else {
        return Ok(());
    };
    for change in plan.changes.iter().filter(|it| !it.removed) {
        match change.after.as_ref().or(change.before.as_ref()) {
            Some(object) if !change.deferred() => evaluation
                .fill(&change.address, &change.schema, object)
                .map_err(|error| Error::Specification(vec![error]))?,
            _ => evaluation.forget(&change.address),
        }
    }
    Ok(())
}

/// Gives the outputs without a type the one that the folder has for them, if their values fit it.
pub(crate) fn add_missing_types(root: &mut dyn Language, outputs: &mut Outputs) {
    let Some(evaluation) = root.as_terraform().map(Folder::evaluation) else {
        return;
    };
    for (name, output) in outputs.0.iter_mut().filter(|(_, it)| it.kind.is_none()) {
        if let Ok(address) = Address::parse(name)
            && let Ok((_, kind)) = evaluation.output(&address.name())
        {
            *output = output.clone().with_type(Some(kind));
        }
    }
}

/// Replaces each sensitive mark of a record with the marks that its block has in that place. A
/// value that the block ignores keeps its mark, since it may come from an earlier text.
pub(crate) fn keep_configured_marks(root: &mut dyn Language, records: &mut [Record]) {
    let Some(evaluation) = root.as_terraform().map(Folder::evaluation) else {
        return;
    };
    for record in records
        .iter_mut()
        .filter(|it| !it.extras.sensitive.is_empty())
    {
        if let Some(node) = evaluation.find_node(&record.addr)
            && let Ok(config) = evaluation.config(node)
        {
            let texts = record.extras.sensitive.iter();
            let recorded =
                Vec::from_iter(texts.map(|it| AttributePath::parse(it).unwrap_or_default()));
            let configured = config.sensitive_paths().filter(|path| {
                recorded
                    .iter()
                    .any(|it| it.0.starts_with(&path.0) || path.0.starts_with(&it.0))
            });

            let ignored = recorded.iter().filter(|it| evaluation.ignores(node, it));
            let kept = configured.chain(ignored);
            let kept = BTreeSet::from_iter(kept.map(ToString::to_string));
            record.extras.sensitive = kept.into_iter().collect();
        }
    }
}
