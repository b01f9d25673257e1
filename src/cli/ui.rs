//! Writes to the terminal. Results and progress go to standard output, and warnings and errors to
//! standard error. With `--json`, standard output has only the document.
//!
//! Control characters are escaped here, so no text from a state, a plan or a provider can control
//! the terminal. Line breaks are escaped where text is put into a line, by
//! [`pravo_render::text::one_line`].

use crate::args::{ColorMode, Command, GlobalFlags};
use crate::exit::Code;

use crate::system;
use pravo_engine::{Diagnostic, TextOptions};
use pravo_render::diagnostic::{for_editor, for_log, for_terminal};
use pravo_render::paint::Paint;
use std::io::{self, ErrorKind, Write};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicUsize, Ordering};

/// The first write to standard output that failed. There is one standard output, so there is one
/// of these.
static FAILED: OnceLock<io::Error> = OnceLock::new();

/// The maximum number of excerpts that a command prints. Each one reads its file.
const MAX_EXCERPTS: usize = 100;

/// The number of excerpts so far.
static EXCERPTS: AtomicUsize = AtomicUsize::new(0);

/// The two output streams of a command. A closed pipe is not an error, so an apply continues
/// without a reader.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Ui {
    /// Colours of results.
    pub(crate) paint: Paint,
    /// Colours of warnings and errors.
    pub(crate) error_paint: Paint,
    /// The form of warnings and errors.
    pub(crate) error_form: ErrorForm,
    /// If true, standard output is kept for a document or a protocol.
    pub(crate) is_reserved: bool,
    /// True if progress is left out.
    pub(crate) quiet: bool,
    /// If true, plans show all unchanged values.
    pub(crate) verbose: bool,
    /// If true, plans show their summaries in place of their diffs.
    pub(crate) summary: bool,
}

/// A form in which warnings and errors are printed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum ErrorForm {
    /// Without their lines of source.
    #[default]
    Log,
    /// With them.
    Excerpt,
    /// As OpenTofu does.
    OpenTofu,
    /// One line each, for an editor.
    Line,
}

impl ErrorForm {
    fn of(global: &GlobalFlags, command: &Command) -> Self {
        match command {
            Command::Test(_) => Self::Excerpt,
            Command::Validate(it) if it.format.is_some() => Self::Line,
            _ if global.prints_as_opentofu() => Self::OpenTofu,
            _ if system::stderr_is_terminal() && system::variable("CI").is_none() => Self::Excerpt,
            _ => Self::Log,
        }
    }
}

impl Ui {
    /// Returns the streams that a command and its flags ask for.
    pub(crate) fn new(global: &GlobalFlags, command: &Command) -> Self {
        let colour = |terminal: bool| match global.color {
            _ if global.no_color => false,
            ColorMode::Always => true,
            ColorMode::Never => false,
            ColorMode::Auto => terminal && system::variable("NO_COLOR").is_none(),
        };
        Self {
            paint: Paint {
                on: colour(system::stdout_is_terminal()),
            },
            error_paint: Paint {
                on: colour(system::stderr_is_terminal()),
            },
            error_form: ErrorForm::of(global, command),
            quiet: global.quiet || matches!(command, Command::Why(_)),
            verbose: global.verbose > 0,
            summary: command.wants_summary(),
            is_reserved: global.json || command.reserves_output(),
        }
    }

    /// Returns the options for rendering plans.
    pub(crate) fn text_options(self) -> TextOptions {
        let mut options = TextOptions::default();
        options.color = self.paint.on;
        options.verbose = self.verbose;
        options.summary = self.summary;
        options
    }

    /// Returns true unless standard output is kept for a document.
    pub(crate) fn is_for_people(self) -> bool {
        !self.is_reserved
    }

    /// Prints a result. A failed write is reported later, by [`Ui::end`].
    pub(crate) fn result(self, text: &str) {
        self.raw(&self.paint.printable(text));
    }

    /// Prints the text of a file: as it is for a program, and escaped for a terminal.
    pub(crate) fn verbatim(self, text: &str) {
        if system::stdout_is_terminal() {
            self.result(text);
        } else {
            self.raw(text);
        }
    }

    /// Prints to standard output without escaping anything.
    pub(crate) fn raw(self, text: &str) {
        let mut out = io::stdout().lock();
        remember(out.write_all(text.as_bytes()).and_then(|()| out.flush()));
    }

    /// Prints text for people: on standard error where standard output is kept for a document.
    pub(crate) fn say(self, text: &str) {
        if self.is_for_people() {
            self.result(text);
        } else if !text.trim().is_empty() {
            self.note(text.trim_matches('\n'));
        }
    }

    /// Returns `code`, or the code for an error if any output was lost.
    pub(crate) fn end(self, code: u8) -> u8 {
        let Some(error) = FAILED.get() else {
            return code;
        };
        let text = format!("standard output could not be written: {error}");
        self.report(&Diagnostic::error(text));
        let good = [Code::Done as u8, Code::Changes as u8];
        if good.contains(&code) {
            Code::Error as u8
        } else {
            code
        }
    }

    /// Prints a line of progress.
    pub(crate) fn progress(self, line: &str) {
        if self.quiet {
            return;
        }
        if self.is_for_people() {
            self.result(&format!("{line}\n"));
        } else {
            self.note(line);
        }
    }

    /// Prints a line that is neither result nor progress.
    pub(crate) fn note(self, line: &str) {
        let mut out = io::stderr().lock();
        let _ = writeln!(out, "{}", self.paint.printable(line));
    }

    /// Prints an error or a warning.
    pub(crate) fn report(self, diagnostic: &Diagnostic) {
        let text = match self.error_form {
            ErrorForm::Log => for_log(diagnostic, self.error_paint, &source_to_quote),
            ErrorForm::Excerpt => for_terminal(diagnostic, self.error_paint, &source_to_quote),
            ErrorForm::OpenTofu => {
                pravo_render::terraform_text::diagnostic::text(diagnostic, self.error_paint)
            }
            ErrorForm::Line => for_editor(diagnostic),
        };
        let mut out = io::stderr().lock();
        let _ = out.write_all(self.error_paint.printable(&text).as_bytes());
    }

    /// Prints a warning of a stored plan with its text, so that it reaches whoever reviews that.
    pub(crate) fn quote_warning(self, text: &str) {
        if !self.is_for_people() {
            return self.warn(text);
        }
        let heading = self.paint.yellow("Warning:");
        self.result(&format!("{heading} {}\n", text.replace('\n', "\n  ")));
    }

    /// Prints a warning of one line.
    pub(crate) fn warn(self, line: &str) {
        self.report(&Diagnostic::warning(line));
    }
}

/// The size of the largest file that an error quotes.
const MAX_QUOTED_BYTES: u64 = 2 << 20;

/// Like [`read_source`], until a command has printed too many excerpts.
pub(crate) fn source_to_quote(file: &str) -> Option<String> {
    let is_allowed = EXCERPTS.fetch_add(1, Ordering::Relaxed) < MAX_EXCERPTS;
    is_allowed.then(|| read_source(file)).flatten()
}

/// Reads a file that a position names, unless it is too large to scan for secrets. The working
/// directory is the root.
pub(crate) fn read_source(file: &str) -> Option<String> {
    let about = std::fs::metadata(file).ok()?;
    if !about.is_file() || about.len() > MAX_QUOTED_BYTES {
        return None;
    }
    Some(pravo_cue_load::decode(std::fs::read(file).ok()?).text)
}

/// Remembers the first failed write. A closed pipe does not count.
fn remember<T>(written: io::Result<T>) {
    if let Err(error) = written
        && error.kind() != ErrorKind::BrokenPipe
    {
        // Only the first failure is reported.
        let _ = FAILED.set(error);
    }
}

/// Standard output, for a command that writes the bytes of another program.
pub(crate) struct Output(io::BufWriter<io::Stdout>);

impl Output {
    /// Creates a buffered writer for standard output.
    pub(crate) fn new() -> Self {
        Self(io::BufWriter::new(io::stdout()))
    }
}

impl Write for Output {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        remember(self.0.write_all(bytes));
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        remember(self.0.flush());
        Ok(())
    }
}

/// Returns one line of standard input without its end; `None` if there is none.
pub(crate) fn line() -> Option<String> {
    let mut line = String::new();
    let read = io::stdin().read_line(&mut line).ok()?;
    (read > 0).then(|| line.trim_end_matches(['\r', '\n']).to_owned())
}

/// Returns all of standard input.
pub(crate) fn stdin() -> Vec<u8> {
    let mut bytes = Vec::new();
    let _ = io::Read::read_to_end(&mut io::stdin(), &mut bytes);
    bytes
}
