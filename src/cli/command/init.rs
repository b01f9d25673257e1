//! `pravo init`: makes the module file, installs the providers, writes a CUE package for each.

use crate::args::Init;
use crate::context::Context;
use crate::exit::{Code, Failure};
use crate::report::Outcome;
use pravo_engine::{InitOptions, InitReport};
use serde_json::json;

/// Runs the command.
pub(super) fn run(context: &Context, arguments: &Init) -> Result<Code, Failure> {
    let report = context
        .project
        .init_with_report(&options(context, arguments))?;
    context.reporter.outcome(
        Outcome::Initialised(&report),
        &text(&report),
        &json!(report),
    );
    Ok(Code::Done)
}

pub(super) fn options(context: &Context, arguments: &Init) -> InitOptions {
    let mut options = InitOptions::default();
    options.upgrade = arguments.upgrade;
    options.test_directory.clone_from(&arguments.test_directory);
    let flags = &context.global.folder;
    options.backend = flags.backend.clone();
    options.backend_change = flags.backend_change;
    options.plugin_dirs = flags.plugin_dirs.clone();
    options.is_lock_file_readonly = flags.is_lock_file_readonly;
    options.keeps_modules = flags.keeps_modules;
    options
}

/// Runs `get`.
pub(super) fn get(context: &Context, update: bool) -> Result<Code, Failure> {
    let mut options = InitOptions::default();
    options.upgrade = update;
    context.project.install_modules(&options)?;
    context.report("", &json!({}));
    Ok(Code::Done)
}

fn text(report: &InitReport) -> String {
    let mut out = String::new();
    if report.was_incomplete {
        out.push_str(
            "Configuration does not load yet; generating schemas for the declared providers \
                 first.\n",
        );
    }
    out.push_str("Providers:\n");
    for provider in &report.providers {
        let origin = &provider.origin;
        let version = match provider.version.as_str() {
            "" => String::new(),
            version => format!(" v{version}"),
        };
        out.push_str(&format!("  {}{version} ({origin})\n", provider.source));
    }
    if let Some(dialect) = report.dialect {
        out.push_str(&format!("The folder is read as {dialect} reads it.\n"));
    }
    if report.created_module {
        out.push_str("Created cue.mod/module.cue\n");
    }
    for directory in &report.wrote {
        out.push_str(&format!("Wrote {directory}\n"));
    }
    out.push_str(if report.loads {
        "\npravo has been initialised. Run \"pravo plan\" to see what it would do.\n"
    } else {
        "\nThe providers are there. Fix the errors above, then run \"pravo \
             plan\".\n"
    });
    out
}

/// Runs `providers lock`.
pub(super) fn lock(
    context: &Context,
    arguments: crate::args::ProvidersLock,
) -> Result<Code, Failure> {
    let mut options = pravo_engine::ProviderLockOptions::default();
    options.providers = arguments.providers;
    options.platforms = arguments.platform;
    options.fs_mirror = arguments.fs_mirror;
    options.net_mirror = arguments.net_mirror;

    let locked = context.project.lock_providers(&options)?;
    for (source, version) in &locked {
        context.ui.say(&format!("Locked {source} {version}\n"));
    }
    if locked.is_empty() {
        context
            .ui
            .say("This folder needs no provider that can be locked.\n");
    }
    Ok(Code::Done)
}
