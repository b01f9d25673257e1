//! A place that seals what it writes to another place, and opens what it reads from there.

use crate::roster::{Keys, Phase, ROSTER};
use crate::{Access, Member, READERS_FILE, Seen, file};
use pravo_state::policy::Role;
use pravo_store::{
    Answer, Error, Folder, Lasting, META, OUTPUTS, Object, Objects, RECORDS, State, Version,
    Written,
};
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// The folders whose objects are sealed, as the outputs are.
pub(crate) const FOLDERS: [&str; 4] = [RECORDS, "policies/", "plans/", "txn/"];

/// How many objects one thread opens at a time.
const PIECE: usize = 512;

/// A sealed state, opened by one identity.
pub struct Sealed {
    /// The state as it lies in its place.
    stored: State,
    pub(crate) access: Access,
    /// The keys, and the version of the head at which they were read.
    current: Mutex<(Arc<Keys>, Option<Version>)>,
}

impl Sealed {
    /// Verifies the roster of a state and unwraps its keys.
    ///
    /// # Errors
    /// Fails if the roster is not to be trusted, or the identity is not in it.
    pub async fn open(stored: State, access: Access) -> Result<Self, Error> {
        let head = stored.objects().get(META).await?.map(|head| head.version);
        let current = Mutex::new((usable_keys(&stored, &access).await?, head));
        Ok(Self {
            stored,
            access,
            current,
        })
    }

    /// The marks of the roster, for this machine to keep.
    pub fn seen(&self) -> Seen {
        self.keys().seen()
    }

    /// The member that acts, if it has at least that role.
    ///
    /// # Errors
    /// Says which role it has.
    pub fn acting_as(&self, role: Role) -> Result<Member, Error> {
        acting_as(&self.stored, self.member(&self.access.identity.key()), role)
    }

    /// Says where the state is not yet as the readers file has it.
    pub fn warning(&self) -> Option<String> {
        let keys = self.keys();
        let (sealed_for, listed) = (&keys.roster.members.0, &self.access.readers.0);
        let differ = sealed_for
            .iter()
            .chain(listed)
            .filter(|member| !sealed_for.contains(member) || !listed.contains(member));
        let names: BTreeSet<&str> = differ.map(|member| member.name.as_str()).collect();
        let problem = match keys.roster.phase {
            _ if !names.is_empty() => format!(
                "{READERS_FILE} and the state differ in {}; update the checkout, or",
                Vec::from_iter(names).join(", ")
            ),
            Phase::Rekeying => "some objects are still sealed with an old key;".to_owned(),
            _ => return None,
        };
        Some(format!(
            "{problem} let an admin run \"pravo protect rekey\""
        ))
    }

    pub(crate) fn member(&self, key: &str) -> Option<Member> {
        self.keys().member(&self.access.readers, key)
    }

    fn current(&self) -> MutexGuard<'_, (Arc<Keys>, Option<Version>)> {
        self.current.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn keys(&self) -> Arc<Keys> {
        Arc::clone(&self.current().0)
    }

    /// Reads the roster again if the head changed, which it does with every roster. So an apply
    /// that runs through a rekey writes nothing more that a removed reader can open.
    async fn newest_keys(&self) -> Result<Arc<Keys>, Error> {
        let head = self
            .stored
            .objects()
            .get(META)
            .await?
            .map(|head| head.version);
        if head != self.current().1 {
            let keys = usable_keys(&self.stored, &self.access).await?;
            let mut current = self.current();
            if keys.roster.version >= current.0.roster.version {
                *current = (keys, head);
            }
        }
        Ok(self.keys())
    }

    async fn seal(&self, key: &str, bytes: Vec<u8>) -> Result<Vec<u8>, Error> {
        if !is_sealed(key) {
            return self.acting_as(Role::Writer).map(|_| bytes);
        }
        let keys = self.newest_keys().await?;
        self.acting_as(Role::Writer)?;
        keys.seal(&self.access.identity, key, &bytes)
            .map_err(|problem| self.stored.broken(key, problem))
    }

    /// Opens objects on several threads. A piece that fails is opened one by one, with the newest
    /// roster.
    async fn open_all(&self, objects: Folder) -> Result<Folder, Error> {
        let (mut objects, mut pieces) = (objects.into_iter(), Vec::new());
        while objects.len() > 0 {
            let (mut piece, keys): (Folder, _) =
                (objects.by_ref().take(PIECE).collect(), self.keys());
            pieces.push(tokio::task::spawn_blocking(move || {
                (keys.open_many(sealed_in(&mut piece).collect()), piece)
            }));
        }
        let mut all = Folder::new();
        for piece in pieces {
            let (is_open, mut piece) = piece
                .await
                .map_err(|stopped| self.stored.unfit(format!("was not opened: {stopped}")))?;
            if !is_open {
                let keys = self.newest_keys().await?;
                for (key, bytes) in sealed_in(&mut piece) {
                    *bytes = keys
                        .open(key, bytes)
                        .map_err(|problem| self.stored.broken(key, problem))?;
                }
            }
            all.extend(piece);
        }
        Ok(all)
    }
}

/// Leaves out what editors and file managers put beside the objects.
fn is_sealed(key: &str) -> bool {
    let name = FOLDERS.iter().find_map(|folder| key.strip_prefix(folder));
    key == OUTPUTS || name.is_some_and(|name| name.ends_with(".json") && !name.starts_with('.'))
}

fn sealed_in(objects: &mut Folder) -> impl Iterator<Item = (&str, &mut Vec<u8>)> {
    objects
        .iter_mut()
        .filter(|(key, _)| is_sealed(key))
        .map(|(key, object)| (key.as_str(), &mut object.bytes))
}

async fn usable_keys(stored: &State, access: &Access) -> Result<Arc<Keys>, Error> {
    let keys = Keys::read(stored, access)
        .await?
        .ok_or_else(|| no_roster(stored))?;
    let command = match keys.roster.phase {
        Phase::Sealed | Phase::Rekeying => return Ok(Arc::new(keys)),
        Phase::Sealing => "init",
        Phase::Unsealing => "off",
    };
    Err(stored.unfit(format!(
        "is sealed in part; an admin has to finish \"pravo protect {command}\""
    )))
}

pub(crate) fn no_roster(stored: &State) -> Error {
    stored.broken(
        ROSTER,
        "is missing, and the keys of the state with it; put it back from a copy",
    )
}

pub(crate) fn acting_as(
    stored: &State,
    member: Option<Member>,
    role: Role,
) -> Result<Member, Error> {
    let has = match member {
        Some(member) if member.role >= role => return Ok(member),
        Some(member) => format!("{} has the role {}", member.name, member.role),
        None => format!("your key is not in {READERS_FILE}"),
    };
    Err(stored.unfit(format!("needs the role {role} for this, and {has}")))
}

impl Sealed {
    /// Opens the objects that were read for these keys, and keeps their order.
    async fn open_each(
        &self,
        keys: &[String],
        read: Answer<'_, Vec<Option<Object>>>,
    ) -> Result<Vec<Option<Object>>, Error> {
        let found = keys.iter().zip(read.await?);
        let found = found
            .filter_map(|(key, object)| Some((key.clone(), object?)))
            .collect();
        let mut opened = self.open_all(found).await?.into_iter().peekable();
        Ok(keys
            .iter()
            .map(|key| Some(opened.next_if(|(next, _)| next == key)?.1))
            .collect())
    }
}

impl Objects for Sealed {
    fn place(&self) -> &str {
        self.stored.place()
    }

    fn prepare(&self) -> Answer<'_, ()> {
        self.stored.objects().prepare()
    }

    fn get<'a>(&'a self, key: &'a str) -> Answer<'a, Option<Object>> {
        Box::pin(async move { Ok(self.get_many(&[key.to_owned()]).await?.pop().flatten()) })
    }

    fn create<'a>(&'a self, key: &'a str, bytes: Vec<u8>, lasting: Lasting) -> Answer<'a, Written> {
        Box::pin(async move {
            self.stored
                .objects()
                .create(key, self.seal(key, bytes).await?, lasting)
                .await
        })
    }

    fn replace<'a>(
        &'a self,
        key: &'a str,
        bytes: Vec<u8>,
        version: &'a Version,
        lasting: Lasting,
    ) -> Answer<'a, Written> {
        Box::pin(async move {
            self.stored
                .objects()
                .replace(key, self.seal(key, bytes).await?, version, lasting)
                .await
        })
    }

    fn delete<'a>(&'a self, key: &'a str, version: &'a Version) -> Answer<'a, bool> {
        Box::pin(async move {
            self.acting_as(Role::Writer)?;
            self.stored.objects().delete(key, version).await
        })
    }

    fn list<'a>(&'a self, prefix: &'a str) -> Answer<'a, Vec<String>> {
        self.stored.objects().list(prefix)
    }

    fn get_many<'a>(&'a self, keys: &'a [String]) -> Answer<'a, Vec<Option<Object>>> {
        Box::pin(self.open_each(keys, self.stored.objects().get_many(keys)))
    }

    fn get_listed<'a>(&'a self, keys: &'a [String]) -> Answer<'a, Vec<Option<Object>>> {
        Box::pin(self.open_each(keys, self.stored.objects().get_listed(keys)))
    }

    fn protect(&self, bytes: Vec<u8>) -> std::io::Result<Vec<u8>> {
        file::seal(&self.keys().roster.members, &bytes)
    }

    fn get_folder<'a>(&'a self, folder: &'a str) -> Answer<'a, Option<Folder>> {
        Box::pin(async move {
            match self.stored.objects().get_folder(folder).await? {
                Some(all) => self.open_all(all).await.map(Some),
                None => Ok(None),
            }
        })
    }
}
