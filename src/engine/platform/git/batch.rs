//! Keeps a git command running that answers one line of input at a time.

use super::Git;
use std::io::{self, BufRead, BufReader, Write};
use std::process::{Child, Stdio};
use std::sync::{Mutex, PoisonError};
use uuid::Uuid;

/// A command such as `git diff-tree --stdin`. It starts with the first request.
pub(super) struct BatchCommand {
    git: Git,
    arguments: &'static [&'static str],
    process: Mutex<Option<Child>>,
}

impl BatchCommand {
    pub(super) fn new(git: &Git, arguments: &'static [&'static str]) -> Self {
        Self {
            git: git.clone(),
            arguments,
            process: Mutex::default(),
        }
    }

    /// Returns the output for one line.
    pub(super) fn request(&self, line: &str) -> io::Result<Vec<u8>> {
        let mut process = self.process.lock().unwrap_or_else(PoisonError::into_inner);
        let child = match &mut *process {
            Some(child) => child,
            None => process.insert(self.start()?),
        };

        // Both `diff-tree` and `cat-file` print such a line back, so it marks the end of the
        // output.
        let end = format!("end-{} missing\n", Uuid::new_v4());
        let input = child.stdin.as_mut().expect("the input is piped");
        input.write_all(format!("{line}\n{end}").as_bytes())?;

        let mut reader = BufReader::new(child.stdout.as_mut().expect("the output is piped"));
        let mut output = Vec::new();
        while !output.ends_with(end.as_bytes()) {
            if reader.read_until(b'\n', &mut output)? == 0 {
                return Err(io::ErrorKind::UnexpectedEof.into());
            }
        }
        output.truncate(output.len() - end.len());
        Ok(output)
    }

    fn start(&self) -> io::Result<Child> {
        self.git
            .command()
            .args(self.arguments)
            .env("GIT_FLUSH", "1")
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .spawn()
    }
}

impl Drop for BatchCommand {
    fn drop(&mut self) {
        if let Ok(Some(child)) = self.process.get_mut() {
            // This closes its input first, at which git ends.
            let _ = child.wait();
        }
    }
}
