//! Formats events as progress lines.

use pravo_engine::{Event, Operation};
use pravo_render::Spelling;
use pravo_render::text::one_line;

/// The words for an operation while it runs and when it is done.
struct Words {
    running: &'static str,
    done: &'static str,
    still: &'static str,
}

fn words(operation: Operation) -> Words {
    let (running, done, still) = match operation {
        Operation::Refresh => ("Refreshing state...", "", "Still refreshing..."),
        Operation::Read => ("Reading...", "Read complete", "Still reading..."),
        Operation::Create => ("Creating...", "Creation complete", "Still creating..."),
        Operation::Update => (
            "Modifying...",
            "Modifications complete",
            "Still modifying...",
        ),
        Operation::Delete => (
            "Destroying...",
            "Destruction complete",
            "Still destroying...",
        ),
        Operation::DeleteForReplacement => ("Destroying...", "", "Still destroying..."),
        Operation::Replace => (
            "Creating replacement...",
            "Replacement complete",
            "Still creating replacement...",
        ),
        Operation::Import => ("Importing...", "Import complete", "Still importing..."),
        Operation::Open => ("Opening...", "Opening complete", "Still opening..."),
        Operation::Close => ("Closing...", "Closing complete", "Still closing..."),
    };
    Words {
        running,
        done,
        still,
    }
}

/// Returns the word for a running operation.
pub(super) fn running(operation: Operation) -> &'static str {
    words(operation).running
}

/// Returns the line of progress for an event; `None` for one that is not shown.
pub(crate) fn line(event: &Event, spelling: &Spelling) -> Option<String> {
    let bracket = |id: &Option<String>| match id {
        Some(id) => format!(" [id={}]", one_line(id)),
        None => String::new(),
    };
    match event {
        Event::Started {
            addr,
            operation,
            id,
        } => Some(format!(
            "{}: {}{}",
            spelling.of(addr),
            words(*operation).running,
            bracket(id)
        )),
        Event::CommandPrinted { addr, line } => Some(format!(
            "{} (local-exec): {}",
            spelling.of(addr),
            one_line(line)
        )),
        Event::Progressed {
            addr,
            operation,
            elapsed,
        } => {
            let words = words(*operation);
            Some(format!(
                "{}: {} [{}s elapsed]",
                spelling.of(addr),
                words.still,
                elapsed.as_secs()
            ))
        }
        Event::Completed {
            addr,
            operation,
            elapsed,
            id,
        } => {
            let words = words(*operation);
            let id = if *operation == Operation::Delete {
                String::new()
            } else {
                bracket(id)
            };
            (!words.done.is_empty()).then(|| {
                format!(
                    "{}: {} after {}s{id}",
                    spelling.of(addr),
                    words.done,
                    elapsed.as_secs()
                )
            })
        }
        _ => None,
    }
}

/// Returns the line for an event that is about a whole root, and not about one call.
pub(crate) fn remark(event: &Event) -> Option<String> {
    match event {
        Event::StateIsEmpty { places } => Some(format!(
            "No resources are recorded in {}.",
            places.join(" or ")
        )),
        Event::Busy { doing, elapsed } => {
            Some(format!("Still {doing}... [{}s elapsed]", elapsed.as_secs()))
        }
        _ => None,
    }
}

/// Returns the message for the first Ctrl-C.
pub(crate) fn stopping(running: usize) -> String {
    let running = match running {
        1 => "1 operation is running".to_owned(),
        n => format!("{n} operations are running"),
    };
    format!(
        "Stopping: {running} and will be recorded; press Ctrl-C again to leave without waiting."
    )
}

/// Returns the line that `-v` adds for an event.
pub(crate) fn verbose(event: &Event) -> Option<String> {
    match event {
        Event::ProviderStarted {
            key,
            source,
            version,
        } => Some(format!("provider started: {key} ({source} v{version})")),
        Event::FileChanged { description } => Some(description.clone()),
        Event::BucketClosed {
            requests,
            sent,
            received,
        } => Some(format!(
            "bucket requests={requests} sent={sent} received={received}"
        )),
        Event::PhaseCompleted { name, took, counts } => {
            let counts: String = counts
                .iter()
                .map(|(word, n)| format!(" {word}={n}"))
                .collect();
            Some(format!("{name}{counts} took={took:.1?}"))
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests;
