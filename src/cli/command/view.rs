//! `pravo view`: serves the viewer, and opens it in the browser.

use crate::args;
use crate::context::Context;
use crate::exit::{Code, Failure};
use crate::system;
use pravo_engine::PlanRef;
use pravo_view::Viewer;
use serde_json::json;
use std::io::{self, Write};
use std::process::{Command, Stdio};
use std::time::Duration;

/// The program that opens a file with the user's application for it.
const OPENER: &str = if cfg!(target_os = "macos") {
    "open"
} else {
    "xdg-open"
};

/// The time that the browser has to read the redirect file.
const BROWSER_START: Duration = Duration::from_secs(60);

/// Runs the command. It ends only by a signal or an error.
pub(super) fn run(context: &Context, arguments: &args::View) -> Result<Code, Failure> {
    let project = &context.project;
    let named = arguments
        .plan
        .as_deref()
        .map(|word| PlanRef::parse(project, word));
    let (file, id) = match named {
        Some(PlanRef::File(path)) => {
            project.saved_plan(&path)?;
            (Some(path), Some("file".to_owned()))
        }
        Some(PlanRef::Stored(word)) => (
            None,
            Some(project.stored_plans()?.find(&word)?.id().to_owned()),
        ),
        None => (None, None),
    };
    let listen = &arguments.listen;
    let viewer = Viewer::bind(project, file, listen).map_err(|error| {
        format!("cannot listen on {listen}: {error}; -listen takes HOST:PORT, as in 127.0.0.1:8080")
    })?;
    if !viewer.is_loopback() {
        context.warn(
            "other machines can connect, and the connection is not encrypted; anybody who sees the \
             address can read the state, except for its sensitive values",
        );
    }
    let url = viewer.url() + &id.map_or_else(String::new, |id| format!("#tab=plans&plan={id}"));
    context.report(&format!("{url}\n"), &json!({ "url": url }));
    context
        .ui
        .note("The viewer is running. Press Ctrl-C to stop it.");
    if !arguments.no_open
        && system::stdout_is_terminal()
        && let Err(error) = open_browser(&url)
    {
        let text = format!("no browser was started ({error}); open the address yourself");
        context.warn(&text);
    }
    viewer
        .serve()
        .map_err(|error| format!("the viewer stopped: {error}"))?;
    Ok(Code::Done)
}

/// Opens a private file that redirects to the address. On a command line, other users of the
/// machine could read its token.
fn open_browser(url: &str) -> io::Result<()> {
    let mut file = tempfile::Builder::new()
        .prefix("pravo-view-")
        .suffix(".html")
        .tempfile()?;
    writeln!(
        file,
        r#"<!doctype html><meta http-equiv="refresh" content="0;url={url}">"#
    )?;
    let mut opener = Command::new(OPENER);
    opener
        .arg(file.path())
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::null());
    let named = |error: io::Error| io::Error::other(format!("{OPENER}: {error}"));
    let mut child = opener.spawn().map_err(named)?;
    std::thread::spawn(move || {
        std::thread::sleep(BROWSER_START);
        drop(file);
        child.wait()
    });
    Ok(())
}
