//! Generates the resource blocks that the `import` blocks of a folder lack.
//!
//! Each target gets an empty block in memory, and a plan that writes nothing imports them all.

use super::declaration::UnsetValues;
use crate::context::Context;
use crate::error::Error;
use crate::kind::Variables;
use crate::plan::PlanOptions;
use crate::project::Project;
use crate::run::{Run, StartMode, open_state};
use pravo_actors::{ConfigGenerator, Options, RunPurpose, Session};
use pravo_model::{Address, Block, Data, Step};
use pravo_plan::saved::Selection;
use pravo_spec::CachedConfig;
use pravo_terraform::ImportTarget;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

const HEADER: &str = "# Generated from the imported objects. Review it before you apply.\n";

impl Project {
    /// Writes a new file with a resource block for each `import` block that has none, and returns
    /// their number. Without any, it writes nothing. A relative path starts from the root.
    ///
    /// # Errors
    /// Fails if the file exists, or if an object can't be imported.
    pub fn generate_config(&self, file: &Path, options: &PlanOptions) -> Result<usize, Error> {
        let context = &Context::begin(self);
        super::check_new_file(context, file)?;

        let mut root = load_with_placeholders(context)?;
        let targets = root
            .folder()
            .map(|it| it.evaluation().configuration().import_targets());
        let targets = targets.unwrap_or_default();
        if targets.is_empty() {
            return Ok(0);
        }

        let imported = import(
            context,
            root,
            targets.iter().map(address).collect(),
            options,
        )?;
        let mut text = HEADER.to_owned();
        for target in &targets {
            let address = address(target);
            let (schema, config) = &imported[&address];
            let (config, unset) = UnsetValues::split_off(schema, config);
            unset.warn(context, &format!("{}.{}", target.kind, target.name), file);
            text += &format!("\n{}{}", unset.comments("#"), target.block(schema, &config));
        }

        super::declaration::create(context, file, &text)?;
        Ok(targets.len())
    }
}

fn load_with_placeholders(context: &Context) -> Result<CachedConfig, Error> {
    let folder = context.folder().ok_or_else(|| {
        Error::failed(
            "-generate-config-out is for a Terraform folder; for CUE, use \"import -generate\"",
        )
    })?;
    folder.find_dialect()?;

    let mut options = context.kind.load_options(context, Variables::Required)?;
    if let Some(terraform) = &mut options.terraform {
        terraform.inputs.declares_import_targets = true;
    }
    let root = CachedConfig::load(options, None)?;
    folder.check_place(root.settings())?;
    Ok(root)
}

fn address(target: &ImportTarget) -> Address {
    Address::from_steps(&[&target.kind, &target.name].map(|it| Step::Field(it.clone())))
}

/// Returns the schema and the configuration of each target.
fn import(
    context: &Context,
    root: CachedConfig,
    targets: BTreeSet<Address>,
    given: &PlanOptions,
) -> Result<BTreeMap<Address, (Arc<Block>, Data)>, Error> {
    let (results, received) = crossbeam_channel::unbounded();
    let options = Options {
        selection: Selection::Only(targets.iter().cloned().collect()),
        purpose: RunPurpose::Show,
        read_only: true,
        lock_timeout: given.lock_timeout,
        generator: Some(ConfigGenerator {
            targets: targets.clone(),
            results,
        }),
        ..Options::default()
    };

    // The plan that follows has the same warnings.
    let mut quiet = context.clone();
    quiet.storage.invocation.silence();
    let opened = open_state(&quiet, &root, &options)?;
    let run = Run::with(
        &quiet,
        root,
        opened,
        options,
        StartMode::Unfinished,
        &given.cancel,
    )?;
    let planned = run.call(Session::plan);

    let found = received
        .try_iter()
        .map(|(address, schema, config)| (address, (schema, config)));
    let found = BTreeMap::from_iter(found);
    if let Some(missing) = targets.iter().find(|it| !found.contains_key(*it)) {
        planned?;
        return Err(Error::failed(format!(
            "{} is in the state already, so nothing is imported; write its block, or remove the import",
            run.spelling.of(missing)
        )));
    }
    Ok(found)
}
