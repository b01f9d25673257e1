//! `pravo fmt`: lays out files of both languages, with the flags of `tofu fmt`. It needs no root.

mod stray;

use super::cue;
use crate::args::{Fmt, GlobalFlags};
use crate::compat_mode::CompatMode;
use crate::exit::Code;
use crate::ui::{self, Ui};
use pravo_cue_load::path::{clean, relative};
use pravo_engine::{Diagnostic, Position};
use std::fs;
use std::io::Write;
use std::path::PathBuf;

/// The exit code of `-check` if a file would change.
const UNFORMATTED: u8 = 3;

const HCL_ENDINGS: [&str; 5] = [".tf", ".tofu", ".tfvars", ".tftest.hcl", ".tofutest.hcl"];

struct Formatter<'a> {
    ui: Ui,
    arguments: &'a Fmt,
    root: PathBuf,
    /// True if `.cue` files are formatted too. A check that passes with OpenTofu must not fail on
    /// them.
    takes_cue: bool,
    /// True if the current file has bytes that are not UTF-8.
    has_stray_bytes: bool,
    has_changes: bool,
    has_failed: bool,
}

/// Runs the command, and returns its exit code.
pub(crate) fn run(ui: Ui, global: &GlobalFlags, arguments: &Fmt) -> u8 {
    let mut formatter = Formatter {
        ui,
        arguments,
        root: global
            .root
            .canonicalize()
            .unwrap_or_else(|_| global.root.clone()),
        takes_cue: global.compat_mode == CompatMode::Pravo,
        has_stray_bytes: false,
        has_changes: false,
        has_failed: false,
    };

    match &arguments.paths[..] {
        [] => formatter.directory("."),
        [dash] if dash == "-" => formatter.standard_input(),
        paths => paths.iter().for_each(|path| formatter.target(path)),
    }

    if formatter.has_failed {
        Code::Error as u8
    } else if formatter.has_changes && arguments.check {
        UNFORMATTED
    } else {
        Code::Done as u8
    }
}

impl Formatter<'_> {
    fn standard_input(&mut self) {
        let Some((old, new)) = self.of_hcl("<stdin>", ui::stdin()) else {
            return;
        };
        self.has_changes = old != new;

        if self.arguments.diff {
            self.print_diff("<stdin>", &old, &new);
        } else if !self.arguments.check {
            self.print_text(&new);
        }
    }

    fn target(&mut self, given: &str) {
        let path = if given.starts_with('/') {
            relative(&self.root.to_string_lossy(), given)
        } else {
            clean(given)
        };

        match fs::metadata(self.root.join(&path)) {
            Ok(found) if found.is_dir() => self.directory(&path),
            Ok(_) if self.takes(&path) => self.file(&path),
            Ok(_) => self.fail(format!(
                "{path} can't be formatted; want a file whose name ends in {}",
                HCL_ENDINGS.join(", ")
            )),
            Err(error) => self.fail(format!("cannot read {path}: {error}")),
        }
    }

    fn takes(&self, name: &str) -> bool {
        HCL_ENDINGS.iter().any(|it| name.ends_with(it)) || self.takes_cue && name.ends_with(".cue")
    }

    fn directory(&mut self, directory: &str) {
        let listed = fs::read_dir(self.root.join(directory));
        let mut entries: Vec<_> = match listed.and_then(Iterator::collect) {
            Ok(entries) => entries,
            Err(error) => return self.fail(format!("cannot read {directory}: {error}")),
        };
        entries.sort_by_key(fs::DirEntry::file_name);

        for entry in entries {
            let name = entry.file_name().to_string_lossy().into_owned();
            let is_of_editor = name.ends_with('~') || name.starts_with('#') && name.ends_with('#');
            if name.starts_with('.') || is_of_editor || name == "cue.mod" {
                continue;
            }

            // A link to a directory is not followed.
            let path = clean(&format!("{directory}/{name}"));
            if entry.file_type().is_ok_and(|it| it.is_dir()) {
                if self.arguments.recursive {
                    self.directory(&path);
                }
            } else if self.takes(&name) {
                self.file(&path);
            }
        }
    }

    fn file(&mut self, path: &str) {
        let texts = match fs::read(self.root.join(path)) {
            Ok(bytes) if path.ends_with(".cue") => self.of_cue(path, &bytes),
            Ok(bytes) => self.of_hcl(path, bytes),
            Err(error) => return self.fail(format!("cannot read {path}: {error}")),
        };
        let Some((old, new)) = texts else {
            return;
        };

        let Fmt {
            check,
            diff,
            no_list,
            no_write,
            ..
        } = *self.arguments;
        if no_list && no_write && !diff && !check {
            return self.print_text(&new);
        }
        if old == new {
            return;
        }

        self.has_changes = true;
        if !no_list {
            self.ui.result(&format!("{path}\n"));
        }
        if diff {
            self.print_diff(path, &old, &new);
        }
        if !check
            && !no_write
            && let Err(error) = cue::replace(&self.root.join(path), &self.bytes_of(&new))
        {
            self.fail(format!("cannot write {path}: {error}"));
        }
    }

    /// Returns the text of a file before and after, or reports its error.
    fn of_hcl(&mut self, path: &str, bytes: Vec<u8>) -> Option<(String, String)> {
        let text = String::from_utf8(bytes);
        self.has_stray_bytes = text.is_err();
        let Some(old) = text.map_or_else(|it| stray::to_text(it.as_bytes()), Some) else {
            self.fail(format!("{path} is not UTF-8; save it as UTF-8"));
            return None;
        };

        match pravo_hcl::format(&old) {
            Ok(new) => Some((old, new)),
            Err(error) => {
                let position = Position {
                    file: path.into(),
                    line: u32::try_from(error.line).unwrap_or(u32::MAX),
                    column: u32::try_from(error.column).unwrap_or(u32::MAX),
                };
                self.ui
                    .report(&Diagnostic::error(error.message).at(Some(&position)));
                self.has_failed = true;
                None
            }
        }
    }

    /// Like [`Formatter::of_hcl`], for CUE.
    fn of_cue(&mut self, path: &str, bytes: &[u8]) -> Option<(String, String)> {
        self.has_stray_bytes = false;
        let new = cue::formatted(&self.root, path);
        self.has_failed |= new.is_none();
        Some((String::from_utf8_lossy(bytes).into_owned(), new?))
    }

    fn bytes_of(&self, text: &str) -> Vec<u8> {
        if self.has_stray_bytes {
            stray::to_bytes(text)
        } else {
            text.as_bytes().to_vec()
        }
    }

    fn print_text(&self, text: &str) {
        let text = format!("{}\n", text.strip_suffix('\n').unwrap_or(text));
        if !self.has_stray_bytes {
            return self.ui.verbatim(&text);
        }

        // `Output` remembers a failed write for the exit code, so the results can be ignored here.
        let mut output = ui::Output::new();
        let _ = output.write_all(&self.bytes_of(&text));
        let _ = output.flush();
    }

    fn print_diff(&self, path: &str, old: &str, new: &str) {
        let diff = cue::unified(
            &format!("old/{path}"),
            old.as_bytes(),
            &format!("new/{path}"),
            new.as_bytes(),
        );

        // The first line is that of Go's own diffs.
        let diff = String::from_utf8_lossy(&diff);
        self.ui
            .verbatim(diff.split_once('\n').unwrap_or_default().1);
    }

    fn fail(&mut self, problem: String) {
        self.ui.report(&Diagnostic::error(problem));
        self.has_failed = true;
    }
}
