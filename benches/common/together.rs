//! Many applies at once on one state.

use std::error::Error;
use std::path::Path;
use std::process::{Command, Output, Stdio};
use std::time::Instant;

/// Resources whose creation takes a second.
const SLEEPS: &str = r#"package estate
import ("list", "pravo.dev/providers/hashicorp/time")
$time: time.#Provider
for n in list.Range(0, 65, 1) {"s\(n)": $time.#Resource.time_sleep & {create_duration: "1s"}}
"#;

/// Applies one saved plan alone, then 64 at once that each replace another resource.
///
/// # Errors
/// A command that fails.
pub fn applies(root: &Path, command: impl Fn(&str) -> Command) -> Result<(), Box<dyn Error>> {
    std::fs::write(root.join("main.cue"), SLEEPS)?;
    let plans = (0..65).map(|n| format!("plan -replace s{n} -out {n}.plan"));
    for words in ["init", "apply -auto-approve -parallelism 65"]
        .map(String::from)
        .into_iter()
        .chain(plans)
    {
        succeeded(&command(&words).output()?)?;
    }
    let apply = |plans: std::ops::Range<usize>| -> Result<f64, Box<dyn Error>> {
        let started = Instant::now();
        let start = |n| {
            command(&format!("apply {n}.plan"))
                .stdout(Stdio::null())
                .spawn()
        };
        for apply in plans.map(start).collect::<Vec<_>>() {
            succeeded(&apply?.wait_with_output()?)?;
        }
        Ok(started.elapsed().as_secs_f64())
    };
    let (one, many) = (apply(0..1)?, apply(1..65)?);
    println!(
        "\none apply {one:.2} s, 64 at once {many:.2} s: {:.1} times",
        many / one
    );
    Ok(())
}

/// Checks the end of a command.
///
/// # Errors
/// Its exit status and its standard error.
pub fn succeeded(output: &Output) -> Result<(), String> {
    if output.status.success() {
        Ok(())
    } else {
        Err(format!(
            "{}: {}",
            output.status,
            String::from_utf8_lossy(&output.stderr)
        ))
    }
}
