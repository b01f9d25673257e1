//! Reads the `.tf` files of a root and of every module that it calls.

use crate::ReadError;
use crate::code::identifier;
use pravo_hcl::{Attribute, Block, Body, Expr, Item, Kind, Part};
use serde::Deserialize;
use std::collections::{BTreeSet, HashMap, HashSet};
use std::fs;
use std::path::{Path, PathBuf};

/// The most calls of modules inside each other.
const DEEPEST: usize = 30;

/// A root and its modules. Each directory is read once, however often it is called.
pub struct Folder {
    /// The root comes first.
    pub(crate) modules: Vec<Module>,
}

/// One directory of Terraform files.
#[derive(Default)]
pub(crate) struct Module {
    /// Its absolute path.
    pub(crate) dir: PathBuf,
    /// Its path from the root, as `path.module` has it.
    pub(crate) path: String,
    /// The name of its package in CUE.
    pub(crate) package: String,
    /// The name and the content of each file, sorted.
    pub(crate) files: Vec<(String, Body)>,
    /// The index of the module that each `module` block calls. One that is missing has no entry.
    pub(crate) calls: HashMap<String, usize>,
    /// True if it, or a module that calls it, is called with `depends_on`.
    pub(crate) waits: bool,
    /// The variables to which some call passes a value that may have a default of its own in CUE.
    pub(crate) forwarded: HashSet<String>,
    /// The file and the position of each block, by its type and labels, such as `variable.region`.
    blocks: HashMap<String, (usize, usize)>,
    /// The same for each local value, with its position in its block.
    locals: HashMap<String, (usize, usize, usize)>,
}

/// The list of installed modules that `terraform init` writes.
#[derive(Default, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Manifest {
    modules: Vec<Installed>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Installed {
    key: String,
    dir: String,
}

impl Folder {
    /// Reads the root in a directory, which must be given as an absolute path.
    ///
    /// # Errors
    /// Fails if a file can't be read or is not valid HCL.
    pub fn read(root: &Path) -> Result<Self, ReadError> {
        let path = ".terraform/modules/modules.json";
        let manifest = match fs::read(root.join(path)) {
            Ok(bytes) => {
                serde_json::from_slice(&bytes).map_err(|error| format!("{path}: {error}"))?
            }
            Err(_) => Manifest::default(),
        };
        let mut folder = Self {
            modules: Vec::new(),
        };
        folder.add(root, ".", &[], &manifest, false)?;
        if folder.root().files.is_empty() {
            return Err(format!("{} has no .tf file", root.display()).into());
        }
        folder.find_forwarded();
        Ok(folder)
    }

    fn find_forwarded(&mut self) {
        let mut found = Vec::new();
        for module in &self.modules {
            for (_, call) in module.all("module") {
                let Some(called) = module.calls.get(&call.labels[0]) else {
                    continue;
                };
                let inputs = call
                    .body
                    .attributes()
                    .filter(|it| may_have_default(&it.value));
                found.extend(inputs.map(|it| (*called, it.name.clone())));
            }
        }
        for (called, name) in found {
            self.modules[called].forwarded.insert(name);
        }
    }

    pub(crate) fn root(&self) -> &Module {
        &self.modules[0]
    }

    /// Returns the name of the root's package.
    pub fn package(&self) -> &str {
        &self.root().package
    }

    /// Returns the name of a called module whose files are not there, if there is one.
    pub fn missing_module(&self) -> Option<&str> {
        self.modules.iter().find_map(|module| {
            let mut names = module.all("module").map(|(_, block)| &*block.labels[0]);
            names.find(|name| !module.calls.contains_key(*name))
        })
    }

    /// Returns the type of the root's backend, unless its state is in a local file.
    pub fn backend(&self) -> Option<&str> {
        let settings = self
            .root()
            .all("terraform")
            .flat_map(|(_, block)| block.body.blocks());
        let mut kinds = settings.filter_map(|block| match block.name.as_str() {
            "backend" => block.labels.first().map(String::as_str),
            name => (name == "cloud").then_some(name),
        });
        kinds.find(|kind| *kind != "local")
    }

    /// Reads a module unless it is known, then those that it calls. Returns its index.
    fn add(
        &mut self,
        root: &Path,
        path: &str,
        calls: &[&str],
        manifest: &Manifest,
        waits: bool,
    ) -> Result<usize, ReadError> {
        let dir = root
            .join(path)
            .canonicalize()
            .map_err(|error| format!("cannot read {path}: {error}"))?;
        if calls.len() > DEEPEST {
            return Err(
                format!("{path}: modules are called more than {DEEPEST} levels deep").into(),
            );
        }
        let known = self.modules.iter().position(|module| module.dir == dir);
        let index = known.unwrap_or(self.modules.len());
        if known.is_none() {
            let package = self.free_package(
                calls
                    .last()
                    .filter(|_| path.starts_with(".terraform"))
                    .copied(),
                &dir,
            );
            self.modules.push(Module {
                package,
                ..Module::read(dir, path)?
            });
        }
        self.modules[index].waits |= waits;
        let blocks = self.modules[index].all("module").filter_map(|(_, block)| {
            let source = block.body.get("source")?.as_str()?.to_owned();
            Some((
                block.labels.first()?.clone(),
                source,
                block.body.get("depends_on").is_some(),
            ))
        });
        for (name, source, has_depends_on) in Vec::from_iter(blocks) {
            let calls = [calls, &[&name]].concat();
            let inner = if source.starts_with("./") || source.starts_with("../") {
                Some(clean(&format!("{path}/{source}")))
            } else {
                let installed = manifest.modules.iter().find(|it| it.key == calls.join("."));
                installed.map(|it| clean(&it.dir))
            };
            if let Some(inner) = inner.filter(|inner| root.join(inner).is_dir()) {
                let called = self.add(root, &inner, &calls, manifest, waits || has_depends_on)?;
                self.modules[index].calls.insert(name, called);
            }
        }
        Ok(index)
    }

    /// Returns a name for a package that no other has.
    fn free_package(&self, name: Option<&str>, dir: &Path) -> String {
        let own = dir.file_name().unwrap_or_default().to_string_lossy();
        let name =
            pravo_spec::generate::package_name(&identifier(name.unwrap_or(&own)).to_lowercase());
        let mut names = (1..).map(|n| {
            if n == 1 {
                name.clone()
            } else {
                format!("{name}{n}")
            }
        });
        names
            .find(|name| self.modules.iter().all(|it| it.package != *name))
            .unwrap_or_default()
    }
}

impl Module {
    fn read(dir: PathBuf, path: &str) -> Result<Self, ReadError> {
        let entries = fs::read_dir(&dir).map_err(|error| format!("cannot read {path}: {error}"))?;
        let names = entries
            .flatten()
            .map(|entry| entry.file_name().to_string_lossy().into_owned());
        let names = BTreeSet::from_iter(names.filter(|name| !name.starts_with('.')));
        let mut module = Self {
            dir,
            path: path.to_owned(),
            ..Self::default()
        };
        for name in &names {
            let shown = module.shown(name);
            let stem = match name.rsplit_once('.') {
                Some((stem, "json")) if stem.ends_with(".tf") || stem.ends_with(".tofu") => {
                    return Err(format!(
                        "{shown}: Terraform's JSON syntax is not translated; write this file in HCL"
                    )
                    .into());
                }
                // OpenTofu prefers `a.tofu` to `a.tf`.
                Some((stem, "tf")) if !names.contains(&format!("{stem}.tofu")) => stem,
                Some((stem, "tofu")) => stem,
                _ => continue,
            };
            if stem == "override" || stem.ends_with("_override") {
                return Err(format!(
                    "{shown}: override files are not translated; merge it into the other files"
                )
                .into());
            }
            module
                .files
                .push((name.clone(), parse_file(&module.dir.join(name), &shown)?));
        }
        module.index()?;
        Ok(module)
    }

    fn index(&mut self) -> Result<(), String> {
        for (file, (name, body)) in self.files.iter().enumerate() {
            let shown = self.shown(name);
            for (at, item) in body.items.iter().enumerate() {
                let wrong = |line, what| format!("{shown}:{line}:1: {what}");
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

    /// Returns the path of one of its files, as messages name it.
    pub(crate) fn shown(&self, name: &str) -> String {
        clean(&format!("{}/{name}", self.path))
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

/// Returns true if a value may be or contain a variable. In CUE a reference keeps the default of
/// its target, while an operator or an interpolation selects it.
fn may_have_default(value: &Expr) -> bool {
    match &*value.kind {
        Kind::Null | Kind::Bool(_) | Kind::Number(_) | Kind::Unary(..) | Kind::Binary(..) => false,
        Kind::Template(parts) => matches!(parts[..], [Part::Value(_)]),
        Kind::Tuple(items) => items.iter().any(|(item, _)| may_have_default(item)),
        Kind::Object(entries) => entries.iter().any(|it| may_have_default(&it.value)),
        _ => true,
    }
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

/// Removes the `.` and the inner `..` of a relative path.
pub(crate) fn clean(path: &str) -> String {
    let mut steps = Vec::new();
    for step in path.split('/').filter(|step| !matches!(*step, "" | ".")) {
        if step != ".." || steps.pop_if(|last| *last != "..").is_none() {
            steps.push(step);
        }
    }
    if steps.is_empty() {
        ".".to_owned()
    } else {
        steps.join("/")
    }
}
