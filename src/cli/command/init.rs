//! `pravo init`: makes the module file, installs the providers, writes a CUE package for each.

use crate::args::Init;
use crate::context::Context;
use crate::exit::{Code, Failure};
use pravo_engine::init::{InitOptions, MODULE, Report, init};

/// Runs the command.
pub(super) fn run(context: &Context, arguments: &Init) -> Result<Code, Failure> {
    let mut options = InitOptions::default();
    options.upgrade = arguments.upgrade;
    options.backend = context.global.folder.backend.clone();
    let report = init(&context.project, &options)?;
    context.report(&text(&report), &document(&report));
    Ok(Code::Done)
}

fn text(report: &Report) -> String {
    let mut out = String::new();
    if report.was_incomplete {
        out.push_str(
            "Configuration does not load yet; generating schemas for the declared providers \
                 first.\n",
        );
    }
    out.push_str("Providers:\n");
    for (found, origin) in &report.providers {
        let located = &found.located;
        let version = match located.version.as_str() {
            "" => String::new(),
            version => format!(" v{version}"),
        };
        out.push_str(&format!("  {}{version} ({origin})\n", located.source));
    }
    if report.created_module {
        out.push_str(&format!("Created {MODULE}\n"));
    }
    for directory in &report.wrote {
        out.push_str(&format!("Wrote {directory}\n"));
    }
    out.push_str(if report.loads {
        "\npravo has been initialised. Run \"pravo plan\" to see what it would do.\n"
    } else {
        "\nThe providers are there. Mend the errors of the specification, then run \"pravo \
             plan\".\n"
    });
    out
}

fn document(report: &Report) -> serde_json::Value {
    let providers = report.providers.iter().map(|(found, origin)| {
        let located = &found.located;
        serde_json::json!({
                        "source": located.source.to_string(),
                        "version": located.version,
                        "origin": origin,
        })
    });
    serde_json::json!({
        "providers": providers.collect::<Vec<_>>(),
        "created_module": report.created_module,
        "wrote": report.wrote,
        "loads": report.loads,
    })
}
