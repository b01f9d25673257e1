//! Loads a root for the run of a test, in either language, and reads the tests that are in CUE.

mod names;
mod read;
mod values;

pub use crate::conventions::TestPhase;
pub use names::UnusedNames;
pub use read::{Run, Test, read};

use crate::cue::view::View;
use crate::{Declarations, Ephemeral, ResourceType};
use pravo_model::Address;
use pravo_model::mock::{Mocks, MocksByTarget};
use std::sync::Arc;

/// The field that has the tests.
pub(crate) const TESTS: &str = "$tests";

/// The file of a Terraform folder that has tests in CUE.
pub const FOLDER_TESTS: &str = "_pravo_test.cue";

/// The ways in which a test changes the root that it loads.
#[derive(Clone, Debug, Default)]
pub struct Setup {
    /// Its mocks.
    pub mocks: Arc<Mocks>,
    /// The name of the test in CUE whose `root` takes the place of the package.
    pub root_of: Option<String>,
    /// The part of the test that comes next.
    pub phase: TestPhase,
}

impl Setup {
    pub(crate) fn choose_root(&self, view: &mut View) {
        view.has_tests = true;
        if let Some(name) = &self.root_of {
            view.test_root = [TESTS, name, "root"]
                .map(|it| view.ev.string_label(it))
                .into();
        }
    }

    /// Gives the mocked nodes their provider instances.
    pub(crate) fn adjust(&self, declared: &mut Declarations) {
        declared.conventions.starts_unused_providers = false;
        declared.conventions.test = Some(self.phase);
        declared.settings.state = crate::Settings::default().state;

        let mocks = self.mocks.by_target();
        for node in &mut declared.nodes {
            if let Some(mocked) = mocked(&mocks, &node.address, &node.resource_type) {
                Arc::make_mut(node).resource_type = mocked.into();
            }
        }
        for ephemeral in &mut declared.ephemerals {
            if let Ephemeral::Ephemeral(own) = &mut ephemeral.what
                && let Some(mocked) = mocked(&mocks, &ephemeral.address, own)
            {
                *own = mocked;
            }
        }
    }
}

fn mocked(
    mocks: &MocksByTarget<'_>,
    address: &Address,
    own: &ResourceType,
) -> Option<ResourceType> {
    let key = mocks.key_for(address, &own.source, &own.provider_key)?;
    Some(ResourceType {
        provider_key: key.into(),
        ..own.clone()
    })
}
