//! The command line: flags, texts, prompts, signals and exit codes.
//!
//! The binary calls [`main`], which picks a command and turns its result into an exit code. Every
//! rule about plans and states is in `pravo_engine`, so that a program which uses the library can't
//! get around it.
//!
//! Whatever fails, `--json` still prints its one document, and a stream of events still has its
//! end.
//!
//! Under the name `tofu` it behaves like OpenTofu; see `compat_mode.rs`.
//!
//! Read next: `command.rs` has one file for each command, and `context.rs` opens the project.

mod args;
mod command;
mod compat_mode;
mod context;
mod exit;
mod interrupt;
mod logging;
mod printer;
mod progress;
mod question;
mod report;
mod system;
mod ui;

use args::{Command, EarlyExit, GlobalFlags, ParsedCommand, Plugin};
use compat_mode::CompatMode;
use context::Context;
use exit::{Code, Failure};
use pravo_engine::LogMask;
use std::panic::resume_unwind;
use std::sync::Arc;
use ui::Ui;

/// The stack of the thread that runs a command, in bytes.
const STACK_BYTES: usize = 8 << 20;

/// Runs the command line of this process and returns its exit code. `commit` is the one that the
/// binary was built from.
pub fn main(commit: Option<&str>) -> u8 {
    // The evaluators map a new stack when little is left. For the main thread, musl reports only
    // the part that is in use, so they would map one for almost every expression.
    std::thread::scope(|scope| {
        let builder = std::thread::Builder::new()
            .name("command".to_owned())
            .stack_size(STACK_BYTES);
        match builder.spawn_scoped(scope, || run_command_line(commit)) {
            Ok(thread) => thread.join().unwrap_or_else(|panic| resume_unwind(panic)),
            Err(_) => run_command_line(commit),
        }
    })
}

fn run_command_line(commit: Option<&str>) -> u8 {
    let ui = Ui::default();
    system::allow_more_open_files();

    let code = match system::arguments() {
        Ok(arguments) => dispatch(ui, &arguments, commit),
        Err(problem) => fail(ui, &Failure::new(problem)) as u8,
    };
    ui.end(code)
}

fn dispatch(ui: Ui, arguments: &[String], commit: Option<&str>) -> u8 {
    let program = arguments.first().map_or("", String::as_str);
    let words = arguments.get(1..).unwrap_or_default();

    // Plugins and editors start pravo often, so they are served before the grammar is built.
    let plugin = command::plugin::called_as(program).or_else(|| command::plugin::asked_for(words));
    if let Some(name) = plugin {
        logging::start().ok();
        return command::plugin::serve(name);
    }

    let started = CompatMode::asked_for(program).and_then(|it| Ok((it, logging::start()?)));
    match started {
        Ok((CompatMode::Pravo, log_mask)) => run(ui, words, CompatMode::Pravo, log_mask, commit),
        // "tofu -install-autocomplete" makes the shell start the program for each Tab.
        Ok(_) if system::variable("COMP_LINE").is_some() => Code::Done as u8,
        Ok((wanted, log_mask)) => run(
            ui,
            &args::with_version_command(words),
            wanted,
            log_mask,
            commit,
        ),
        Err(problem) => fail(ui, &Failure::new(problem)) as u8,
    }
}

fn run(
    ui: Ui,
    words: &[String],
    wanted: CompatMode,
    log_mask: Option<LogMask>,
    commit: Option<&str>,
) -> u8 {
    if let [first, rest @ ..] = words
        && first == "cue"
        && !args::asks_for_help(rest)
    {
        return run_cue(ui, rest);
    }

    let compat_mode = args::compat_mode(words, wanted);
    let ParsedCommand { cli, recorded } = match args::parse(words, compat_mode) {
        Ok(parsed) => parsed,
        Err(early) => return exit_early(ui, early, words, compat_mode) as u8,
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
        Command::Cue(inner) => match flags_for_cue(&cli.global) {
            Ok(flags) => run_cue(ui, &[flags, inner.arguments].concat()),
            Err(failure) => fail(ui, &failure) as u8,
        },
        Command::Version if wanted == CompatMode::OpenTofu => {
            command::version::as_opentofu(ui, &cli.global, commit);
            Code::Done as u8
        }
        Command::Version => {
            command::version::print(ui, &cli.global, commit);
            Code::Done as u8
        }
        Command::Fmt(ref arguments) => {
            command::fmt::run(Ui::new(&cli.global, &cli.command), &cli.global, arguments)
        }
        command => run_in_root(cli.global, recorded, command, log_mask).in_mode(compat_mode) as u8,
    }
}

/// Opens the project and runs a command on it. `recorded` is the command line for locks and the
/// log.
fn run_in_root(
    mut global: GlobalFlags,
    recorded: String,
    command: Command,
    log_mask: Option<LogMask>,
) -> Code {
    if let Command::Adopt(args::Adopt { dir: Some(dir), .. }) = &command {
        global.root.push(dir);
    }

    let ui = Ui::new(&global, &command);
    let reporter = report::pick(ui, &global, &command);

    reporter.begin();
    let code = Context::enter(
        global,
        &command,
        recorded,
        ui,
        Arc::clone(&reporter),
        log_mask,
    )
    .and_then(|context| command::run(&context, command))
    .unwrap_or_else(|failure| reporter.failure(&failure));
    reporter.end(code);

    code
}

/// Prints the help, or the mistake in the command line.
fn exit_early(ui: Ui, early: EarlyExit, words: &[String], compat_mode: CompatMode) -> Code {
    match early {
        EarlyExit::Help(text) => {
            ui.result(&text);
            Code::Done
        }
        EarlyExit::Usage(text) => {
            // The flags did not parse, but a script still expects JSON.
            let json = words.iter().any(|word| word == "--json" || word == "-json");
            report::plain(ui, json && compat_mode == CompatMode::Pravo).failure(&Failure::new(text))
        }
    }
}

/// Runs a `cue` command, which ignores roots and settings.
fn run_cue(ui: Ui, arguments: &[String]) -> u8 {
    let dir = match system::current_dir() {
        Ok(dir) => dir,
        Err(problem) => return fail(ui, &Failure::new(problem)) as u8,
    };
    let language = system::variable("LC_ALL").or_else(|| system::variable("LANG"));

    let mut context = command::cue::CueContext {
        dir,
        variables: || {
            system::plain_project(".")
                .map(|it| it.system_variables())
                .unwrap_or_default()
        },
        language: language.unwrap_or_default(),
        stdin: ui::stdin,
        out: &mut ui::Output::new(),
        err: &mut std::io::stderr(),
    };
    command::cue::run(arguments, &mut context)
}

/// Translates the global flags before `cue` into its arguments.
///
/// # Errors
/// Fails on tags, which belong after `cue`.
fn flags_for_cue(global: &GlobalFlags) -> Result<Vec<String>, Failure> {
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

/// Prints a failure as text.
fn fail(ui: Ui, failure: &Failure) -> Code {
    report::plain(ui, false).failure(failure)
}
