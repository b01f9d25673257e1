//! Finds who gains access through a rekey. An older checkout could otherwise readmit a removed
//! member unnoticed.

use crate::keyring::Keys;
use crate::{Access, Member, Readers};
use pravo_store::{Error, State};

/// The members to whom a readers file gives more than the keyring does.
#[derive(Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Admissions {
    /// Those with a key that the keyring lacks, whatever their name.
    pub added: Vec<Member>,
    /// Those with a stronger role, which they have here.
    pub promoted: Vec<Member>,
}

impl Admissions {
    fn between(keyring: &Readers, listed: &Readers) -> Self {
        let mut admissions = Self::default();
        for member in &listed.0 {
            let known = keyring.find(&member.key);
            match known.filter(|known| known.recipient == member.recipient) {
                None => admissions.added.push(member.clone()),
                Some(known) if known.role < member.role => admissions.promoted.push(member.clone()),
                Some(_) => {}
            }
        }
        admissions
    }
}

/// Returns whom a rekey would add or promote now.
///
/// # Errors
/// Fails if the keyring can't be read or is not to be trusted.
pub async fn admissions(state: &State, access: &Access) -> Result<Admissions, Error> {
    let keys = Keys::read(state, access).await?;
    let between = |keys: Keys| Admissions::between(&keys.keyring.members, &access.readers);
    Ok(keys.map(between).unwrap_or_default())
}
