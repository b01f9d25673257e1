//! `pravo version`, in its own form and in OpenTofu's.

use crate::args::GlobalFlags;
use crate::system;
use crate::ui::Ui;
use pravo_render::terraform_json::TERRAFORM_VERSION;
use pravo_render::text::pretty_json;
use serde_json::json;
use std::env::consts::{ARCH, OS};

const VERSION: &str = env!("CARGO_PKG_VERSION");

pub(crate) fn print(ui: Ui, global: &GlobalFlags, commit: Option<&str>) {
    if global.json {
        return ui.result(&pretty_json(&json!({"version": VERSION, "commit": commit})));
    }

    ui.result(&format!("pravo {VERSION}\n"));
    if global.verbose > 0 {
        ui.result(&format!("commit {}\n", commit.unwrap_or("unknown")));
    }
}

/// Prints the release of OpenTofu that pravo stands in for, and its own. Clients ask this first and
/// in any directory, so nothing can make it fail.
pub(crate) fn as_opentofu(ui: Ui, global: &GlobalFlags, commit: Option<&str>) {
    let project = system::plain_project(&global.root).filter(|it| !it.is_cue());
    let providers = project.and_then(|it| it.locked_providers().ok());
    let providers = providers.unwrap_or_default();

    if global.json {
        return ui.result(&pretty_json(&json!({
            "terraform_version": TERRAFORM_VERSION,
            "platform": platform(),
            "provider_selections": providers,
            "pravo_version": VERSION,
            "pravo_commit": commit,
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
