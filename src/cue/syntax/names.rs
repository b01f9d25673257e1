//! Interned names: one number per distinct identifier text, shared by all files of a load.

use hashbrown::HashTable;
use rustc_hash::FxHashMap;

/// An interned identifier. Two names are equal exactly if their texts are, unless one is the
/// private name of a hidden field or a `let`.
#[derive(Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, Debug)]
pub struct Name(pub u32);

/// The texts after [`Name`]s. Names of different tables must not be mixed.
#[derive(Clone, Default, Debug)]
pub struct Names {
    /// All names, concatenated.
    text: String,
    /// The end of each name. It starts where the previous one ends.
    ends: Vec<u32>,
    /// The first byte of each text, 0 of an empty one.
    firsts: Vec<u8>,
    /// The names by their texts, each with the hash of its text.
    index: HashTable<(u32, Name)>,
    /// The private names, by their plain name and their owner. The index does not have them.
    private: FxHashMap<(Name, Name), Name>,
    owners: FxHashMap<Name, Name>,
}

impl Names {
    /// Creates an empty table.
    pub fn new() -> Names {
        Names::default()
    }

    /// Returns the name of a text, and adds it if it is new.
    pub fn intern(&mut self, text: &str) -> Name {
        let hash = hash(text.as_bytes());
        if let Some(name) = self.find(hash, text) {
            return name;
        }
        let name = self.push(text);
        self.index
            .insert_unique(spread(hash), (hash, name), |(hash, _)| spread(*hash));
        name
    }

    /// Returns a name with the same text, which differs from that of any other owner.
    pub(crate) fn private(&mut self, plain: Name, owner: &str) -> Name {
        let owner = self.intern(owner);
        if let Some(name) = self.private.get(&(plain, owner)) {
            return *name;
        }

        let text = self.get(plain).to_owned();
        let name = self.push(&text);
        self.private.insert((plain, owner), name);
        self.owners.insert(name, owner);
        name
    }

    pub(crate) fn owner(&self, name: Name) -> Option<&str> {
        self.owners.get(&name).map(|it| self.get(*it))
    }

    fn push(&mut self, text: &str) -> Name {
        let name = Name(u32::try_from(self.ends.len()).expect("fewer than 2^32 distinct names"));
        self.text.push_str(text);
        self.ends
            .push(u32::try_from(self.text.len()).expect("names of less than 4 GiB"));
        self.firsts.push(text.bytes().next().unwrap_or_default());
        name
    }

    /// Returns the name of a text, if it was interned.
    pub fn lookup(&self, text: &str) -> Option<Name> {
        self.find(hash(text.as_bytes()), text)
    }

    /// Returns the text of a name of this table.
    pub fn get(&self, name: Name) -> &str {
        let i = name.0 as usize;
        let start = if i == 0 { 0 } else { self.ends[i - 1] as usize };
        &self.text[start..self.ends[i] as usize]
    }

    /// Returns true if a name is the blank identifier `_`.
    pub fn is_blank(&self, name: Name) -> bool {
        self.first(name) == b'_' && self.get(name) == "_"
    }

    /// Returns the first byte of a name, or 0 if it is empty. This is cheaper than [`Names::get`].
    #[doc(hidden)]
    pub fn first(&self, name: Name) -> u8 {
        self.firsts[name.0 as usize]
    }

    /// Returns the number of distinct names. They are numbered from zero.
    pub fn len(&self) -> usize {
        self.ends.len()
    }

    /// Returns true if no name was interned yet.
    pub fn is_empty(&self) -> bool {
        self.ends.is_empty()
    }

    fn find(&self, hash: u32, text: &str) -> Option<Name> {
        let same = |(h, name): &(u32, Name)| *h == hash && self.get(*name) == text;
        self.index.find(spread(hash), same).map(|(_, name)| *name)
    }
}

/// Spreads a hash over 64 bits, because the index uses the lowest and the highest.
fn spread(hash: u32) -> u64 {
    u64::from(hash).wrapping_mul(0x9e37_79b9_7f4a_7c15)
}

/// Hashes with FNV-1a over eight bytes at a time, and then mixes. Names are short, so the set-up
/// must be fast.
fn hash(bytes: &[u8]) -> u32 {
    let mut h: u64 = 0xcbf2_9ce4_8422_2325 ^ bytes.len() as u64;
    let (chunks, remainder) = bytes.as_chunks();
    for chunk in chunks {
        let word = u64::from_le_bytes(*chunk);
        h = (h ^ word)
            .wrapping_mul(0x9e37_79b9_7f4a_7c15)
            .rotate_left(29);
    }
    let mut last = 0u64;
    for (i, b) in remainder.iter().enumerate() {
        last |= u64::from(*b) << (8 * i);
    }
    h = (h ^ last).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    (h >> 32) as u32
}
