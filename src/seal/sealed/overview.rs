//! The keyring of a sealed state beside the readers file, for people.

use super::Sealed;
use crate::Member;
use crate::keyring::Phase;
use pravo_model::policy::Role;

/// The keys and roles that are in force in a sealed state.
#[derive(Debug)]
#[non_exhaustive]
pub struct Overview {
    /// The version of the keyring.
    pub version: u64,
    /// The number of the key that objects are sealed with.
    pub epoch: usize,
    /// True if a rekey was not finished.
    pub is_rekeying: bool,
    /// The keys that can open the state, each with the role that it has in this checkout: the
    /// weaker of the keyring's and the file's, and none if the file lacks it.
    pub members: Vec<(Member, Option<Role>)>,
    /// The keys of the readers file that wait for a rekey.
    pub waiting: Vec<Member>,
    /// The key of the identity that acts.
    pub own_key: String,
}

impl Sealed {
    /// Returns what is in force.
    pub fn overview(&self) -> Overview {
        let keys = self.keys();
        let members = &keys.keyring.members.0;
        let role = |member: &Member| Some(self.member(&member.key)?.role);
        let mut waiting = self.access.readers.0.clone();
        waiting.retain(|listed| members.iter().all(|member| member.key != listed.key));
        Overview {
            version: keys.keyring.version,
            epoch: keys.epochs.len(),
            is_rekeying: keys.keyring.phase == Phase::Rekeying,
            members: Vec::from_iter(members.iter().map(|member| (member.clone(), role(member)))),
            waiting,
            own_key: self.access.identity.key(),
        }
    }
}
