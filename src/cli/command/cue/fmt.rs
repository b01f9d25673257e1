//! `cue fmt`.

use super::diff::unified;
use super::flags::Flags;
use super::{CueContext, Failed};
use pravo_cue::builtin::StandardLibrary;
use pravo_cue::eval::Evaluator;
use pravo_cue::print::{Report, ReportStyle, sort_reports, write_reports};
use pravo_cue::syntax::error::SyntaxError;
use pravo_cue::syntax::format::{Node, Style, format};
use pravo_cue::syntax::parser::{Options, parse_file};
use pravo_cue::syntax::simplify::simplify_labels;
use pravo_cue::syntax::source::{Pos, Rel};
use pravo_cue::syntax::tree::Tree;
use pravo_cue_load::path::{clean, relative};
use pravo_engine::NewFile;
use std::io::ErrorKind::{PermissionDenied, ResourceBusy};
use std::io::Write;
use std::os::unix::fs::{MetadataExt, fchown};
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// A file that was read.
struct Source {
    /// Its name in messages.
    name: String,
    bytes: Vec<u8>,
    tree: Tree,
}

/// What becomes of a formatted text.
enum Output {
    Diff,
    Name,
    Text,
    InPlace,
}

struct Formatter<'a, 'w> {
    ev: Evaluator,
    flags: &'a Flags,
    context: &'a mut CueContext<'w>,
    /// True if any file was not formatted.
    found: bool,
}

/// Formats the files, or lists those that would change.
pub(super) fn run(flags: &Flags, context: &mut CueContext<'_>) -> Result<(), Failed> {
    let mut f = Formatter {
        ev: Evaluator::new(Arc::new(StandardLibrary)),
        flags,
        context,
        found: false,
    };
    if flags.files {
        f.files()?;
    } else {
        f.packages()?;
    }
    if flags.check && f.found {
        return Err(Failed);
    }
    Ok(())
}

/// Returns the formatted text of one file in a directory, or prints its errors.
pub(crate) fn formatted(directory: &Path, path: &str) -> Option<String> {
    let mut formatter = Formatter {
        ev: Evaluator::new(Arc::new(StandardLibrary)),
        flags: &Flags::default(),
        context: &mut CueContext {
            dir: directory.to_owned(),
            variables: Vec::new,
            language: String::new(),
            stdin: Vec::new,
            out: &mut std::io::sink(),
            err: &mut std::io::stderr(),
        },
        found: false,
    };
    let mut source = formatter
        .read(path.to_owned(), path, &Options::default())
        .ok()?;
    Some(formatter.text_of(&mut source))
}

impl Formatter<'_, '_> {
    fn packages(&mut self) -> Result<(), Failed> {
        let dir = self.context.dir.clone();
        let found = match pravo_cue_load::sources(&mut self.ev, &dir, &self.flags.args) {
            Ok(found) => found,
            Err(reports) => return Err(self.report(reports)),
        };
        for sources in found {
            let mut read = Vec::new();
            for name in &sources.files {
                read.push(self.read(name.clone(), name, &sources.options)?);
            }
            if sources.is_directory {
                let ev = &self.ev;
                let package = |s: &Source| {
                    let name = s.tree.package().map(|p| ev.names.get(p.name).to_owned());
                    name.filter(|n| n != "_").unwrap_or_default()
                };
                read.retain(|s| (sources.package.as_ref()).is_none_or(|p| *p == package(s)));
                read.sort_by_cached_key(package);
            }
            for source in read {
                self.source(source)?;
            }
        }
        Ok(())
    }

    fn files(&mut self) -> Result<(), Failed> {
        let here = [".".to_owned()];
        let args = if self.flags.args.is_empty() {
            &here
        } else {
            &self.flags.args[..]
        };
        if args.iter().any(|a| a.contains("...")) {
            self.context
                .report("--files takes files and directories, and no \"...\"\n");
            return Err(Failed);
        }
        for arg in args {
            if arg == "-" {
                self.file("-")?;
                continue;
            }
            let arg = clean(arg);
            let full = self.context.dir.join(&arg);
            if std::fs::symlink_metadata(&full).is_err() {
                let text = format!("lstat {arg}: no such file or directory\n");
                self.context.report(&text);
                return Err(Failed);
            }
            self.walk(&arg, true)?;
        }
        Ok(())
    }

    fn walk(&mut self, path: &str, top: bool) -> Result<(), Failed> {
        let full = self.context.dir.join(path);
        let directory = std::fs::symlink_metadata(&full).is_ok_and(|m| m.is_dir());
        if !directory {
            return if path.ends_with(".cue") {
                self.file(path)
            } else {
                Ok(())
            };
        }
        let name = path.rsplit('/').next().unwrap_or(path);
        if !top && (name == "cue.mod" || name.starts_with(['.', '_'])) {
            return Ok(());
        }
        let mut names: Vec<String> = match std::fs::read_dir(&full) {
            Ok(entries) => entries
                .filter_map(Result::ok)
                .filter_map(|e| e.file_name().into_string().ok())
                .collect(),
            Err(e) => {
                self.context.report(&format!("open {path}: {e}\n"));
                return Err(Failed);
            }
        };
        names.sort();
        for name in names {
            let inner = if path == "." {
                name
            } else {
                format!("{path}/{name}")
            };
            self.walk(&inner, false)?;
        }
        Ok(())
    }

    fn file(&mut self, path: &str) -> Result<(), Failed> {
        let source = self.read(path.to_owned(), path, &Options::default())?;
        self.source(source)
    }

    fn read(&mut self, name: String, path: &str, options: &Options) -> Result<Source, Failed> {
        let bytes = if path == "-" {
            (self.context.stdin)()
        } else {
            match std::fs::read(self.context.dir.join(path)) {
                Ok(bytes) => bytes,
                Err(e) => {
                    self.context.report(&format!("open {path}: {e}\n"));
                    return Err(Failed);
                }
            }
        };
        let decoded = pravo_cue_load::decode(&bytes);
        // Lines end in a line feed alone when they are written back.
        let text = decoded.text.replace("\r\n", "\n");
        let Ok(id) = self.ev.sources.add(name.as_str(), text) else {
            self.context.report(&format!("{name}: too large\n"));
            return Err(Failed);
        };
        if let Some(at) = decoded.bad {
            // Writing the file back would replace these bytes with other characters.
            let pos = Pos::new(self.ev.sources.get(id).base() + at as u32, Rel::None);
            let text = "illegal UTF-8 encoding; save the file as UTF-8".to_owned();
            return Err(self.report(vec![Report::of_syntax(&SyntaxError { pos, text })]));
        }
        let parsed = parse_file(&self.ev.sources, id, &mut self.ev.names, options);
        if parsed.errors.is_empty() {
            let tree = parsed.tree;
            return Ok(Source { name, bytes, tree });
        }
        let reports = parsed.errors.iter().map(Report::of_syntax).collect();
        Err(self.report(reports))
    }

    fn report(&mut self, mut reports: Vec<Report>) -> Failed {
        sort_reports(&mut reports, &self.ev.sources);
        let dir = self.context.dir.to_string_lossy().into_owned();
        let style = ReportStyle {
            directory: Some(&dir),
            group: None,
        };
        let text = write_reports(&reports, &self.ev.sources, style);
        self.context.report(&text);
        Failed
    }

    fn text_of(&mut self, source: &mut Source) -> String {
        let style = Style {
            simplify: self.flags.simplify,
            spaces: false,
        };
        if style.simplify {
            simplify_labels(&mut source.tree, &mut self.ev.names);
        }
        format(&source.tree, &self.ev.names, Node::File, style)
    }

    fn source(&mut self, mut source: Source) -> Result<(), Failed> {
        let text = self.text_of(&mut source).into_bytes();
        let is_changed = text != source.bytes;
        self.found |= is_changed;

        let name = self.relative(&source.name);
        let printed = match self.output(&source) {
            Output::Text => text,
            _ if !is_changed => return Ok(()),
            Output::Name => format!("{name}\n").into(),
            Output::Diff => [
                unified(&format!("{name}.orig"), &source.bytes, &name, &text),
                vec![b'\n'],
            ]
            .concat(),
            Output::InPlace => {
                return replace(&self.context.dir.join(&source.name), &text).map_err(|error| {
                    self.context
                        .report(&format!("open {}: {error}\n", source.name));
                    Failed
                });
            }
        };
        self.context.print(&printed);
        Ok(())
    }

    fn output(&self, source: &Source) -> Output {
        match self.flags {
            Flags { diff: true, .. } => Output::Diff,
            Flags { check: true, .. } => Output::Name,
            _ if source.name == "-" => Output::Text,
            _ => Output::InPlace,
        }
    }

    /// Returns a name relative to the working directory.
    fn relative(&self, name: &str) -> String {
        if !name.starts_with('/') {
            return name.to_owned();
        }
        relative(&self.context.dir.to_string_lossy(), name)
    }
}

/// Replaces the content of a file, and keeps its owner and its links. Where that can be done in one
/// step, a reader sees the old or the new text.
pub(crate) fn replace(path: &Path, content: &[u8]) -> std::io::Result<()> {
    let path: PathBuf = path.canonicalize()?;
    let old = std::fs::metadata(&path)?;
    if old.nlink() == 1 {
        match rename_over(&path, &old, content) {
            Err(error) if matches!(error.kind(), PermissionDenied | ResourceBusy) => {}
            result => return result,
        }
    }

    let mut file = std::fs::File::options().write(true).open(&path)?;
    file.write_all(content)?;
    file.set_len(content.len() as u64)?;
    file.sync_all()
}

fn rename_over(path: &Path, old: &std::fs::Metadata, content: &[u8]) -> std::io::Result<()> {
    let mut new = NewFile::beside(path, NewFile::PRIVATE)?;
    fchown(new.file(), Some(old.uid()), Some(old.gid()))?;
    new.file().set_permissions(old.permissions())?;
    new.with(content)?.synced()?.replace()
}
