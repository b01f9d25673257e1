//! The readers file: the public keys that may open a state, and their roles.

use crate::identity::Verifier;
use pravo_model::policy::Role;
use pravo_model::transaction::Signer;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The path of the readers file in a root.
pub const READERS_FILE: &str = ".pravo/access/readers.txt";

const WANT: &str =
    "want the last line of \"pravo id show\", then role:admin, role:writer or role:reader";

/// The public keys of a person or job.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Member {
    /// The name.
    pub name: String,
    /// The recipient for `age`.
    pub recipient: String,
    /// The key that verifies signatures.
    pub key: String,
    /// The role.
    pub role: Role,
}

/// Writes the name, with the role in parentheses.
impl std::fmt::Display for Member {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} ({})", self.name, self.role)
    }
}

impl Member {
    /// Returns its line for the readers file, without the role.
    pub fn line(&self) -> String {
        format!("name:{} enc:{} sig:{}", self.name, self.recipient, self.key)
    }

    pub(crate) fn has_signed(&self, purpose: &str, text: &str, signature: &str) -> bool {
        Verifier::parse(&self.key)
            .is_some_and(|key| key.verifies(purpose, &[text.as_bytes()], signature))
    }

    /// Reads a line. No error quotes it, as somebody may have pasted a secret key.
    fn parse(line: &str, needs_role: bool) -> Result<Self, &'static str> {
        let mut fields = BTreeMap::new();
        for word in line.split_whitespace() {
            let (name, value) = word.split_once(':').unwrap_or_default();
            if !["name", "enc", "sig", "role"].contains(&name)
                || fields.insert(name, value).is_some()
            {
                return Err("has an unknown or duplicate option");
            }
        }
        let field = |name, fits: fn(&str) -> bool| {
            fields
                .get(name)
                .filter(|value| fits(value))
                .map(ToString::to_string)
        };
        Ok(Self {
            name: field("name", |name| !name.is_empty()).ok_or("has no name:")?,
            recipient: field("enc", |text| text.parse::<age::pq::Recipient>().is_ok())
                .ok_or("has no valid recipient after enc:")?,
            key: field("sig", |text| Verifier::parse(text).is_some())
                .ok_or("has no valid key after sig:")?,
            role: match fields
                .get("role")
                .map(|role| role.to_lowercase())
                .as_deref()
            {
                None if needs_role => return Err("has no role, though other lines have one"),
                None | Some("admin") => Role::Admin,
                Some("writer") => Role::Writer,
                Some("reader") => Role::Reader,
                Some(_) => return Err("has an unknown role"),
            },
        })
    }
}

impl From<Member> for Signer {
    fn from(Member { name, key, .. }: Member) -> Self {
        Self { name, key }
    }
}

/// The members of a readers file or a keyring.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Readers(pub Vec<Member>);

impl Readers {
    /// Reads the text of the file. Where no line has a role, every key is an admin.
    ///
    /// # Errors
    /// Fails on an invalid line, or a duplicate name or key.
    pub fn parse(text: &str) -> Result<Self, String> {
        let lines = || {
            text.lines()
                .map(|line| line.split('#').next().unwrap_or_default().trim())
        };
        let has_roles = lines()
            .flat_map(str::split_whitespace)
            .any(|word| word.starts_with("role:"));
        let mut members: Vec<Member> = Vec::new();
        for (number, line) in (1..).zip(lines()).filter(|(_, line)| !line.is_empty()) {
            let new = Member::parse(line, has_roles)
                .map_err(|problem| format!("{READERS_FILE}:{number} {problem}; {WANT}"))?;
            if let Some(old) = members.iter().find(|old| {
                old.name == new.name || old.key == new.key || old.recipient == new.recipient
            }) {
                return Err(format!(
                    "{READERS_FILE}:{number} repeats the name or a key of {}; remove one of \
                     the lines",
                    old.name
                ));
            }
            members.push(new);
        }
        members.sort_by(|a, b| a.name.cmp(&b.name));
        Ok(Self(members))
    }

    /// Returns the members who are admins.
    pub fn admins(&self) -> impl Iterator<Item = &Member> {
        self.0.iter().filter(|member| member.role == Role::Admin)
    }

    /// Returns the member with that verifying key.
    pub fn find(&self, key: &str) -> Option<&Member> {
        self.0.iter().find(|member| member.key == key)
    }
}
