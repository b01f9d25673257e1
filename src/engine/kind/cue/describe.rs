//! Describes the text of a root in CUE, for Terraform's JSON of a plan.

use crate::context::Context;
use crate::error::Error;
use crate::kind::require_same_text;
use crate::schemas::{Schemas, fill};
use pravo_model::Address;
use pravo_model::diagnostic::few;
use pravo_plan::Plan;
use pravo_render::terraform_json::{DeclaredProvider, Root, Surroundings, Written};
use pravo_spec::generate::Category;
use pravo_spec::{Language, NodeDecl, ProviderDecl, Specification};
use pravo_store::State;
use std::collections::HashMap;

/// Adds what Terraform's JSON of a plan says about the text of a root in CUE.
pub(super) fn describe(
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
