//! Translates a folder of Terraform into a specification in CUE. It reads files, and writes none.
//!
//! [`Folder::read`] parses the root, whose modules stay as they are. [`translate`] then writes each
//! block with `blocks` and each expression with `expr`. Every address stays Terraform's, written as
//! a path.

mod blocks;
mod calls;
mod code;
mod error;
mod expr;
mod folder;
mod inputs;
mod moved;
mod providers;
mod scope;

pub use blocks::{left_file, translate};
pub use calls::Called;
pub use error::ReadError;
pub use folder::Folder;
pub use inputs::Inputs;
pub use moved::{follow_moves, has_block, has_import, is_forgotten};
pub use providers::full_source;

use pravo_model::Block;
use pravo_model::terraform::InstanceName;
use pravo_spec::generate::Category;
use serde::Serialize;
use std::fmt;
use std::rc::Rc;

/// Returns the schema of a type, by the source of its provider.
pub type Schemas<'a> = dyn Fn(&str, Category, &str) -> Option<Rc<Block>> + 'a;

/// The instances of a state file, by their names after the `moved` blocks.
pub type Instances = std::collections::BTreeMap<InstanceName, pravo_model::Record>;

/// Everything that a translation is made from.
pub struct Job<'a> {
    /// The Terraform files.
    pub folder: &'a Folder,
    /// The values of the root's variables.
    pub inputs: &'a Inputs,
    /// The state.
    pub instances: &'a Instances,
    /// The providers' schemas.
    pub schemas: &'a Schemas<'a>,
    /// The value of `terraform.workspace`.
    pub workspace: &'a str,
    /// The module of each call, unless it or one of its providers is not installed.
    pub modules: &'a std::collections::BTreeMap<String, pravo_terraform::Callable>,
    /// If true, values of unknown type are converted too, and every variable may be null. That is
    /// right in more cases, and harder to read.
    pub is_cautious: bool,
}

/// A file of the specification.
#[derive(Debug)]
pub struct File {
    /// Its path, relative to the folder.
    pub path: String,
    /// Its text, formatted.
    pub text: String,
    /// True if it holds secrets.
    pub is_secret: bool,
}

/// Something that was not translated as it stood.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Remark {
    /// The file, relative to the folder.
    pub file: String,
    /// The line, or 0 if it is about the whole file.
    pub line: usize,
    /// A word for its kind, such as `provisioner`.
    pub code: &'static str,
    /// What happened, and what to do.
    pub text: String,
}

impl Remark {
    /// The code for a condition that the translation does not check.
    pub const LOST_CONDITION: &str = "condition";

    /// The code for a command that has to run before an object is destroyed.
    pub const LOST_CLEANUP: &str = "destroy-provisioner";

    /// The code for a rule that forbids a state in the clear.
    pub const LOST_ENCRYPTION: &str = "enforced-encryption";

    /// The code for a value that is sensitive in Terraform, and plain in the translation.
    pub const PLAIN_SECRET: &str = "secret";
}

impl fmt::Display for Remark {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.line {
            0 => write!(f, "{}: {}", self.file, self.text),
            line => write!(f, "{}:{line}: {}", self.file, self.text),
        }
    }
}

/// The result of [`translate`].
#[derive(Debug, Default)]
pub struct Translation {
    /// The files.
    pub files: Vec<File>,
    /// The files that these embed: the path that each is needed at, relative to the folder.
    pub embedded: Vec<String>,
    /// The remarks, sorted.
    pub remarks: Vec<Remark>,
}
