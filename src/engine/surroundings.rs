//! Reads the facts that a plan leaves out because it does not change them: the other resources,
//! the other outputs and the text of the root. Terraform's JSON has all of them.

use crate::context::Context;
use crate::error::Error;
use crate::eval::fill;
use crate::kind::{Access, Opened};
use crate::project::Project;
use crate::schemas::Schemas;
use pravo_actors::marked_paths;
use pravo_model::diagnostic::few;
use pravo_model::{Address, AttributePath, Record, json, sensitive};
use pravo_plan::Plan;
use pravo_plan::saved::Saved;
use pravo_render::terraform_json::{DeclaredProvider, Root, Surroundings, Unchanged, Written};
use pravo_spec::generate::Category;
use pravo_spec::{Language, NodeDecl, ProviderDecl, Specification};
use pravo_store::State;
use std::collections::{HashMap, HashSet};

/// Reads the surroundings of a plan. It warns of each part that can't be read, and leaves it empty.
pub(crate) fn surroundings(project: &Project, saved: &Saved, redact: bool) -> Surroundings {
    let plan = &saved.plan;
    let guard = Context::begin(project);
    let context = &guard.as_planned(saved);
    let warn = |what: &str, error: Error| {
        let text = format!("the document lacks {what}, so other tools may miss something");
        context.warn_of_errors(&text, error.diagnostics());
    };

    let mut found = Surroundings::default();
    match read_state(context, plan, &mut found) {
        Ok(state) => {
            let described = context
                .kind
                .describe(context, plan, &state, &mut found, redact);
            if let Err(error) = described {
                warn("the references between attributes", error);
            }
        }
        Err(error) => warn("the unchanged resources and the references", error),
    }
    found
}

fn read_state(context: &Context, plan: &Plan, found: &mut Surroundings) -> Result<State, Error> {
    let Opened {
        state,
        is_temporary,
        ..
    } = context.open_root(&context.settings()?, Access::Look, None)?;
    let is_first_plan = is_temporary || state.meta().is_none() && plan.summary.skipped == 0;
    if state.lineage() != Some(&plan.header.lineage) && !is_first_plan {
        return Err(Error::stale(format!(
            "the plan was not made for {}",
            state.location()
        )));
    }
    let changes = plan.changes.iter();
    let changed =
        changes.flat_map(|change| change.moved_from().into_iter().chain([&change.address]));
    let (changed, mut schemas) = (
        HashSet::<&Address>::from_iter(changed),
        Schemas::new(context),
    );
    for stored in context.wait(state.records())?.values() {
        if !stored.gone && !changed.contains(&stored.addr) {
            found.unchanged.push(unchanged(stored, &mut schemas)?);
        }
    }
    found.outputs = context.wait(state.outputs())?.unwrap_or_default();
    Ok(state)
}

/// Returns a record with its value and the paths of its sensitive parts.
pub(crate) fn unchanged(record: &Record, schemas: &mut Schemas) -> Result<Unchanged, String> {
    let schema = schemas.of(
        &record.origin.provider,
        record.mode,
        &record.origin.type_name,
    );
    let kind = schema.map(|it| it.block.implied_type());
    let typed = schema.and_then(|schema| {
        let value = record.attributes.data(kind.as_ref()?).ok()?;
        let mut paths = sensitive(&schema.block, &value);
        let declared = schema.block.attributes.iter().filter(|it| it.sensitive);
        paths.extend(declared.map(|it| AttributePath::attribute(&it.name)));
        paths.extend(marked_paths(&schema.block, record, &value));
        Some((value, paths))
    });
    // Without a schema that fits, any attribute may be sensitive.
    let (value, sensitive) = match typed {
        Some(typed) => typed,
        None => {
            let plain = record.attributes.value();
            let names = plain.as_object().into_iter().flat_map(|all| all.keys());
            let value = json::from_plain(&plain);
            let value = value.map_err(|error| format!("the record of {}: {error}", record.addr))?;
            (value, names.map(AttributePath::attribute).collect())
        }
    };
    Ok(Unchanged {
        record: record.clone(),
        value,
        sensitive,
        kind,
    })
}

/// Adds what Terraform's JSON of a plan says about the text of a root in CUE.
pub(crate) fn describe_cue(
    context: &Context,
    plan: &Plan,
    state: &State,
    found: &mut Surroundings,
    redact: bool,
) -> Result<(), Error> {
    if plan.is_destroy() {
        return Ok(());
    }

    let specification = Specification::load(&context.load_options())?;
    require_same_text(&specification, plan)?;
    let (mut specification, _) = fill(context, specification, state)?;
    let root: &mut dyn Language = &mut specification;
    let declared = root.declarations();

    let mut unevaluated = Vec::new();
    let mut or_note = |address: &Address, written: Option<Written>| {
        written.unwrap_or_else(|| {
            unevaluated.push(address.clone());
            Written::default()
        })
    };

    let mut schemas = Schemas::new(context);
    let mut resources = HashMap::new();
    for node in &declared.nodes {
        let mut written = or_note(
            &node.address,
            resource_values(root, node, &mut schemas, redact),
        );
        written.references = root.references(&node.address);
        resources.insert(node.address.clone(), written);
    }

    let providers = declared
        .providers
        .into_iter()
        .map(|provider| DeclaredProvider {
            written: or_note(
                &provider.address,
                provider_values(context, root, &provider, redact),
            ),
            key: provider.key,
            source: provider.source,
            version: provider.version,
        });
    found.root = Root::Cue {
        resources,
        providers: providers.collect(),
    };

    if !unevaluated.is_empty() {
        context.warn(&format!(
            "the document lacks the constants of {}, which the recorded values do not decide",
            few(&unevaluated, 10)
        ));
    }
    Ok(())
}

fn resource_values(
    root: &mut dyn Language,
    node: &NodeDecl,
    schemas: &mut Schemas,
    redact: bool,
) -> Option<Written> {
    let kind = &node.resource_type;
    let schema = schemas.of(&kind.source, node.mode, &kind.type_name)?;
    let config = root.evaluate_config(&node.address, schema).ok()?;

    let secrets = root.sensitive_inputs(&node.address).paths;
    Some(Written::new(&config, &schema.block, &secrets, redact))
}

fn provider_values(
    context: &Context,
    root: &mut dyn Language,
    provider: &ProviderDecl,
    redact: bool,
) -> Option<Written> {
    let types = crate::schemas::read(&context.schema_directory(), &provider.source)?;
    let schema = types.find(Category::Provider, "").ok()?.unwrap_or_default();
    let config = root.provider_config(&provider.key, &schema).ok()?;

    let mut secrets = root.provider_secrets(&provider.key);
    secrets.extend(root.sensitive_provider_inputs(&provider.key).paths);
    Some(Written::new(&config, &schema.block, &secrets, redact))
}

/// Fails if the files of a root have changed since a plan was made.
pub(crate) fn require_same_text(root: &dyn Language, plan: &Plan) -> Result<(), Error> {
    if root.declarations().fingerprint() != plan.header.fingerprint {
        let noun = plan.header.syntax.noun();
        return Err(Error::stale(format!(
            "the {noun} has changed since the plan was made"
        )));
    }
    Ok(())
}
