//! Sets up the log that `PRAVO_LOG` asks for. No secret may reach it.

use crate::system;
use pravo_engine::LogMask;
use std::fs::File;
use std::os::unix::fs::OpenOptionsExt;
use tracing::field::Field;
use tracing_subscriber::EnvFilter;
use tracing_subscriber::filter::filter_fn;
use tracing_subscriber::fmt::format::{Writer, debug_fn};
use tracing_subscriber::fmt::writer::BoxMakeWriter;
use tracing_subscriber::prelude::*;

/// The libraries that may log credentials and whole objects. No filter turns them on.
const SILENCED: [&str; 5] = ["aws_", "oci_client", "opendal", "reqsign", "reqwest"];

/// Starts the log if `PRAVO_LOG` or `TF_LOG` is set. Returns the mask to add
/// secrets to.
///
/// # Errors
/// Fails if the file that `TF_LOG_PATH` names can't be opened.
pub(crate) fn start() -> Result<Option<LogMask>, String> {
    let level = || level_of(&system::variable("TF_LOG")?);
    let Some(wanted) = system::variable("PRAVO_LOG").or_else(level) else {
        return Ok(None);
    };

    let file = system::variable("TF_LOG_PATH").map(open).transpose()?;
    let is_terminal = file.is_none() && system::stderr_is_terminal();
    let writer = file.map_or_else(|| BoxMakeWriter::new(std::io::stderr), BoxMakeWriter::new);

    // A bare level leaves out the libraries. HTTP/2 logs every frame, so it has to be named.
    let filter = EnvFilter::new(match wanted.parse::<tracing::Level>() {
        Ok(level) => format!("pravo={level}"),
        Err(_) => format!("h2=off,{wanted}"),
    });
    let unless_silenced =
        filter_fn(|line| !SILENCED.iter().any(|it| line.target().starts_with(it)));

    let mask = LogMask::default();
    let shared = mask.clone();
    let fields = debug_fn(move |out, field, value| write_field(&shared, out, field, value));

    tracing_subscriber::fmt()
        .with_env_filter(filter)
        .fmt_fields(fields.delimited(" "))
        .with_writer(writer)
        .with_ansi(is_terminal && system::variable("NO_COLOR").is_none())
        .finish()
        .with(unless_silenced)
        .init();
    Ok(Some(mask))
}

/// Returns the filter for a value of `TF_LOG`. As in OpenTofu, an unknown one asks for everything.
fn level_of(text: &str) -> Option<String> {
    match text.to_lowercase().as_str() {
        "off" => None,
        level @ ("debug" | "info" | "warn" | "error") => Some(level.to_owned()),
        _ => Some("trace".to_owned()),
    }
}

fn open(path: String) -> Result<File, String> {
    let file = File::options()
        .create(true)
        .append(true)
        .mode(0o600)
        .open(&path);
    file.map_err(|error| format!("cannot open {path}, which TF_LOG_PATH names: {error}"))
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
