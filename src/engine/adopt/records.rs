//! Evaluates a translation with the values of Terraform's state, and writes the records for it.

use super::draft::Draft;
use super::{Adoption, Recorded, Remark};
use crate::context::Context;
use crate::error::Error;
use crate::project::Project;
use crate::schemas::Schemas;
use crate::state::tfstate::record_of;
use pravo_actors::Secrets;
use pravo_adopt::{Instances, Job, full_source, has_block, left_file};
use pravo_spec::{NodeDecl, Specification};
use pravo_state::{Address, Mode, OutputChanges, Record, Step};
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
    let (mut schemas, mut secrets) = (Schemas::new(&context.root), Secrets::default());
    let mut specification = context.load()?;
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
        crate::validate::check(context, &mut context.load()?)?;
    }
    Ok(specification)
}

/// Writes a record for each instance. Those that the translation does not declare go to `left.cue`.
pub(super) fn import(
    draft: &mut Draft,
    job: &Job<'_>,
    recorded: &Recorded,
    adoption: &mut Adoption,
) -> Result<(), Error> {
    let mut specification = evaluate(&draft.project, job.instances, true)?;
    let declared =
        HashSet::<&Address>::from_iter(specification.nodes().iter().map(|node| &node.address));
    let (mut records, mut left) = (HashMap::new(), Vec::new());
    for (name, record) in job.instances {
        let mut address = name.address();
        if name.mode == Mode::Managed && !declared.contains(&address) {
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
    let outputs = OutputChanges {
        set: recorded.outputs.0.clone(),
        ..OutputChanges::default()
    };
    let context = &Context::begin(&draft.project);
    let locker = context.writer(context.read_state()?)?;
    context.wait(locker.import_records(&Vec::from_iter(&records), &outputs))?;
    adoption.state = Some((recorded.path.clone(), recorded.resources()));
    Ok(())
}
