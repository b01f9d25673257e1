//! Starts the processes of `local-exec` provisioners, and passes on what they print.

use pravo_spec::terraform::Process;
use std::ffi::OsString;
use std::path::PathBuf;
use std::process::{ExitStatus, Stdio};
use std::{fmt, io};
use tokio::io::{AsyncBufReadExt, AsyncReadExt, BufReader};
use tokio::net::unix::pipe;
use tokio::process::Command;

/// The length in bytes at which a line is broken.
const MAX_LINE: u64 = 1 << 16;

/// The permission to run commands, with the surroundings that they get.
#[derive(Clone)]
pub struct LocalExec {
    /// The working directory.
    pub directory: PathBuf,
    /// The whole environment.
    pub environment: Vec<(OsString, OsString)>,
}

impl LocalExec {
    /// Runs a process, and calls `print` with each line of its two streams. The process is killed
    /// once `stopped` is ready.
    ///
    /// As in OpenTofu, its background jobs are waited for as long as they hold those streams. They
    /// would die at their next line if nobody read it.
    pub(crate) async fn run(
        &self,
        process: &Process,
        print: impl FnMut(&str),
        stopped: impl Future<Output = ()>,
    ) -> io::Result<ExitStatus> {
        let (program, arguments) = process
            .words
            .split_first()
            .ok_or(io::ErrorKind::InvalidInput)?;
        let (output, writer) = io::pipe()?;
        let output = pipe::Receiver::from_owned_fd(output.into())?;
        let mut child = Command::new(program)
            .args(arguments)
            .current_dir(self.directory.join(&process.directory))
            .env_clear()
            .envs(self.environment.clone())
            .envs(process.environment.clone())
            .stdin(Stdio::null())
            .stdout(writer.try_clone()?)
            .stderr(writer)
            .kill_on_drop(true)
            .spawn()?;

        let finished = async {
            read_lines(output, print).await?;
            child.wait().await
        };
        tokio::select! {
            biased;
            status = finished => status,
            () = stopped => {
                child.kill().await?;
                Err(io::ErrorKind::Interrupted.into())
            }
        }
    }
}

async fn read_lines(output: pipe::Receiver, mut print: impl FnMut(&str)) -> io::Result<()> {
    let mut output = BufReader::new(output);
    let mut line = Vec::new();
    while (&mut output)
        .take(MAX_LINE)
        .read_until(b'\n', &mut line)
        .await?
        > 0
    {
        print(String::from_utf8_lossy(&line).trim_end());
        line.clear();
    }
    Ok(())
}

/// Leaves out the environment, which may hold secrets.
impl fmt::Debug for LocalExec {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("LocalExec")
            .field("directory", &self.directory)
            .finish_non_exhaustive()
    }
}
