//! Instances: the package or files that an argument names, with everything that they import.

pub(crate) mod embed;
mod shadow;

pub use shadow::Shadow;

use crate::args::{self, Argument, Named};
use crate::data::{self, DataFile, Encoding};
use crate::directory::{Listing, excluded_by_name};
use crate::disk::{Disk, Kind};
use crate::file::{self, Source};
use crate::form;
use crate::import::members::Member;
use crate::module::{self, Module};
use crate::path;
use crate::problem::{Problem, Problems, fail};
use crate::tag::{Tags, Taken};
use crate::{Generated, Request, import};
use pravo_cue::eval::Evaluator;
use std::collections::{HashMap, HashSet};
use std::rc::Rc;

/// A package, or a list of files.
#[derive(Clone, Debug, Default)]
pub struct Instance {
    /// The id that qualifies hidden labels: the import path with its major version, `:name` outside
    /// a module, or `_` without a package.
    pub id: String,
    /// The import path as messages show it; empty outside a module and for files.
    pub import_path: String,
    /// The name of the package; empty if there is none.
    pub name: String,
    /// True if the argument was a list of files.
    pub is_files: bool,
    pub(crate) files: Vec<Rc<Source>>,
    /// Import paths as written, and the packages they stand for.
    pub(crate) imports: Vec<(String, usize)>,
    /// Files that are read only when something refers to the member they hold.
    pub(crate) members: Vec<(String, Member)>,
}

/// Everything that was read for some arguments.
#[derive(Debug)]
pub struct Set {
    /// The instances, in order of the arguments; files come last.
    pub instances: Vec<Instance>,
    /// Data files among the arguments, sorted by name.
    pub data: Vec<DataFile>,
    /// The module of the working directory.
    pub module: Option<Module>,
    pub(crate) disk: Disk,
    pub(crate) dir: String,
    pub(crate) packages: Vec<Instance>,
    pub(crate) known: HashMap<String, import::State>,
    /// The packages whose imports are being looked up, outermost first.
    pub(crate) importers: Vec<String>,
    pub(crate) listings: HashMap<String, Rc<Listing>>,
    pub(crate) sources: HashMap<String, Rc<Source>>,
    pub(crate) tags: Tags,
    pub(crate) built: HashMap<usize, pravo_cue::eval::package::PackageId>,
    pub(crate) inject:
        HashMap<String, Vec<(pravo_cue::syntax::tree::DeclId, pravo_cue::eval::value::Val)>>,
    /// The files that `@embed` includes, by source file.
    pub(crate) embeds: HashMap<String, embed::Embeds>,
    /// The directory of modules that others depend on.
    pub(crate) modules: Option<String>,
    pub(crate) no_registry: bool,
    pub(crate) install_command: Option<String>,
    pub(crate) strict: bool,
    pub(crate) tests: bool,
    read: Vec<String>,
    /// Files of the language that were named one by one: absolute names.
    pub(crate) named: Vec<String>,
    stdin: Vec<u8>,
    pub(crate) generated: Generated,
}

impl Set {
    pub(crate) fn new(request: &Request) -> Set {
        Set {
            instances: Vec::new(),
            data: Vec::new(),
            module: None,
            disk: Disk::default(),
            dir: path::clean(&request.dir.to_string_lossy()),
            packages: Vec::new(),
            known: HashMap::new(),
            importers: Vec::new(),
            listings: HashMap::new(),
            sources: HashMap::new(),
            tags: Tags::new(request),
            built: HashMap::new(),
            inject: HashMap::new(),
            embeds: HashMap::new(),
            modules: (request.modules.as_ref()).map(|m| path::clean(&m.to_string_lossy())),
            no_registry: request.no_registry,
            install_command: request.install_command.clone(),
            strict: request.strict,
            tests: request.tests,
            read: Vec::new(),
            named: Vec::new(),
            stdin: request.stdin.clone(),
            generated: Generated::default(),
        }
    }

    /// Returns every file that was read, in order of reading: absolute names.
    pub fn files(&self) -> &[String] {
        &self.read
    }

    /// Returns the fields that took a value from the command line.
    pub fn taken(&self) -> &[Taken] {
        &self.tags.taken
    }

    pub(crate) fn fill(&mut self, ev: &mut Evaluator, request: &Request) -> Result<(), Problems> {
        let stdin = request.stdin_encoding.unwrap_or(Encoding::Cue);
        let here = vec![".".to_owned()];
        let args = if request.args.is_empty() {
            &here
        } else {
            &request.args
        };
        if request.dir.to_str().is_none() {
            return fail(format!(
                "{}: the name of this directory is not UTF-8; rename it",
                request.dir.display()
            ));
        }
        let args = args::classify(args, stdin)?;
        let dir = self.dir.clone();
        self.module = module::find(ev, &self.disk, &dir, self.strict)?;
        let mut files = Vec::new();
        for arg in args {
            match arg {
                Argument::Package(pattern) => {
                    let instances = self.pattern(ev, &pattern)?;
                    self.instances.extend(instances);
                }
                Argument::File(file) => files.push(Named {
                    name: self.full_name(&file.name),
                    ..file
                }),
            }
        }
        if !files.is_empty() {
            self.named_files(ev, files, request.data_needs_schema)?;
        }
        self.read_members(ev)?;
        self.find_embeds(ev);
        let mut problems = self.find_tags(ev);
        self.tags.check_used(&mut problems, self.strict);
        if problems.is_empty() {
            Ok(())
        } else {
            Err(problems)
        }
    }

    /// Reads bytes, and remembers that it did.
    pub(crate) fn read_bytes(&mut self, name: &str) -> Result<Vec<u8>, Problems> {
        if name == "-" {
            return Ok(self.stdin.clone());
        }
        match self.disk.bytes(name) {
            Ok(bytes) => {
                self.read.push(name.to_owned());
                Ok(bytes)
            }
            Err(e) if e.kind() == std::io::ErrorKind::NotFound => {
                fail(format!("stat {name}: no such file or directory"))
            }
            Err(e) => fail(format!("open {name}: {}", system_text(&e))),
        }
    }

    /// A file of the language, read once.
    pub(crate) fn source(
        &mut self,
        ev: &mut Evaluator,
        name: &str,
    ) -> Result<Rc<Source>, Problems> {
        if let Some(known) = self.sources.get(name) {
            return Ok(known.clone());
        }
        let bytes = self.read_bytes(name)?;
        let options = match &self.module {
            Some(m) if path::below(&m.root, name).is_some() => m.options(),
            _ => module::newest(),
        };
        let mut source = file::read(ev, name, bytes, &options, self.strict)?;
        if self.module.is_some() {
            // Inside a module the heads of files are read first.
            for e in &mut source.errors {
                let experiments = e.text.starts_with("parsing experiments");
                let named = self.named.iter().any(|n| n == name);
                if named && (experiments || e.text.starts_with("invalid import")) {
                    e.text = format!("\"{name}\" can't be parsed: {}", e.text);
                }
            }
        }
        let source = Rc::new(source);
        self.sources.insert(name.to_owned(), source.clone());
        Ok(source)
    }

    fn full_name(&self, name: &str) -> String {
        match name {
            "-" => name.to_owned(),
            _ => path::join(&self.dir, name),
        }
    }

    /// Reads files that were named one by one.
    fn named_files(
        &mut self,
        ev: &mut Evaluator,
        mut files: Vec<Named>,
        data_needs_schema: bool,
    ) -> Result<(), Problems> {
        let mut seen = HashSet::new();
        files.retain(|file| seen.insert(file.name.clone()));
        for file in &files {
            self.check_file(&file.name)?;
        }
        let is_source = |file: &Named| file.encoding == Encoding::Cue;
        let alone = !files.iter().any(is_source) && self.instances.is_empty();
        self.refuse_module_directory(&self.dir)?;
        if self.instances.len() > 1 {
            let n = self.instances.len();
            return fail(format!(
                "files can be combined with one package, and not with {n}"
            ));
        }
        let (mut sources, mut excluded) = (Vec::new(), Vec::new());
        for file in files.iter().filter(|file| is_source(file)) {
            self.named.push(file.name.clone());
            self.explicit_source(ev, &file.name, &mut sources, &mut excluded)?;
        }
        Set::file_errors(&sources)?;
        for file in &files {
            let source = sources.iter().find(|source| source.path == file.name);
            if let (Some(source), Some(form)) = (source, file.form) {
                let problems = form::check(&source.tree, &ev.names, form);
                if !problems.is_empty() {
                    return Err(problems);
                }
            }
        }
        self.check_one_package(&sources)?;
        for file in files.iter().filter(|file| !is_source(file)) {
            let bytes = self.read_bytes(&file.name)?;
            let read = data::read(ev, &file.name, file.encoding, &bytes, self.strict);
            let mut read = match read {
                Err(_) if data_needs_schema && alone => return fail(NO_SCHEMA),
                read => read?,
            };
            read.interpret(ev, file.schema)?;
            self.data.push(read);
        }
        self.data.sort_by(|a, b| a.path.cmp(&b.path));
        sources.extend(self.descriptions());
        if sources.is_empty() {
            if !excluded.is_empty() {
                return Err(vec![self.excluded_text(excluded, "command-line-arguments")]);
            }
            if data_needs_schema && alone {
                return fail(NO_SCHEMA);
            }
            return Ok(());
        }
        self.join_files(ev, sources)
    }

    /// Takes the files that describe data out of the data files, if there is data beside them.
    fn descriptions(&mut self) -> Vec<Rc<Source>> {
        if self.data.iter().all(|file| file.describes) {
            return Vec::new();
        }
        let (descriptions, data) = self.data.drain(..).partition(|file| file.describes);
        self.data = data;
        let descriptions: Vec<DataFile> = descriptions;
        let sources = descriptions.into_iter().flat_map(|file| {
            let DataFile {
                path, documents, ..
            } = file;
            let source = move |tree| Rc::new(Source::of_tree(&path, tree));
            documents.into_iter().map(source)
        });
        sources.collect()
    }

    /// Files as an instance of their own, or as part of the only package.
    fn join_files(
        &mut self,
        ev: &mut Evaluator,
        mut sources: Vec<Rc<Source>>,
    ) -> Result<(), Problems> {
        let depth = |s: &Source| s.path.matches('/').count();
        sources.sort_by(|a, b| depth(a).cmp(&depth(b)).then_with(|| a.path.cmp(&b.path)));
        let name = sources
            .iter()
            .find_map(|s| s.package.clone())
            .unwrap_or_default();
        let id = if name.is_empty() {
            "_".to_owned()
        } else {
            format!(":{name}")
        };
        let mut instance = Instance {
            id,
            import_path: String::new(),
            name,
            is_files: true,
            files: sources,
            ..Instance::default()
        };
        self.resolve_imports(ev, &mut instance)?;
        match self.instances.first_mut() {
            None => self.instances.push(instance),
            Some(package) => {
                package.files.append(&mut instance.files);
                for import in instance.imports {
                    if !package.imports.contains(&import) {
                        package.imports.push(import);
                    }
                }
            }
        }
        Ok(())
    }

    /// Refuses a directory that belongs to the description of the module.
    pub(crate) fn refuse_module_directory(&self, dir: &str) -> Result<(), Problems> {
        let Some(rest) = (self.module.as_ref()).and_then(|m| path::below(&m.root, dir)) else {
            return Ok(());
        };
        match rest.strip_prefix("cue.mod") {
            Some("") => {}
            Some(sub) if sub.starts_with('/') => {
                if ["/gen", "/usr", "/pkg"].iter().any(|d| sub.starts_with(d)) {
                    return Ok(());
                }
            }
            _ => return Ok(()),
        }
        fail("cannot load packages inside the cue.mod directory")
    }

    fn check_file(&self, name: &str) -> Result<(), Problems> {
        if name == "-" {
            return Ok(());
        }
        match self.disk.kind(name) {
            Some(Kind::Directory) => fail(format!("read {name}: is a directory")),
            Some(Kind::File) => Ok(()),
            None => fail(format!("stat {name}: no such file or directory")),
        }
    }

    /// A file of the language that was named: conditions hold for it too.
    fn explicit_source(
        &mut self,
        ev: &mut Evaluator,
        name: &str,
        sources: &mut Vec<Rc<Source>>,
        excluded: &mut Vec<(String, String)>,
    ) -> Result<(), Problems> {
        let source = self.source(ev, name)?;
        if let Some(why) = excluded_by_name(name) {
            excluded.push((name.to_owned(), why.to_owned()));
            return Ok(());
        }
        match self.excluded_by_head(ev, &source, true)? {
            Some(why) => excluded.push((name.to_owned(), why)),
            None => sources.push(source),
        }
        Ok(())
    }

    /// Files named one by one must agree on their package.
    fn check_one_package(&self, sources: &[Rc<Source>]) -> Result<(), Problems> {
        let mut first: Option<(&str, &str)> = None;
        for s in sources {
            let Some(package) = &s.package else { continue };
            match first {
                None => first = Some((package, &s.path)),
                Some((name, file)) if name != package => {
                    return fail(format!(
                        "found packages \"{name}\" ({}) and \"{package}\" ({}) in \"{}\"",
                        path::base(file),
                        path::base(&s.path),
                        "."
                    ));
                }
                Some(_) => {}
            }
        }
        Ok(())
    }

    /// Looks for `@tag` in the files of the instances themselves.
    fn find_tags(&mut self, ev: &mut Evaluator) -> Problems {
        let sources: Vec<Rc<Source>> = self
            .instances
            .iter()
            .flat_map(|i| i.files.iter().cloned())
            .collect();
        let mut problems = Vec::new();
        for source in sources {
            if !self.inject.contains_key(&source.path) {
                let values = self.tags.inject(ev, &source.tree, &mut problems);
                self.inject.insert(source.path.clone(), values);
            }
        }
        problems
    }

    /// Errors of the files of a package.
    pub(crate) fn file_errors(files: &[Rc<Source>]) -> Result<(), Problems> {
        let problems: Vec<Problem> = files.iter().flat_map(|f| f.errors.clone()).collect();
        if problems.is_empty() {
            Ok(())
        } else {
            Err(problems)
        }
    }
}

/// Data alone cannot be checked.
const NO_SCHEMA: &str = "there is no CUE file or package to check the data against";

/// Formats an I/O error as Go does.
pub(crate) fn system_text(e: &std::io::Error) -> String {
    match e.kind() {
        std::io::ErrorKind::PermissionDenied => "permission denied".to_owned(),
        std::io::ErrorKind::IsADirectory => "is a directory".to_owned(),
        _ => e.to_string(),
    }
}
