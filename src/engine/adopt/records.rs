//! Evaluates a translation with the values of Terraform's state, and writes the records for it.

use super::SECRET_ADVICE;
use super::draft::DraftDirectory;
use super::{Adoption, Recorded, Remark};
use crate::context::Context;
use crate::error::Error;
use crate::project::Project;
use crate::schemas::Schemas;
use crate::state::exchange::record_of;
use pravo_actors::Secrets;
use pravo_adopt::{Instances, Job, full_source, has_block, has_import, is_forgotten, left_file};
use pravo_model::terraform::InstanceName;
use pravo_model::{Address, AttributePath, Mode, OutputEdits, Record, Step};
use pravo_plan::decide::value_at;
use pravo_spec::generate::Category;
use pravo_spec::{NodeDecl, Specification};
use std::collections::{HashMap, HashSet};
use std::sync::Arc;

/// Returns the specification with the recorded values in it, so that its loops are decided. Unless
/// a plan follows, it checks the attributes too.
pub(super) fn evaluate(
    project: &Project,
    instances: &Instances,
    plan_follows: bool,
) -> Result<Specification, Error> {
    let context = &Context::begin(project);
    let records = HashMap::<Address, &Record>::from_iter(
        instances.iter().map(|(name, it)| (name.address(), it)),
    );
    let (mut schemas, mut secrets) = (Schemas::new(context), Secrets::default());
    // The instances in a module may depend on a remote state.
    let mut specification = if plan_follows {
        Specification::load(&context.load_options())?
    } else {
        context.load()?
    };
    loop {
        let nodes = HashMap::<Address, Arc<NodeDecl>>::from_iter(
            specification
                .nodes()
                .iter()
                .map(|it| (it.address.clone(), it.clone())),
        );
        let filled = specification.fill_all(&mut |address| {
            let (record, node) = (records.get(address)?, nodes.get(address)?);
            let schema = schemas.of(
                &node.resource_type.source,
                node.mode,
                &node.resource_type.type_name,
            )?;
            let data = record.attributes.data(&schema.block.implied_type()).ok()?;
            secrets.take(&schema.block, &data);
            secrets.take_recorded(record, &data);
            Some((schema.clone(), data))
        });
        specification = filled.map_err(|errors| secrets.mask_errors(errors))?;
        if specification.nodes().len() <= nodes.len() {
            break;
        }
    }
    if !plan_follows {
        crate::schemas::check(context, &mut context.load()?)?;
    }
    Ok(specification)
}

/// Writes a record for each instance. Those that the translation does not declare go to `left.cue`.
pub(super) fn import(
    draft: &mut DraftDirectory,
    job: &Job<'_>,
    recorded: &Recorded,
    adoption: &mut Adoption,
) -> Result<(), Error> {
    let mut specification = evaluate(&draft.project, job.instances, true)?;
    refuse_pending_imports(job, &specification)?;
    let instances = job.instances.iter();
    let lost = instances.filter_map(|(name, it)| lost_marks(job, &mut specification, name, it));
    if let lost @ [_, ..] = &Vec::from_iter(lost)[..] {
        return Err(Error::failed(format!(
            "pravo's plans would show values that are sensitive in Terraform: {}; {SECRET_ADVICE}",
            pravo_plan::some_of(lost)
        )));
    }

    let declared =
        HashSet::<&Address>::from_iter(specification.nodes().iter().map(|node| &node.address));
    let (mut records, mut left) = (HashMap::new(), Vec::new());
    let mut forgotten = 0;
    for (name, record) in job.instances {
        let mut address = name.address();
        if name.mode == Mode::Managed && !declared.contains(&address) {
            if is_forgotten(job.folder, name) {
                adoption.remarks.push(recorded.remark(
                    "removed",
                    format!("{name} is not adopted, as its removed block says. The object stays."),
                ));
                forgotten += 1;
                continue;
            }
            if has_block(job.folder, name) && !recorded.expects_change(name) {
                return Err(Error::failed(format!(
                    "the state has {name}, and the translation of its block does not. If Terraform \
                     would destroy it too, give its plan with -plan"
                )));
            }
            let mut providers = specification.providers().iter();
            let provider = providers.find(|it| {
                it.source == full_source(&record.origin.provider) && !it.key.contains('.')
            });
            left.push((
                name.to_string(),
                record,
                provider.map(|it| it.key.clone()).unwrap_or_default(),
            ));
            address = Address::from_steps(&["left".to_owned(), name.to_string()].map(Step::Field));
            let text = format!(
                "{name} is in the state, but not in the configuration. It is kept; remove it here to destroy it."
            );
            adoption.remarks.push(Remark {
                file: "left.cue".to_owned(),
                line: 0,
                code: "left",
                text,
            });
        }
        records.insert(address, record);
    }
    if !left.is_empty() {
        let file = left_file(job, &left);
        draft.write(&file.path, &file.text, file.is_secret)?;
        specification = evaluate(&draft.project, job.instances, true)?;
    }
    let nodes = specification.nodes().iter();
    let records = Vec::from_iter(nodes.filter_map(|node| {
        Some(record_of(
            node,
            records.get(&node.address)?,
            specification.dependencies(&node.address).to_vec(),
        ))
    }));
    let outputs = OutputEdits {
        set: recorded.outputs.0.clone(),
        ..OutputEdits::default()
    };
    let context = &Context::begin(&draft.project);
    let locker = context.storage.writer(context.read_state()?)?;
    context.wait(locker.import_records(&Vec::from_iter(&records), &outputs))?;
    adoption.state = Some((recorded.path.clone(), recorded.resources() - forgotten));
    Ok(())
}

/// Fails if Terraform would import an object that the translation would create.
fn refuse_pending_imports(job: &Job<'_>, specification: &Specification) -> Result<(), Error> {
    let resources = specification
        .nodes()
        .iter()
        .filter(|node| node.mode == Mode::Managed);
    let mut names = resources.filter_map(|node| {
        InstanceName::parse(&node.address, node.mode, &node.resource_type.type_name)
    });
    match names.find(|name| !job.instances.contains_key(name) && has_import(job.folder, name)) {
        Some(name) => Err(Error::failed(format!(
            "{name} has an import block and is not in the state yet; apply once with Terraform"
        ))),
        None => Ok(()),
    }
}

/// Names the attributes that Terraform's state marks as sensitive, and the translation does not.
fn lost_marks(
    job: &Job<'_>,
    specification: &mut Specification,
    name: &InstanceName,
    record: &Record,
) -> Option<String> {
    let address = name.address();
    if record.extras.sensitive.is_empty() || specification.node(&address).is_none() {
        return None;
    }
    let category = match name.mode {
        Mode::Managed => Category::Resource,
        Mode::Data => Category::Data,
    };
    let block = (job.schemas)(&record.origin.provider, category, &name.kind)?;
    let object = record.attributes.data(&block.implied_type()).ok()?;
    let mut ours = pravo_model::sensitive(&block, &object);
    let inputs = specification.sensitive_inputs(&address).paths.into_iter();
    ours.extend(inputs.map(|it| it.with_keys_of(&block.implied_type())));

    // Terraform may mark a whole set or map where pravo marks the secret in it.
    let overlap =
        |a: &AttributePath, b: &AttributePath| a.0.starts_with(&b.0) || b.0.starts_with(&a.0);
    let is_lost = |path: &AttributePath| {
        let is_set = value_at(&object, path).is_some_and(|value| !value.is_null());
        is_set && !ours.iter().any(|own| overlap(own, path))
    };
    let theirs = record
        .extras
        .sensitive
        .iter()
        .filter_map(|it| AttributePath::parse(it));
    let lost = Vec::from_iter(theirs.filter(is_lost).map(|path| path.to_string()));
    (!lost.is_empty()).then(|| format!("{} of {name}", lost.join(", ")))
}
