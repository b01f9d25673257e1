//! `pravo cue eval|export|vet|def|fmt`: the commands, streams and exit codes of the `cue` command.

mod diff;
mod encode;
mod evaluate;
mod flags;
mod fmt;
mod inputs;
mod place;
mod vet;

pub(crate) use diff::unified;
pub(crate) use fmt::{formatted, replace};

use flags::{CueCommand, Flags};
use std::io::Write;
use std::path::PathBuf;

/// The environment and streams of the command.
pub(crate) struct CueContext<'a> {
    /// The working directory, absolute.
    pub(crate) dir: PathBuf,
    /// Finds the system variables by name, for `-T`.
    pub(crate) variables: fn() -> Vec<(String, String)>,
    /// The language of messages: the value of `LC_ALL` or `LANG`.
    pub(crate) language: String,
    /// Reads the whole standard input.
    pub(crate) stdin: fn() -> Vec<u8>,
    /// Standard output.
    pub(crate) out: &'a mut dyn Write,
    /// Standard error.
    pub(crate) err: &'a mut dyn Write,
}

impl CueContext<'_> {
    /// Writes to standard output; a reader that went away is no error.
    fn print(&mut self, text: &[u8]) {
        let _ = self.out.write_all(text);
    }

    /// Writes to standard error.
    fn report(&mut self, text: &str) {
        let _ = self.err.write_all(text.as_bytes());
    }
}

/// The command failed, and its error has been printed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Failed;

/// An error message that is still to be printed.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Message(pub(crate) String);

/// Commands of `cue` that are not built in.
const ABSENT: &[&str] = &[
    "cmd",
    "completion",
    "exp",
    "fix",
    "get",
    "help",
    "import",
    "init",
    "login",
    "lsp",
    "mod",
    "refactor",
    "trim",
    "version",
];

/// Runs the command line behind `pravo cue` and returns the exit code: 0 or 1.
pub(crate) fn run(args: &[String], context: &mut CueContext<'_>) -> u8 {
    let result = dispatch(args, context);
    let _ = context.out.flush();
    match result {
        Ok(()) => 0,
        Err(Message(text)) => {
            if !text.is_empty() {
                context.report(&text);
                if !text.ends_with('\n') {
                    context.report("\n");
                }
            }
            1
        }
    }
}

fn dispatch(args: &[String], context: &mut CueContext<'_>) -> Result<(), Message> {
    let args = change_dir(args, context)?;
    let Some((command, rest)) = args.split_first() else {
        return Err(Message(
            "want one of eval, export, vet, def, fmt".to_owned(),
        ));
    };
    let command = command.as_str();
    if command.starts_with('-') {
        return match flags::parse(CueCommand::None, &args) {
            Err(text) => Err(Message(text)),
            Ok(_) => Err(Message(
                "want one of eval, export, vet, def, fmt".to_owned(),
            )),
        };
    }
    let word = match command {
        "eval" => CueCommand::Eval,
        "export" => CueCommand::Export,
        "vet" => CueCommand::Vet,
        "def" => CueCommand::Def,
        "fmt" => CueCommand::Fmt,
        _ if ABSENT.contains(&command) => {
            return Err(Message(format!(
                "the command \"cue {command}\" is not built in"
            )));
        }
        _ => {
            return Err(Message(format!(
                "unknown command \"{command}\" for \"cue\""
            )));
        }
    };
    let flags: Flags = flags::parse(word, rest).map_err(Message)?;
    let done = match word {
        CueCommand::Vet => vet::run(&flags, context),
        CueCommand::Fmt => fmt::run(&flags, context),
        _ => evaluate::run(word, &flags, context),
    };
    done.map_err(|Failed| Message(String::new()))
}

/// Handles a leading `-C dir`.
fn change_dir<'a>(
    args: &'a [String],
    context: &mut CueContext<'_>,
) -> Result<Vec<String>, Message> {
    let (dir, rest): (Option<&'a str>, &[String]) = match args {
        [flag, dir, rest @ ..] if flag == "-C" || flag == "--chdir" => (Some(dir), rest),
        [flag, rest @ ..] => {
            let value = flag
                .strip_prefix("--chdir=")
                .or_else(|| flag.strip_prefix("-C=").or_else(|| flag.strip_prefix("-C")));
            match value.filter(|v| !v.is_empty()) {
                Some(dir) => (Some(dir), rest),
                None => (None, args),
            }
        }
        [] => (None, args),
    };
    let Some(dir) = dir else {
        return Ok(rest.to_vec());
    };
    let full = context.dir.join(dir);
    match full.canonicalize() {
        Ok(path) if path.is_dir() => context.dir = path,
        Ok(_) => return Err(Message(format!("chdir {dir}: not a directory"))),
        Err(_) => return Err(Message(format!("chdir {dir}: no such file or directory"))),
    }
    Ok(rest.to_vec())
}
