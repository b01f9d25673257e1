//! The steps between fork and exec, which tie a plugin to its host and its terminal.

#![expect(
    unsafe_code,
    reason = "only between fork and exec can a process set these things"
)]

use std::ffi::{CString, OsStr, c_char};
use std::os::unix::ffi::OsStrExt;
use std::{io, ptr};
use tokio::process::Command;

/// Prepares a command whose arguments and whole environment are set.
///
/// With `terminal` the plugin shares the terminal, so that it can ask there, but an interrupt or
/// the end of the terminal is left to this program. Without it, the plugin has no terminal at all:
/// one that asks fails at once, and does not wait for somebody who never sees it.
///
/// # Errors
/// Fails if a string contains a zero byte.
pub(crate) fn prepare(command: &mut Command, terminal: bool) -> io::Result<()> {
    let program = Program::of(command.as_std())?;
    let host = std::process::id();
    let last_steps = move || {
        end_with(host)?;
        // SAFETY: these are plain system calls, allowed between fork and exec.
        let left = unsafe {
            if terminal {
                libc::signal(libc::SIGINT, libc::SIG_IGN);
                libc::signal(libc::SIGHUP, libc::SIG_IGN);
                0
            } else {
                libc::setsid()
            }
        };
        match left {
            -1 => Err(io::Error::last_os_error()),
            _ => Err(program.run()),
        }
    };
    // SAFETY: `last_steps` allocates nothing and takes no lock.
    unsafe {
        command.pre_exec(last_steps);
    }
    Ok(())
}

/// Has the kernel end the plugin when its host is killed: a plugin in Go that is idle would run on
/// for ever.
#[cfg(target_os = "linux")]
fn end_with(host: u32) -> io::Result<()> {
    // SAFETY: both are plain system calls, allowed between fork and exec; they touch no memory.
    let (asked, parent) = unsafe {
        let asked = libc::prctl(libc::PR_SET_PDEATHSIG, libc::SIGKILL);
        (asked, libc::getppid())
    };
    if asked != 0 {
        return Err(io::Error::last_os_error());
    }
    if u32::try_from(parent) != Ok(host) {
        return Err(io::Error::from(io::ErrorKind::NotFound));
    }
    Ok(())
}

/// Does nothing, because other systems have no such feature.
#[cfg(not(target_os = "linux"))]
fn end_with(_host: u32) -> io::Result<()> {
    Ok(())
}

/// A program with its arguments and environment, as the kernel takes them. The usual way through
/// the C library would run a file that the kernel refuses, such as a program for another kind of
/// machine, as a script of `/bin/sh`.
struct Program {
    path: CString,
    arguments: Texts,
    environment: Texts,
}

impl Program {
    fn of(command: &std::process::Command) -> io::Result<Self> {
        let arguments = [command.get_program()]
            .into_iter()
            .chain(command.get_args());
        let variables = command.get_envs().filter_map(|(name, value)| {
            let mut text = name.to_owned();
            text.push("=");
            text.push(value?);
            Some(text)
        });
        Ok(Self {
            path: CString::new(command.get_program().as_bytes())?,
            arguments: Texts::new(arguments)?,
            environment: Texts::new(variables)?,
        })
    }

    /// Turns this process into the program. Returns only when that fails.
    fn run(&self) -> io::Error {
        let (arguments, environment) = (&self.arguments.pointers, &self.environment.pointers);
        // SAFETY: the pointers lead to texts that live as long as `self`; both lists end in a null.
        unsafe {
            libc::execve(self.path.as_ptr(), arguments.as_ptr(), environment.as_ptr());
        }
        io::Error::last_os_error()
    }
}

/// C strings, and a null-terminated list of pointers to them.
struct Texts {
    pointers: Vec<*const c_char>,
    _texts: Vec<CString>,
}

// SAFETY: the pointers lead to texts that are owned beside them and never change.
unsafe impl Send for Texts {}
// SAFETY: as above.
unsafe impl Sync for Texts {}

impl Texts {
    fn new(texts: impl Iterator<Item = impl AsRef<OsStr>>) -> io::Result<Self> {
        let texts = texts.map(|text| CString::new(text.as_ref().as_bytes()));
        let texts = texts.collect::<Result<Vec<_>, _>>()?;
        let pointers = texts.iter().map(|text| text.as_ptr());
        Ok(Self {
            pointers: pointers.chain([ptr::null()]).collect(),
            _texts: texts,
        })
    }
}
