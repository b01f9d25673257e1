//! Sets up the log that `PRAVO_LOG` asks for. No secret may reach it.

use crate::system;
use pravo_engine::LogMask;
use tracing::field::Field;
use tracing_subscriber::EnvFilter;
use tracing_subscriber::filter::filter_fn;
use tracing_subscriber::fmt::format::{Writer, debug_fn};
use tracing_subscriber::prelude::*;

/// The libraries that may log credentials and whole objects. No filter turns them on.
const SILENCED: [&str; 5] = ["aws_", "oci_client", "opendal", "reqsign", "reqwest"];

/// Sends log lines to standard error if `PRAVO_LOG` is set. Returns the mask to add secrets to.
pub(crate) fn start() -> Option<LogMask> {
    let wanted = system::variable("PRAVO_LOG")?;

    // HTTP/2 logs every frame, so it is shown only to those who name it.
    let filter = EnvFilter::new(format!("h2=off,{wanted}"));
    let unless_silenced =
        filter_fn(|line| !SILENCED.iter().any(|it| line.target().starts_with(it)));

    let mask = LogMask::default();
    let shared = mask.clone();
    let fields = debug_fn(move |out, field, value| write_field(&shared, out, field, value));

    tracing_subscriber::fmt()
        .with_env_filter(filter)
        .fmt_fields(fields.delimited(" "))
        .with_writer(std::io::stderr)
        .with_ansi(system::stderr_is_terminal() && system::variable("NO_COLOR").is_none())
        .finish()
        .with(unless_silenced)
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
