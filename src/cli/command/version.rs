//! `pravo version`, in both voices.

use crate::args::Global;
use crate::context::Context;
use crate::exit::{Code, Failure};
use crate::system;
use crate::ui::Ui;
use pravo_render::terraform_json::TERRAFORM_VERSION;
use pravo_render::text::pretty_json;
use serde_json::json;
use std::env::consts::{ARCH, OS};

const VERSION: &str = env!("CARGO_PKG_VERSION");

pub(super) fn run(context: &Context) -> Result<Code, Failure> {
    context.report(&format!("pravo {VERSION}\n"), &json!({"version": VERSION}));
    Ok(Code::Done)
}

/// Prints the release of OpenTofu that pravo stands in for, and its own. Clients ask this first and
/// in any directory, so nothing can make it fail.
pub(crate) fn as_opentofu(ui: Ui, global: &Global) {
    let project = system::plain_project(&global.root).filter(|it| !it.is_cue());
    let project = project.map(|it| it.with_options(|options| options.shares_lock_file = true));
    let providers = project.and_then(|it| it.locked_providers().ok());
    let providers = providers.unwrap_or_default();

    if global.json {
        return ui.result(&pretty_json(&json!({
            "terraform_version": TERRAFORM_VERSION,
            "platform": platform(),
            "provider_selections": providers,
            "pravo_version": VERSION,
        })));
    }

    ui.result(&format!(
        "OpenTofu v{TERRAFORM_VERSION}\non {}\n",
        platform()
    ));
    ui.result(&format!(
        "This is pravo {VERSION}, which stands in for OpenTofu.\n"
    ));
    for (source, version) in providers {
        ui.result(&format!("+ provider {source} v{version}\n"));
    }
}

/// Returns the platform as Go names it.
fn platform() -> String {
    let system = if OS == "macos" { "darwin" } else { OS };
    let processor = match ARCH {
        "x86_64" => "amd64",
        "aarch64" => "arm64",
        other => other,
    };
    format!("{system}_{processor}")
}
