//! The language as a library: single questions on a large value, by counters and time.

use pravo_cue::builtin::StandardLibrary;
use pravo_cue::eval::Evaluator;
use pravo_cue::eval::package::{PackageId, PackageSource};
use pravo_cue::syntax::parser::{Options, parse_file};
use std::sync::Arc;
use std::time::Instant;

/// Loads an estate of `count` resources from a text, and prints what questions on it cost: one
/// path on the unevaluated value, and the whole value.
///
/// # Errors
/// What is wrong with the text.
pub fn questions(text: &str, count: usize) -> Result<(), String> {
    let (mut ev, package) = load(text)?;
    let root = ev.root(package);
    let zone = count / 20;
    let path = [format!("vm_{zone}_4"), "triggers".into(), "subnet".into()];
    let path = path.map(|name| ev.string_label(&name));
    asked("one path of it", &mut ev, |ev| {
        ev.eval_path(root, &path).is_ok()
    })?;
    asked("all of it", &mut ev, |ev| {
        ev.finalize(root);
        true
    })
}

fn load(text: &str) -> Result<(Evaluator, PackageId), String> {
    let mut ev = Evaluator::new(Arc::new(StandardLibrary));
    let file = ev
        .sources
        .add("estate.cue", text)
        .map_err(|e| format!("{e:?}"))?;
    let parsed = parse_file(&ev.sources, file, &mut ev.names, &Options::default());
    let source = PackageSource {
        id: ":estate".into(),
        files: vec![Arc::new(parsed.tree)],
        ..PackageSource::default()
    };
    let package = ev.add_package(source).map_err(|e| format!("{e:?}"))?;
    Ok((ev, package))
}

fn asked(
    title: &str,
    ev: &mut Evaluator,
    ask: impl FnOnce(&mut Evaluator) -> bool,
) -> Result<(), String> {
    let (before, start) = (ev.counters(), Instant::now());
    let done = ask(ev);
    let seconds = start.elapsed().as_secs_f64();
    let after = ev.counters();
    println!(
        "{title:<34} {seconds:>9.6} s {:>9} evaluated {:>9} vertices more",
        after.begun - before.begun,
        after.vertices as i64 - before.vertices as i64
    );
    if done {
        Ok(())
    } else {
        Err(format!("{title}: not there"))
    }
}
