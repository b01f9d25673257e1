//! The command line: flags, texts, prompts, signals and exit codes. Each command calls
//! `pravo_engine`, which holds the rules. Start with `command.rs`.

mod args;
mod command;
mod context;
mod exit;
mod interrupt;
mod printer;
mod render;
mod system;
mod ui;

use args::{Command, EarlyExit, Global, Parsed, Plugin};
use context::Context;
use exit::{Code, Failure};
use pravo_engine::LogMask;
use tracing::field::Field;
use tracing_subscriber::fmt::format::{Writer, debug_fn};
use tracing_subscriber::prelude::*;
use ui::Ui;

/// Runs the command line of this process and returns its exit code.
pub fn main() -> u8 {
    let log_mask = trace();
    let ui = Ui::default();
    let code = match system::arguments() {
        Ok(arguments) => dispatch(ui, &arguments, log_mask),
        Err(bad) => fail(ui, &Failure::new(bad)) as u8,
    };
    ui.end(code)
}

/// Sends log lines to standard error if `PRAVO_LOG` is set.
fn trace() -> Option<LogMask> {
    let filter = system::variable("PRAVO_LOG")?;
    let mask = LogMask::default();
    let shared = mask.clone();
    // These clients may log credentials and whole objects.
    let without_sdk = tracing_subscriber::filter::filter_fn(|line| {
        !["aws_", "oci_client"]
            .iter()
            .any(|it| line.target().starts_with(it))
    });
    tracing_subscriber::fmt()
        // HTTP/2 logs every frame, so it is shown only to those who name it.
        .with_env_filter(tracing_subscriber::EnvFilter::new(format!(
            "h2=off,{filter}"
        )))
        .fmt_fields(
            debug_fn(move |out, field, value| write_field(&shared, out, field, value))
                .delimited(" "),
        )
        .with_writer(std::io::stderr)
        .with_ansi(system::stderr_is_terminal() && system::variable("NO_COLOR").is_none())
        .finish()
        .with(without_sdk)
        .init();
    Some(mask)
}

/// Writes one field of a log line, with secrets masked and without escape sequences.
fn write_field(
    mask: &LogMask,
    out: &mut Writer<'_>,
    field: &Field,
    value: &dyn std::fmt::Debug,
) -> std::fmt::Result {
    let text = mask.mask(&format!("{value:?}")).replace('\x1b', "\\x1b");
    match field.name() {
        "message" => write!(out, "{text}"),
        name => write!(out, "{name}={text}"),
    }
}

fn dispatch(ui: Ui, arguments: &[String], log_mask: Option<LogMask>) -> u8 {
    let (program, words) = match arguments.split_first() {
        Some((program, words)) => (program.as_str(), words),
        None => ("", arguments),
    };
    if let Some(plugin) =
        command::plugin::called_as(program).or_else(|| command::plugin::asked_for(words))
    {
        return command::plugin::serve(plugin);
    }
    if let Some(words) = words_of_cue(words) {
        return cue(ui, words);
    }
    let Parsed { cli, recorded } = match args::parse(words) {
        Ok(parsed) => parsed,
        Err(EarlyExit::Help(text)) => {
            ui.result(&text);
            return Code::Done as u8;
        }
        Err(EarlyExit::Usage(text)) => {
            let json = words.iter().any(|w| w == "--json" || w == "-json");
            return fail(Ui { json, ..ui }, &Failure::new(text)) as u8;
        }
    };
    match cli.command {
        Command::Plugin(Plugin::Serve { name }) => command::plugin::serve(&name),
        Command::Completions { shell } => {
            ui.result(&command::shell::completions(shell));
            Code::Done as u8
        }
        Command::Manual { folder } => match command::shell::manual(&folder) {
            Ok(()) => Code::Done as u8,
            Err(failure) => fail(ui, &failure) as u8,
        },
        Command::Cue(inner) => match in_front_of_cue(&cli.global) {
            Ok(location) => cue(ui, &[location, inner.arguments].concat()),
            Err(failure) => fail(ui, &failure) as u8,
        },
        command => in_root(ui, cli.global, recorded, command, log_mask) as u8,
    }
}

/// Returns the arguments after `cue`. They are detected before the grammar is built, so that
/// editors can run `pravo cue` quickly.
fn words_of_cue(words: &[String]) -> Option<&[String]> {
    let (first, words) = words.split_first()?;
    (first == "cue" && !args::asks_for_help(words)).then_some(words)
}

/// Translates the global flags before `cue` into its arguments.
///
/// # Errors
/// Fails on tags, which belong after `cue`.
fn in_front_of_cue(global: &Global) -> Result<Vec<String>, Failure> {
    if !global.tags.is_empty() || global.inject_vars {
        let text = "tags for \"pravo cue\" go after its subcommand: pravo cue eval -t NAME=VALUE";
        return Err(Failure::new(text));
    }
    let root = global.root.display().to_string();
    Ok(if root == "." {
        Vec::new()
    } else {
        vec!["-C".to_owned(), root]
    })
}

/// Runs a `cue` command, which ignores roots and settings.
fn cue(ui: Ui, arguments: &[String]) -> u8 {
    let dir = match system::current_dir() {
        Ok(dir) => dir,
        Err(bad) => return fail(ui, &Failure::new(bad)) as u8,
    };
    let (mut out, mut err) = (ui::Output::new(), std::io::stderr());
    let language = system::variable("LC_ALL").or_else(|| system::variable("LANG"));
    command::cue::run(
        arguments,
        &mut command::cue::CueContext {
            dir,
            variables: || {
                system::plain_project(".")
                    .map(|it| it.system_variables())
                    .unwrap_or_default()
            },
            language: language.unwrap_or_default(),
            stdin: ui::stdin,
            out: &mut out,
            err: &mut err,
        },
    )
}

fn in_root(
    ui: Ui,
    mut global: Global,
    recorded: String,
    command: Command,
    log_mask: Option<LogMask>,
) -> Code {
    if let Command::Adopt(args::Adopt { dir: Some(dir), .. }) = &command {
        global.root.push(dir);
    }
    let json = global.json;
    let events = json && matches!(command, Command::Apply(_) | Command::Destroy(_));
    let ui = Ui {
        json,
        events,
        is_reserved: command.reserves_output(),
        quiet: matches!(command, Command::Why(_)),
        ..ui
    };
    ui.emit([render::events::version()]);
    let code = match Context::enter(global, recorded, ui, log_mask) {
        Ok(context) => {
            command::run(&context, command).unwrap_or_else(|failure| fail(context.ui, &failure))
        }
        Err(failure) => fail(ui, &failure),
    };
    ui.emit([render::events::end(code)]);
    code
}

/// Prints a failure, and also its JSON document if JSON was requested.
fn fail(ui: Ui, failure: &Failure) -> Code {
    if ui.json && !ui.events {
        ui.result(&exit::document(failure));
    }
    for error in &failure.errors {
        ui.report(error);
    }
    failure.code
}
