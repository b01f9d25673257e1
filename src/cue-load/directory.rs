//! The files of a package: which files of a directory belong to it, and those of the directories
//! above.

use crate::disk::Names;
use crate::file::Source;
use crate::import::members::Member;
use crate::instance::{Set, system_text};
use crate::module::Module;
use crate::path;
use crate::problem::{Problem, Problems};
use pravo_cue::eval::Evaluator;
use std::io::ErrorKind;
use std::rc::Rc;

/// The files of one directory.
#[derive(Debug, Default)]
pub(crate) struct Listing {
    /// Files that take part, with their package.
    pub(crate) files: Vec<Rc<Source>>,
    /// Files that do not, and why.
    pub(crate) excluded: Vec<(String, String)>,
    /// The packages of those among them that could be read.
    pub(crate) excluded_of: Vec<Option<String>>,
    /// Files that only their name keeps out, and why: they count as files of their package where
    /// a package is looked for.
    pub(crate) aside: Vec<(Rc<Source>, &'static str)>,
    /// Files that were not read, because each holds only a member of a definition.
    pub(crate) members: Vec<(String, Member)>,
    /// True if the directory exists.
    pub(crate) exists: bool,
    /// The errors in any of the files, including the excluded ones.
    pub(crate) errors: Problems,
    /// True if it holds any file at all.
    pub(crate) any_file: bool,
}

impl Listing {
    /// Returns the packages, each with its first file, in the order of the files.
    pub(crate) fn packages(&self) -> Vec<(String, String)> {
        let mut files: Vec<&Source> = self.files.iter().map(Rc::as_ref).collect();
        files.extend(self.aside.iter().map(|(f, _)| &**f));
        files.sort_by(|a, b| a.path.cmp(&b.path));
        let mut out: Vec<(String, String)> = Vec::new();
        for f in files {
            if let Some(p) = &f.package
                && !out.iter().any(|(name, _)| name == p)
            {
                out.push((p.clone(), path::base(&f.path).to_owned()));
            }
        }
        out
    }

    /// Returns the number of a package's files that are excluded.
    pub(crate) fn left_out_of(&self, package: &str) -> usize {
        let aside = self.aside.iter().map(|(f, _)| &f.package);
        let all = self.excluded_of.iter().chain(aside);
        all.filter(|p| p.as_deref() == Some(package)).count()
    }

    /// Returns the number of excluded files.
    pub(crate) fn left_out(&self) -> usize {
        self.excluded.len() + self.aside.len()
    }
}

impl Set {
    /// Reads the files of a directory, once.
    pub(crate) fn listing(
        &mut self,
        ev: &mut Evaluator,
        dir: &str,
        own: bool,
    ) -> Result<Rc<Listing>, Problems> {
        if let Some(known) = self.listings.get(dir) {
            return Ok(known.clone());
        }
        let mut listing = Listing::default();
        if let Some(names) = self.names(dir)? {
            listing.exists = true;
            listing.any_file = names != Names::default();
            for name in names.known.iter().filter(|n| n.ends_with(".cue")) {
                match self.member(dir, name) {
                    Some(member) => listing.members.push((path::join(dir, name), member)),
                    None => self.list_file(ev, dir, name, own, &mut listing)?,
                }
            }
        }
        let listing = Rc::new(listing);
        self.listings.insert(dir.to_owned(), listing.clone());
        Ok(listing)
    }

    /// Returns the files of a directory, or `None` if it does not exist. An unreadable directory is
    /// an error. So is a CUE file whose name is not Unicode, because it would silently be missing.
    pub(crate) fn names(&self, dir: &str) -> Result<Option<Names>, Problems> {
        let source = |name: &str| name.ends_with(".cue") && !name.starts_with(['_', '.']);
        let names = self.present(dir, self.disk.files(dir), source);
        names.map_err(|problem| vec![problem])
    }

    /// Returns the listing of a directory, or `None` if it does not exist. A name that is not
    /// Unicode is an error if it could be one of the wanted ones.
    pub(crate) fn present(
        &self,
        dir: &str,
        listed: std::io::Result<Names>,
        wanted: impl Fn(&str) -> bool,
    ) -> Result<Option<Names>, Problem> {
        let names = match listed {
            Ok(names) => names,
            Err(e) if matches!(e.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => {
                return Ok(None);
            }
            Err(e) => return Err(Problem::new(format!("open {dir}: {}", system_text(&e)))),
        };
        match names.odd.iter().find(|name| wanted(name)) {
            None => Ok(Some(names)),
            Some(name) => Err(Problem::new(format!(
                "{}/{name}: this name is not UTF-8, so nothing can refer to it; rename it",
                path::shown(&self.dir, dir)
            ))),
        }
    }

    /// Directories below one that can hold packages, itself first.
    pub(crate) fn walk(&self, dir: &str) -> Result<Vec<String>, Problems> {
        let mut found = Vec::new();
        let mut open = vec![dir.to_owned()];
        while let Some(dir) = open.pop() {
            let nested = !found.is_empty() && self.disk.kind(path::join(&dir, "cue.mod")).is_some();
            if nested {
                continue;
            }
            let packages =
                |n: &str| !n.starts_with(['.', '_']) && n != "cue.mod" && n != "testdata";
            let names = self.present(&dir, self.disk.directories(&dir), packages);
            let names = names.map_err(|problem| vec![problem])?.unwrap_or_default();
            let inner = names.known.iter().rev().filter(|n| packages(n));
            open.extend(inner.map(|name| path::join(&dir, name)));
            found.push(dir);
        }
        Ok(found)
    }

    fn list_file(
        &mut self,
        ev: &mut Evaluator,
        dir: &str,
        name: &str,
        own: bool,
        listing: &mut Listing,
    ) -> Result<(), Problems> {
        let full = path::join(dir, name);
        let mut exclude = |why: &str| listing.excluded.push((full.clone(), why.to_owned()));
        if name.starts_with('_') {
            exclude("filename starts with a '_'");
            return Ok(());
        }
        if name.starts_with('.') {
            exclude("filename starts with a '.'");
            return Ok(());
        }
        let source = self.source(ev, &full)?;
        listing.errors.extend(source.errors.iter().cloned());
        match self.excluded_by_head(ev, &source, own)? {
            Some(why) => {
                listing.excluded.push((full, why));
                listing.excluded_of.push(source.package.clone());
            }
            None if self.tests && name.ends_with("_test.cue") && dir == self.dir => {
                listing.files.push(source)
            }
            None => match excluded_by_name(name) {
                Some(why) => listing.aside.push((source, why)),
                None => listing.files.push(source),
            },
        }
        Ok(())
    }

    /// Returns the reason why a file's attributes exclude it from its package.
    pub(crate) fn excluded_by_head(
        &mut self,
        ev: &mut Evaluator,
        source: &Source,
        own: bool,
    ) -> Result<Option<String>, Problems> {
        if source.ignored {
            return Ok(Some("it has @ignore()".to_owned()));
        }
        if let [(first, _), (second, _), ..] = source.conditions.as_slice() {
            return Err(vec![
                Problem::at(*first, "the first one is here"),
                Problem::at(*second, "a file may have only one @if"),
            ]);
        }
        if let Some((pos, body)) = source.conditions.first()
            && !self.tags.holds(ev, *pos, body, own)?
        {
            return Ok(Some(format!("@if({body}) is false")));
        }
        Ok(None)
    }

    /// Returns the files of a package in a directory and, inside a module, in those above it; the
    /// uppermost directory first. Other files of these directories must be readable too.
    pub(crate) fn package_files(
        &mut self,
        ev: &mut Evaluator,
        dir: &str,
        package: &str,
        module: Option<&Module>,
        own: bool,
    ) -> Result<Vec<Rc<Source>>, Problems> {
        let mut dirs = vec![dir.to_owned()];
        if let Some(module) = module {
            let mut at = dir.to_owned();
            while at != module.root {
                let Some(up) = path::parent(&at) else { break };
                at = up.to_owned();
                dirs.push(at.clone());
            }
        }
        let (mut out, mut errors) = (Vec::new(), Vec::new());
        for dir in dirs.iter().rev() {
            let listing = self.listing(ev, dir, own)?;
            errors.extend(listing.errors.iter().cloned());
            let files = listing.files.iter();
            out.extend(
                files
                    .filter(|f| f.package.as_deref() == Some(package))
                    .cloned(),
            );
        }
        if errors.is_empty() {
            Ok(out)
        } else {
            Err(errors)
        }
    }
}

/// Returns the reason why a file's name excludes it from every package.
pub(crate) fn excluded_by_name(name: &str) -> Option<&'static str> {
    if name.ends_with("_test.cue") {
        Some("only tests read _test.cue files")
    } else if name.ends_with("_tool.cue") {
        Some("only commands read _tool.cue files")
    } else {
        None
    }
}
