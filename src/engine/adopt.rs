//! Adopts a folder of Terraform: translates it, takes over its state, and checks both by a plan.
//!
//! All of it happens in a `draft` directory. The folder gets its new files only at the end.

mod check;
mod draft;
mod modules;
mod records;

pub use pravo_adopt::Remark;

use crate::cancel::CancelToken;
use crate::context::Context;
use crate::error::Error;
use crate::init::InitOptions;
use crate::project::Project;
use crate::tfstate::Tfstate;
use draft::DraftDirectory;
use pravo_adopt::{Folder, Inputs, Instances, Job, ReadError, follow_moves, translate};
use pravo_model::terraform::InstanceName;
use pravo_model::{Block, Diagnostic, Mode, Outputs};
use pravo_spec::generate::{Category, generated_directory, generated_sources};
use std::cell::RefCell;
use std::collections::{BTreeSet, HashMap, HashSet};
use std::path::{Path, PathBuf};
use std::rc::Rc;

/// Says how a sensitive value stays hidden in the adopted root.
const SECRET_ADVICE: &str = "give each sensitive variable only as TF_VAR_NAME, use such a variable \
                             in place of sensitive(), and adopt again";

/// The options of [`Project::adopt`]. Paths are relative to the folder.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct AdoptOptions {
    /// The state file, if it is not where Terraform keeps a local one.
    pub state: Option<PathBuf>,
    /// The output of `terraform show -json` for a plan. Its changes are expected.
    pub plan: Option<PathBuf>,
    /// Further files with values of variables.
    pub var_files: Vec<PathBuf>,
    /// The workspace, if it is not the selected one.
    pub workspace: Option<String>,
    /// If set, the translation is only evaluated, and written to this new directory.
    pub out: Option<PathBuf>,
    /// If true, it is only evaluated.
    pub dry_run: bool,
    /// Cancels the plan.
    pub cancel: CancelToken,
}

/// The result of [`Project::adopt`].
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Adoption {
    /// The files of the specification.
    pub files: Vec<String>,
    /// The state file, and the number of its resources; `None` if no state was taken over.
    pub state: Option<(PathBuf, usize)>,
    /// The number of changes that the next plan shows, as Terraform's would.
    pub changes: usize,
    /// The remarks.
    pub remarks: Vec<Remark>,
}

/// Terraform's state, and its plan.
#[derive(Default)]
struct Recorded {
    path: PathBuf,
    instances: Instances,
    outputs: Outputs,
    /// The addresses that Terraform's own plan changes, if that was given.
    expected: Option<HashSet<String>>,
}

impl Project {
    /// Adopts the folder that is the project's root. It changes no object and no file of Terraform.
    ///
    /// # Errors
    /// Fails if the HCL is wrong, or if the translation does not evaluate or would change something
    /// that Terraform would not. The translation is then left in `adopt.rejected`.
    pub fn adopt(&self, options: &AdoptOptions) -> Result<Adoption, Error> {
        let project = self.for_writing_inputs().with_options(|own| {
            own.workspace = options.workspace.clone().or(own.workspace.take());
        });
        let context = &Context::begin(&project);
        let workspace = &crate::kind::folder::workspace::of(context)?;

        let only_looks = options.dry_run || options.out.is_some();
        let wrong = |ReadError(error)| Error::Specification(vec![error]);
        let mut folder = Folder::read(&context.root).map_err(wrong)?;
        modules::read(context, &mut folder)?;
        let inputs = Inputs::read(
            &folder,
            &|name| context.platform.variable(name),
            &options.var_files,
            &|path| context.git().ignores(path),
        )
        .map_err(wrong)?;

        if !only_looks {
            check_complete(&folder, &inputs)?;
            warn_of_dropped_guards(context);
            refuse_outdated_file(context, options)?;
        }

        // A translation that is only looked at needs no state, unless the user has named one.
        let mut recorded = match state_path(&context.root, &folder, options, workspace) {
            Err(_) if only_looks && options.state.is_none() => Recorded::default(),
            path => Recorded::read(context, &folder, path?)?,
        };
        recorded.expected = options
            .plan
            .as_deref()
            .map(|path| check::changes_in(context, path))
            .transpose()?;

        let mut draft = DraftDirectory::new(self, folder.package(), only_looks)?;
        let has_schemas = install(context, &mut draft, &folder, &recorded, only_looks)?;
        let schemas = schema_reader(generated_directory(draft.project.root()));
        let (folder, inputs, instances) = (&folder, &inputs, &recorded.instances);
        let mut job = Job {
            folder,
            inputs,
            instances,
            schemas: &schemas,
            workspace,
            modules: &modules::load(&draft.project, folder, has_schemas)?,
            is_cautious: false,
        };

        let mut adoption = Adoption::default();
        let result = loop {
            let translation = translate(&job);
            draft.replace(&translation)?;
            adoption.remarks = translation.remarks;
            let result = if only_looks {
                look(&draft.project, &job, has_schemas)
            } else {
                refuse_lost_guards(&adoption.remarks)
                    .and_then(|()| records::import(&mut draft, &job, &recorded, &mut adoption))
                    .and_then(|()| check::check(&draft.project, &recorded, options, &mut adoption))
                    .and_then(|()| refuse_unproven_secrets(&adoption))
            };
            match result {
                // The first translation is the more readable one. If it does not evaluate, one more
                // is tried.
                Err(Error::Specification(_)) if !job.is_cautious => job.is_cautious = true,
                result => break result,
            }
        };

        if let Some(lack) = lacks(&job, has_schemas)
            && only_looks
        {
            context.warn(&format!(
                "the translation is not fully checked, because {lack}"
            ));
        }

        adoption.files = draft.files();
        match (result, &options.out) {
            (Ok(()), None) if only_looks => {}
            (Ok(()), None) => draft.finish()?,
            (Ok(()), Some(out)) => draft.keep_as(out)?,
            (Err(error), _) => {
                return Err(reject(context, draft, options, &adoption.remarks, &error));
            }
        }
        Ok(adoption)
    }
}

/// The guards of a folder that a root in CUE lacks: the code of the remark, what the root would not
/// do, and what to do about it.
const GUARDS: [(&str, &str, &str); 3] = [
    (
        Remark::LOST_CONDITION,
        "check the conditions",
        "remove them from the folder, adopt it, and write them in CUE",
    ),
    (
        Remark::LOST_CLEANUP,
        "run the destroy provisioners",
        "remove them from the folder if its objects can go without them, or keep it as it is",
    ),
    (
        Remark::LOST_ENCRYPTION,
        "enforce the encryption",
        "remove \"enforced\", adopt the folder, and seal the new state at once with \"pravo \
         protect init --encrypt\"",
    ),
];

/// Fails if the translation would do what the folder prevents.
fn refuse_lost_guards(remarks: &[Remark]) -> Result<(), Error> {
    for (code, duty, advice) in GUARDS {
        let lost = remarks.iter().filter(|it| it.code == code);
        let places = Vec::from_iter(lost.map(|it| format!("{}:{}", it.file, it.line)));
        if !places.is_empty() {
            return Err(Error::failed(format!(
                "the adopted root would not {duty} at {}; {advice}",
                pravo_plan::some_of(&places)
            )));
        }
    }
    Ok(())
}

/// Fails if a secret is a plain value in the translation, and the next plan has changes. Only the
/// state tells which attributes have such a value, and it does not know those changes.
fn refuse_unproven_secrets(adoption: &Adoption) -> Result<(), Error> {
    let mut remarks = adoption.remarks.iter();
    if adoption.changes > 0 && remarks.any(|it| it.code == Remark::PLAIN_SECRET) {
        return Err(Error::failed(format!(
            "the next plan has changes, which may show a value that is sensitive in Terraform; \
             apply them with Terraform first, or {SECRET_ADVICE}"
        )));
    }
    Ok(())
}

/// Names the guards of pravo's state in this folder. The adopted root starts without them.
fn warn_of_dropped_guards(context: &Context) {
    if !context.is_folder() || generated_sources(&context.schema_directory()).is_empty() {
        return;
    }
    let Ok(state) = context.read_state() else {
        return;
    };

    let location = state.location();
    if state.is_sealed() {
        context.warn(&format!(
            "{location} is sealed, and the adopted root gets a new state in the clear; put the \
             readers file back afterwards, and run {}",
            context.command("protect init --encrypt")
        ));
    }
    let policies = context.wait(state.policies()).unwrap_or_default();
    let in_force = policies.values().filter(|it| !it.removed);
    let names = Vec::from_iter(in_force.map(|it| it.addr.as_str()));
    if !names.is_empty() {
        context.warn(&format!(
            "the adopted root has none of the policies of {location}; copy {} from _pravo.cue \
             into it, and apply",
            pravo_plan::some_of(&names)
        ));
    }
}

/// Fails if pravo has applied in this folder, so that the state file lacks those changes. An export
/// has them.
fn refuse_outdated_file(context: &Context, options: &AdoptOptions) -> Result<(), Error> {
    // A folder in which pravo has never been initialised needs no access to its backend.
    if !context.is_folder() || generated_sources(&context.schema_directory()).is_empty() {
        return Ok(());
    }
    let Ok(state) = context.read_state() else {
        return Ok(());
    };

    match crate::kind::folder::link::take_over::sync_of(&state) {
        Some(sync)
            if sync.has_unexported_changes() || sync.has_changes() && options.state.is_none() =>
        {
            Err(Error::failed(format!(
                "pravo has applied in this folder; run {}, and adopt with -state FILE",
                context.command("state export-tfstate FILE")
            )))
        }
        _ => Ok(()),
    }
}

/// Checks that all variables have values and all modules are installed.
fn check_complete(folder: &Folder, inputs: &Inputs) -> Result<(), Error> {
    if let missing @ [_, ..] = &inputs.missing(folder)[..] {
        let names = pravo_plan::some_of(missing);
        return Err(Error::failed(format!(
            "no value is given for {names}; use -var-file, or set TF_VAR_NAME"
        )));
    }
    if let Some(name) = folder.missing_module() {
        return Err(Error::failed(format!(
            "the module {name} is not installed; run \"terraform init\""
        )));
    }
    Ok(())
}

/// Returns the reason why a translation can't be evaluated to the end, if there is one.
fn lacks(job: &Job<'_>, has_schemas: bool) -> Option<String> {
    let variables = job.inputs.missing(job.folder);
    Some(if !has_schemas {
        "a provider is not installed".to_owned()
    } else if let Some(name) = job.folder.missing_module() {
        format!("the module {name} is not installed")
    } else if !variables.is_empty() {
        format!("no value is given for {}", pravo_plan::some_of(&variables))
    } else if job.instances.is_empty() && job.folder.reads_remote_state() {
        "the outputs of its remote states are not known".to_owned()
    } else {
        return None;
    })
}

/// Checks a translation without a plan, as far as its inputs allow.
fn look(draft: &Project, job: &Job<'_>, has_schemas: bool) -> Result<(), Error> {
    match lacks(job, has_schemas) {
        None => records::evaluate(draft, job.instances, false).map(drop),
        Some(_) if has_schemas => Ok(pravo_spec::vet(&Context::begin(draft).load_options())?),
        Some(_) => Ok(()),
    }
}

/// Keeps a translation that has failed for the user to look at, and returns the error for that.
fn reject(
    context: &Context,
    draft: DraftDirectory,
    options: &AdoptOptions,
    remarks: &[Remark],
    error: &Error,
) -> Error {
    remarks
        .iter()
        .for_each(|remark| context.warn(&remark.to_string()));
    let location = options
        .out
        .as_deref()
        .or((!options.dry_run).then_some(Path::new(draft::REJECTED)));
    let summary = match location.map(|location| (location.display(), draft.keep_as(location))) {
        Some((location, Ok(()))) => {
            format!("nothing was adopted; the translation is in {location}")
        }
        Some((_, Err(error))) => {
            format!("nothing was adopted, and the translation is lost: {error}")
        }
        None => "the translation does not evaluate".to_owned(),
    };
    Error::Failed([error.diagnostics(), &[Diagnostic::error(summary)]].concat())
}

fn state_path(
    root: &Path,
    folder: &Folder,
    options: &AdoptOptions,
    workspace: &str,
) -> Result<PathBuf, Error> {
    const PULL: &str = "run \"terraform state pull > state.json\" and give -state state.json";
    let path = match (&options.state, folder.backend(), workspace) {
        (Some(path), ..) => return Ok(path.clone()),
        (_, Some(kind), _) => {
            return Err(Error::failed(format!(
                "the state is in the backend {kind:?}; {PULL}"
            )));
        }
        (_, _, "default") => PathBuf::from("terraform.tfstate"),
        (_, _, name) => Path::new("terraform.tfstate.d")
            .join(name)
            .join("terraform.tfstate"),
    };
    if !root.join(&path).exists() {
        let advice = "give the state with -state FILE, or only translate with -out DIR";
        return Err(Error::failed(format!(
            "there is no {}; {advice}",
            path.display()
        )));
    }
    Ok(path)
}

impl Recorded {
    fn read(context: &Context, folder: &Folder, path: PathBuf) -> Result<Self, Error> {
        let wrong = |problem: String| format!("{} {problem}", path.display());
        let mut file = Tfstate::parse(&context.read_text(&path)?).map_err(wrong)?;
        let (outputs, mut instances) = (std::mem::take(&mut file.outputs), Instances::new());
        for (old, record) in file.into_records().map_err(wrong)? {
            let name = follow_moves(folder, old);
            if instances.insert(name.clone(), record).is_some() {
                return Err(wrong(format!(
                    "has two objects that move to {name}; apply once with Terraform"
                ))
                .into());
            }
        }
        Ok(Self {
            path,
            instances,
            outputs,
            expected: None,
        })
    }

    /// Returns a remark on the state file.
    fn remark(&self, code: &'static str, text: String) -> Remark {
        Remark {
            file: self.path.display().to_string(),
            line: 0,
            code,
            text,
        }
    }

    fn expects_change(&self, name: &InstanceName) -> bool {
        self.expected
            .as_ref()
            .is_some_and(|all| all.contains(&name.to_string()))
    }

    fn resources(&self) -> usize {
        self.instances
            .keys()
            .filter(|name| name.mode == Mode::Managed)
            .count()
    }
}

/// Installs the providers, whose schemas say how values are written. A translation that is only
/// looked at goes on without those that can't be installed. Returns true if all are installed.
fn install(
    context: &Context,
    draft: &mut DraftDirectory,
    folder: &Folder,
    recorded: &Recorded,
    only_looks: bool,
) -> Result<bool, Error> {
    let resources = recorded
        .instances
        .values()
        .filter(|record| record.mode == Mode::Managed);
    let mut sources = folder.sources();
    sources.extend(resources.map(|record| pravo_adopt::full_source(&record.origin.provider)));
    let groups = if only_looks {
        sources.into_iter().map(|it| BTreeSet::from([it])).collect()
    } else {
        vec![sources]
    };

    let mut has_all = true;
    for sources in groups {
        draft.write("providers.cue", &folder.providers_file(&sources), false)?;
        match draft.project.init_with_report(&InitOptions::default()) {
            Err(error) if only_looks => {
                context.warn_of_errors("a provider has no schema", error.diagnostics());
                has_all = false;
            }
            result => drop(result?),
        }
    }
    Ok(has_all)
}

/// Returns a function that reads each schema once.
fn schema_reader(directory: PathBuf) -> impl Fn(&str, Category, &str) -> Option<Rc<Block>> {
    let files = RefCell::new(HashMap::new());
    let blocks = RefCell::new(std::collections::BTreeMap::new());
    move |source, category, kind| {
        let source = pravo_adopt::full_source(source);
        let find = || {
            let mut files = files.borrow_mut();
            let types = files
                .entry(source.clone())
                .or_insert_with(|| crate::schemas::read(&directory, &source));
            Some(Rc::new(types.as_ref()?.find(category, kind).ok()??.block))
        };
        blocks
            .borrow_mut()
            .entry((source.clone(), category, kind.to_owned()))
            .or_insert_with(find)
            .clone()
    }
}
