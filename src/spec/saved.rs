//! The evaluation cache. It stores what a specification declares, and digests of its nodes'
//! configurations, so that an unchanged specification is not evaluated again.
//!
//! An entry belongs to one root with its tags. It is valid while every file that the load accessed
//! is unchanged ([`Snapshot`]). Anything that it does not cover is evaluated. It holds no values,
//! only digests that can't be recomputed without the record.

mod cache;
mod protection;

pub use cache::Cache;
pub use protection::UnreadProtection;

use crate::cue::explain::load::LOADING;
use crate::cue::specification::{LoadOptions, Recorded, Specification, secrets};
use crate::terraform::Folder;
use crate::{
    Answer, Declarations, Ephemeral, Language, NodeDecl, OpenContainer, PlainEvaluation,
    ProviderDecl, SecondOpinion, Settings, SpecErrors, Specified,
};
use pravo_cue_load::{Disk, Seen, Snapshot};
use pravo_model::{Address, ProviderConfig, Spelling};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

/// A digest of an evaluation's inputs and its result. The same inputs always give the same result.
pub type InputDigest = [u8; 32];

/// The thing that an input digest is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Subject<'a> {
    /// The configuration of a node, by its index in [`CachedConfig::nodes`].
    Node(usize),
    /// An output, by its name.
    Output(&'a str),
}

/// The cached digests of a provider instance's configuration.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Configured {
    /// The digest of all its inputs.
    pub inputs: InputDigest,
    /// The configuration in the form that records keep.
    pub summary: ProviderConfig,
}

/// The cached input digests of a specification.
#[derive(Debug, Default, Serialize, Deserialize)]
struct InputDigests {
    nodes: Vec<Option<InputDigest>>,
    outputs: BTreeMap<String, InputDigest>,
    providers: BTreeMap<String, Configured>,
}

/// The content of a cache file.
type Saved = (Seen, InputDigests, Declarations);

fn changed_in_use() -> SpecErrors {
    let detail =
        "an environment variable or remote output changed during the run; run the command again";
    SpecErrors::under(LOADING, detail)
}

/// A specification that is evaluated only if the evaluation cache does not cover a request.
pub struct CachedConfig {
    options: LoadOptions,
    cache: Option<Cache>,
    seen: Option<Seen>,
    /// The files as they were when they were first read. Every later evaluation uses these.
    files: Option<Snapshot>,
    declared: Declarations,
    /// The evaluated root, once a request has needed it.
    language: Option<Box<dyn Language>>,
    digests: InputDigests,
    /// True if there are digests that are not saved yet.
    news: bool,
    /// True if the secrets from the environment have to be filled in once the specification is
    /// evaluated.
    has_secrets: bool,
    /// True if only a part was loaded, because the whole has errors.
    is_part: bool,
}

impl CachedConfig {
    /// Uses the cached evaluation of a root if it is still valid, and otherwise evaluates the root.
    /// Without a cache nothing is saved.
    ///
    /// # Errors
    /// See [`Specification::load`].
    pub fn load(options: LoadOptions, cache: Option<Cache>) -> Result<Self, SpecErrors> {
        let cache = cache.filter(|_| options.terraform.is_none() && options.test.is_none());
        let saved = cache
            .as_ref()
            .and_then(|cache| cache.read::<Saved>(&options));
        let mut this = Self::empty(options, cache);
        if let Some((seen, digests, declared)) = saved
            && let Some(files) = Snapshot::take(&this.options.files, &seen)
            && this.options.environment.gives(&declared.answers)
        {
            this.options
                .environment
                .note_outputs_read(&declared.answers);
            this.seen = Some(seen);
            this.files = Some(files);
            this.declared = declared;
            this.digests = digests;
        } else {
            this.reload()?;
        }
        if this.waits() || this.declared.module_providers.is_some() {
            // The nodes depend on the values of each plan, or on files that the cache does not
            // watch.
            this.cache = None;
        }
        Ok(this)
    }

    /// Wraps the part of a broken specification that could be loaded. It is never cached.
    pub fn of(options: LoadOptions, specification: Specification) -> Self {
        let mut this = Self::empty(options, None);
        this.replace(Box::new(specification));
        this.is_part = true;
        this
    }

    fn empty(options: LoadOptions, cache: Option<Cache>) -> Self {
        Self {
            options,
            cache,
            seen: None,
            files: None,
            declared: Declarations::default(),
            language: None,
            digests: InputDigests::default(),
            news: false,
            has_secrets: false,
            is_part: false,
        }
    }

    /// Evaluates the whole specification. An edit since the files were first read has no effect.
    fn evaluate(&mut self) -> Result<Box<dyn Language>, SpecErrors> {
        if self.options.terraform.is_some() {
            return crate::load(&self.options);
        }

        let disk = match &self.files {
            Some(files) => Disk::of(files),
            None => self.options.disk().watching(),
        };
        let mut specification = Specification::load_from(&disk, &self.options)?;
        if self.files.is_none() {
            self.seen = disk.seen();
            self.files = disk.snapshot();
        }

        if self.has_secrets {
            specification.open_secrets()?;
        }
        Ok(Box::new(specification))
    }

    /// Takes the evaluated root out, and evaluates it if that has not happened yet.
    fn take_language(&mut self) -> Result<Box<dyn Language>, SpecErrors> {
        if let Some(language) = self.language.take() {
            return Ok(language);
        }

        let language = self.evaluate()?;
        if language.declarations().answers != self.declared.answers {
            return Err(changed_in_use());
        }
        Ok(language)
    }

    /// Goes on with a root that may have other nodes, and so drops all input digests.
    fn replace(&mut self, language: Box<dyn Language>) {
        self.declared = language.declarations();
        if let Some(test) = &self.options.test {
            test.adjust(&mut self.declared);
        }
        self.language = Some(language);
        self.digests = InputDigests::default();
        self.digests.nodes.resize(self.nodes().len(), None);
    }

    /// Returns the root if it is a Terraform folder.
    pub fn folder(&mut self) -> Option<&mut Folder> {
        self.language.as_mut()?.as_terraform()
    }

    /// Returns the settings.
    pub fn settings(&self) -> &Settings {
        &self.declared.settings
    }

    /// Returns the provider instances.
    pub fn providers(&self) -> &[ProviderDecl] {
        &self.declared.providers
    }

    /// Returns the resources and data sources.
    pub fn nodes(&self) -> &[Arc<NodeDecl>] {
        &self.declared.nodes
    }

    /// Returns the open containers, in which nodes may still appear.
    pub fn open_containers(&self) -> &[OpenContainer] {
        &self.declared.open
    }

    /// Returns true if the values of nodes may still decide which nodes exist.
    pub fn waits(&self) -> bool {
        self.open_containers().iter().any(OpenContainer::waits)
    }

    /// Returns the SHA-256 of each file that the fingerprint covers, by its path in the module.
    pub fn files(&self) -> &BTreeMap<String, String> {
        &self.declared.fingerprint.files
    }

    /// Returns the names of the environment variables that `#Env` read.
    pub fn variables(&self) -> Vec<String> {
        let sensitive = self
            .declared
            .ephemerals
            .iter()
            .filter_map(|decl| match &decl.what {
                Ephemeral::Sensitive(name) => Some(name),
                _ => None,
            });
        self.declared
            .answers
            .variables
            .keys()
            .chain(sensitive)
            .cloned()
            .collect()
    }
}

impl CachedConfig {
    /// Returns the run of a test that it is loaded for.
    pub fn test(&self) -> Option<&crate::suite::Setup> {
        self.options.test.as_ref()
    }
}

impl Specified for CachedConfig {
    fn spelling(&self) -> Spelling {
        Spelling {
            command_hints: self.options.command_hints.clone(),
            ..self.declared.spelling()
        }
    }

    fn declarations(&self) -> &Declarations {
        &self.declared
    }

    fn language(&mut self) -> Result<&mut dyn Language, SpecErrors> {
        let language = self.take_language()?;
        Ok(self.language.insert(language).as_mut())
    }

    fn evaluated(&mut self) -> Option<&mut dyn Language> {
        Some(self.language.as_mut()?.as_mut())
    }

    fn resolve_containers(&mut self, recorded: &mut Recorded<'_>) -> Result<(), SpecErrors> {
        if self.waits() {
            let resolved = crate::resolve_containers(self.take_language()?, recorded)?;
            self.replace(resolved);
        }
        Ok(())
    }

    fn discover_again(&mut self) -> Result<(), SpecErrors> {
        let discovered = self.take_language()?.declare_again()?;
        self.replace(discovered);
        Ok(())
    }

    fn reload(&mut self) -> Result<(), SpecErrors> {
        if let Some(folder) = self.folder() {
            folder.forget_values();
            return self.discover_again();
        }

        self.language = None;
        let evaluated = self.evaluate()?;
        self.replace(evaluated);
        Ok(())
    }

    fn plain_evaluation(
        &mut self,
        answers: Vec<Answer>,
        focus: Option<&[Address]>,
    ) -> Result<Option<Box<dyn SecondOpinion>>, SpecErrors> {
        // The objects of a test are destroyed anyway, and a plain evaluation knows no `$tests`.
        if self.options.test.is_some() {
            return Ok(None);
        }
        if let Some(folder) = self.folder() {
            return folder.second_opinion(&answers).map(Some);
        }
        let Some(files) = &self.files else {
            return Ok(None);
        };
        Ok(Some(Box::new(PlainEvaluation::load(
            &Disk::of(files),
            &self.options,
            answers,
            focus,
        )?)))
    }

    fn has_planned_outputs(&self) -> bool {
        self.options.environment.with_planned_outputs().is_some()
    }

    fn awaits_other_root(&mut self, address: &Address) -> Result<bool, SpecErrors> {
        let Some(outside) = self.options.environment.with_planned_outputs() else {
            return Ok(false);
        };
        let reads = self.language()?.remote_reads_of(address);
        Ok(reads.iter().any(|read| outside.awaits_changes(read)))
    }

    fn unread_protection(&self) -> Option<UnreadProtection> {
        protection::find(self).filter(|_| !self.declared.conventions.is_cleanup())
    }

    fn open_secrets(&mut self) -> Result<Vec<String>, SpecErrors> {
        self.has_secrets = true;
        if let Some(language) = &mut self.language {
            return language.open_secrets();
        }

        let secrets = secrets(&self.options.environment, &self.declared.ephemerals)?;
        Ok(secrets.into_iter().map(|(_, value)| value).collect())
    }

    fn cached_digest(&self, subject: Subject<'_>) -> Option<InputDigest> {
        match subject {
            Subject::Node(index) => *self.digests.nodes.get(index)?,
            Subject::Output(name) => self.digests.outputs.get(name).copied(),
        }
    }

    fn cache_digest(&mut self, subject: Subject<'_>, digest: InputDigest) {
        let old = match subject {
            Subject::Node(index) => match self.digests.nodes.get_mut(index) {
                Some(kept) => kept.replace(digest),
                None => return,
            },
            Subject::Output(name) => self.digests.outputs.insert(name.to_owned(), digest),
        };
        self.news |= old != Some(digest);
    }

    fn configured(&self, key: &str) -> Option<Configured> {
        self.digests.providers.get(key).cloned()
    }

    fn configure(&mut self, key: &str, configured: Configured) {
        let old = self
            .digests
            .providers
            .insert(key.to_owned(), configured.clone());
        self.news |= old != Some(configured);
    }

    fn save(&mut self) -> std::io::Result<()> {
        let (Some(cache), Some(seen), true) = (&self.cache, &self.seen, self.news) else {
            return Ok(());
        };
        let mut remote = self.declared.answers.remote.iter();
        if self.settings().state.has_keys() || remote.any(|(location, _)| location.has_keys()) {
            // Keys are never saved, so each command has to evaluate them.
            return Ok(());
        }
        if self.has_planned_outputs() {
            // They are only shown, so they must not shape a later plan.
            return Ok(());
        }
        cache.write(&self.options, &(seen, &self.digests, &self.declared))?;
        self.news = false;
        Ok(())
    }
}

#[cfg(test)]
mod tests;
