//! The interface between a run and its specification.
//!
//! It holds only what loads, evaluates again or caches. Facts are in [`Declarations`], and
//! questions in [`Language`]. [`CachedConfig`](crate::CachedConfig) implements it, and so do the
//! fakes of tests.

use crate::saved::{Configured, InputDigest, Subject, UnreadProtection};
use crate::{Answer, Declarations, Language, Recorded, SecondOpinion, SpecErrors};
use pravo_model::{Address, Spelling};
use std::io;

/// A loaded specification, which may not have been evaluated yet.
pub trait Specified: Send + 'static {
    /// Returns all that the root declares.
    fn declarations(&self) -> &Declarations;

    /// Returns the spelling of the root's addresses, and of the commands that messages suggest.
    fn spelling(&self) -> Spelling {
        self.declarations().spelling()
    }

    /// Returns the evaluated root, and evaluates it if that has not happened yet. A plan without
    /// changes must not call this.
    ///
    /// # Errors
    /// Fails if the root is wrong, or if variables or remote outputs have changed since the cache
    /// was checked.
    fn language(&mut self) -> Result<&mut dyn Language, SpecErrors>;

    /// Returns the root if it has been evaluated. A root with any part in Terraform's language
    /// always has been.
    fn evaluated(&mut self) -> Option<&mut dyn Language>;

    /// Decides the open containers without a plan. `recorded` returns the schema and the values of
    /// a node that has any.
    ///
    /// # Errors
    /// Fails if the root is wrong with these values.
    fn resolve_containers(&mut self, _recorded: &mut Recorded<'_>) -> Result<(), SpecErrors> {
        Ok(())
    }

    /// Finds the nodes again, with all values that were filled in.
    ///
    /// # Errors
    /// Fails if the root is wrong with these values.
    fn discover_again(&mut self) -> Result<(), SpecErrors> {
        Ok(())
    }

    /// Drops all values that were filled in, and the nodes that they decided.
    ///
    /// # Errors
    /// Fails if the root can't be evaluated again.
    fn reload(&mut self) -> Result<(), SpecErrors> {
        Ok(())
    }

    /// Evaluates the same files independently, for a second opinion. Returns `None` if the root was
    /// not loaded as a whole.
    ///
    /// # Errors
    /// Fails if the files do not load.
    fn plain_evaluation(
        &mut self,
        _answers: Vec<Answer>,
        _focus: Option<&[Address]>,
    ) -> Result<Option<Box<dyn SecondOpinion>>, SpecErrors> {
        Ok(None)
    }

    /// Returns true if the root has been given outputs that another root only plans.
    fn has_planned_outputs(&self) -> bool {
        false
    }

    /// Returns true if a node reads an output behind which another root has changes to apply.
    ///
    /// # Errors
    /// See [`Specified::language`].
    fn awaits_other_root(&mut self, _address: &Address) -> Result<bool, SpecErrors> {
        Ok(false)
    }

    /// Returns the first protection in the text if not all nodes are known, because the root has
    /// errors or open containers.
    fn unread_protection(&self) -> Option<UnreadProtection> {
        None
    }

    /// Like [`Language::open_secrets`], but it evaluates nothing.
    ///
    /// # Errors
    /// Fails if a variable is not set.
    fn open_secrets(&mut self) -> Result<Vec<String>, SpecErrors> {
        Ok(Vec::new())
    }

    /// Returns the cached input digest of a subject, if there is one.
    fn cached_digest(&self, subject: Subject<'_>) -> Option<InputDigest>;

    /// Caches an input digest for later runs.
    fn cache_digest(&mut self, subject: Subject<'_>, digest: InputDigest);

    /// Returns the cached configuration of a provider instance.
    fn configured(&self, key: &str) -> Option<Configured>;

    /// Caches the configuration of a provider instance for later runs.
    fn configure(&mut self, key: &str, configured: Configured);

    /// Saves the evaluation cache.
    ///
    /// # Errors
    /// Fails if it can't be written. Earlier entries are not lost.
    fn save(&mut self) -> io::Result<()> {
        Ok(())
    }
}
