//! Reads the `.tf` files of a root.

use crate::ReadError;
use crate::calls::Called;
use crate::code::identifier;
use pravo_hcl::{Attribute, Block, Body, Expr, Item};
use pravo_model::meta::Dialect;
use pravo_terraform::{Rules, configuration_files, is_override};
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::fs;
use std::path::{Path, PathBuf};

/// The files of a root.
#[derive(Default)]
pub struct Folder {
    /// Its absolute path.
    pub(crate) dir: PathBuf,
    /// The name of its package in CUE.
    pub(crate) package: String,
    /// The name and the content of each file, sorted.
    pub(crate) files: Vec<(String, Body)>,
    /// The module that each `module` block calls. One that is missing has no entry.
    pub(crate) called: BTreeMap<String, Called>,
    /// The file and the position of each block, by its type and labels, such as `variable.region`.
    blocks: HashMap<String, (usize, usize)>,
    /// The same for each local value, with its position in its block.
    locals: HashMap<String, (usize, usize, usize)>,
}

impl Folder {
    /// Reads the root in a directory, which must be given as an absolute path.
    ///
    /// # Errors
    /// Fails if a file can't be read or is not valid HCL.
    pub fn read(root: &Path) -> Result<Self, ReadError> {
        let dir = root
            .canonicalize()
            .map_err(|error| format!("cannot read .: {error}"))?;
        let name = dir.file_name().unwrap_or_default().to_string_lossy();
        let package = pravo_spec::generate::package_name(&identifier(&name).to_lowercase());

        let mut folder = Self {
            dir,
            package,
            ..Self::default()
        };
        folder.read_files()?;
        if folder.files.is_empty() {
            return Err(format!("{} has no .tf file", root.display()).into());
        }
        folder.index()?;
        Ok(folder)
    }

    /// Returns the name of the root's package.
    pub fn package(&self) -> &str {
        &self.package
    }

    /// Returns the type of the root's backend, unless its state is in a local file.
    pub fn backend(&self) -> Option<&str> {
        let settings = self
            .all("terraform")
            .flat_map(|(_, block)| block.body.blocks());
        let mut kinds = settings.filter_map(|block| match block.name.as_str() {
            "backend" => block.labels.first().map(String::as_str),
            name => (name == "cloud").then_some(name),
        });
        kinds.find(|kind| *kind != "local")
    }

    fn read_files(&mut self) -> Result<(), ReadError> {
        let entries = fs::read_dir(&self.dir).map_err(|error| format!("cannot read .: {error}"))?;
        let names = entries
            .flatten()
            .map(|entry| entry.file_name().to_string_lossy().into_owned());
        let names = BTreeSet::from_iter(names);

        for name in configuration_files(&names, rules()) {
            if name.ends_with(".json") {
                return Err(format!(
                    "{name}: Terraform's JSON syntax is not translated; write this file in HCL"
                )
                .into());
            }
            if is_override(name) {
                return Err(format!(
                    "{name}: override files are not translated; merge it into the other files"
                )
                .into());
            }
            self.files
                .push((name.clone(), parse_file(&self.dir.join(name), name)?));
        }
        Ok(())
    }

    fn index(&mut self) -> Result<(), String> {
        for (file, (name, body)) in self.files.iter().enumerate() {
            for (at, item) in body.items.iter().enumerate() {
                let wrong = |line, what| format!("{name}:{line}:1: {what}");
                let block = match item {
                    Item::Block(block) => block,
                    Item::Attribute(it) => {
                        return Err(wrong(it.value.line, "expected a block".to_owned()));
                    }
                };
                let labels = match block.name.as_str() {
                    "resource" | "data" | "ephemeral" => 2,
                    "variable" | "output" | "module" | "provider" => 1,
                    _ => block.labels.len(),
                };
                if block.labels.len() != labels {
                    return Err(wrong(
                        block.line,
                        format!("a {} block has {labels} labels", block.name),
                    ));
                }
                let key = format!("{}.{}", block.name, block.labels.join("."));
                if self.blocks.insert(key, (file, at)).is_some()
                    && labels > 0
                    && block.name != "provider"
                {
                    return Err(wrong(
                        block.line,
                        format!("this {} is already declared", block.name),
                    ));
                }
                for (inner, item) in block.body.items.iter().enumerate() {
                    if let (Item::Attribute(local), "locals") = (item, block.name.as_str()) {
                        self.locals.insert(local.name.clone(), (file, at, inner));
                    }
                }
            }
        }
        Ok(())
    }

    fn block_at(&self, file: usize, at: usize) -> Option<&Block> {
        match &self.files[file].1.items[at] {
            Item::Block(block) => Some(block),
            Item::Attribute(_) => None,
        }
    }

    /// Returns a block by its type and labels, such as `resource.aws_vpc.main`.
    pub(crate) fn block(&self, key: &str) -> Option<&Block> {
        let (file, at) = *self.blocks.get(key)?;
        self.block_at(file, at)
    }

    /// Returns the value of a local.
    pub(crate) fn local(&self, name: &str) -> Option<&Expr> {
        let (file, at, inner) = *self.locals.get(name)?;
        match &self.block_at(file, at)?.body.items[inner] {
            Item::Attribute(Attribute { value, .. }) => Some(value),
            Item::Block(_) => None,
        }
    }

    /// Returns the blocks of one type, each with the name of its file.
    pub(crate) fn all<'a>(&'a self, kind: &'a str) -> impl Iterator<Item = (&'a str, &'a Block)> {
        let blocks = self
            .files
            .iter()
            .flat_map(|(name, body)| body.blocks().map(move |it| (&**name, it)));
        blocks.filter(move |(_, block)| block.name == kind)
    }
}

/// Returns the rules by which a root is read. Its modules get the same ones once CUE calls them.
pub(crate) fn rules() -> Rules {
    Rules::of(Dialect::OpenTofu)
}

/// Reads a text file of at most the size that the parser takes.
pub(crate) fn read_text(path: &Path, shown: &str) -> Result<String, String> {
    let cannot = |error: std::io::Error| format!("cannot read {shown}: {error}");
    if fs::metadata(path).map_err(cannot)?.len() > pravo_hcl::MAX_BYTES as u64 {
        return Err(format!(
            "{shown} is larger than {} MiB",
            pravo_hcl::MAX_BYTES >> 20
        ));
    }
    String::from_utf8(fs::read(path).map_err(cannot)?)
        .map_err(|_| format!("{shown} is not UTF-8; save it as that"))
}

pub(crate) fn parse_file(path: &Path, shown: &str) -> Result<Body, ReadError> {
    let text = read_text(path, shown)?;
    pravo_hcl::parse(&text).map_err(|error| ReadError::syntax(shown, &text, &error))
}
