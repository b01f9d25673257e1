//! A plugin that asks on the terminal, with a terminal made for it.

#![allow(clippy::unwrap_used, reason = "everything here is part of a test")]

use pravo_provider::find::Source;
use pravo_provider::{Client, LaunchOptions, Located, Origin};
use rustix::pty::{OpenptFlags, grantpt, openpt, ptsname, unlockpt};
use std::ffi::OsString;
use std::fs::File;
use std::io::{Read, Write};
use std::os::unix::ffi::OsStringExt;
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};

/// Runs one of the ignored tests below as the first process of a terminal of its own. Returns it
/// and the other end of the terminal.
fn in_a_terminal(test: &str) -> (Child, File) {
    let person = openpt(OpenptFlags::RDWR | OpenptFlags::NOCTTY).unwrap();
    grantpt(&person).unwrap();
    unlockpt(&person).unwrap();
    let name = ptsname(&person, Vec::new()).unwrap();
    let name = PathBuf::from(OsString::from_vec(name.into_bytes()));
    let terminal = File::options().read(true).write(true).open(name).unwrap();
    let mut command = Command::new(std::env::current_exe().unwrap());
    command
        .args(["--ignored", "--exact", test])
        .stdin(terminal.try_clone().unwrap())
        .stdout(Stdio::null())
        .stderr(Stdio::piped());
    let own_it = move || {
        rustix::process::setsid()?;
        rustix::process::ioctl_tiocsctty(&terminal)?;
        Ok(())
    };
    #[expect(unsafe_code, reason = "only the new process can take the terminal")]
    // SAFETY: `own_it` makes two system calls and allocates nothing.
    unsafe {
        command.pre_exec(own_it);
    }
    (command.spawn().unwrap(), File::from(person))
}

async fn start(terminal: bool) -> Result<Client, String> {
    let located = Located::new(
        &Source::parse("example.com/test/fake").unwrap(),
        Origin::DevOverrides,
        String::new(),
        pravo_trials::example("test-provider"),
    );
    let mut env: Vec<(OsString, OsString)> = std::env::vars_os().collect();
    env.push(("TEST_START".into(), "asks".into()));
    let mut options = LaunchOptions::new(std::env::temp_dir(), env);
    options.terminal = terminal;
    let launched = Client::launch(&located, &options).await;
    launched.map_err(|error| error.to_string())
}

#[tokio::test]
#[ignore = "needs the terminal that the test below gives it"]
async fn asking() {
    let client = start(true).await.unwrap();
    client.schema().await.unwrap();
    client.close().await;
}

#[tokio::test]
#[ignore = "needs the terminal that the test below gives it"]
async fn not_asking() {
    let error = start(false).await.unwrap_err();
    assert!(error.contains("no terminal to ask on"), "{error}");
}

#[test]
fn a_plugin_can_ask_on_the_terminal() {
    let (mut child, mut person) = in_a_terminal("asking");
    let mut seen = Vec::new();
    while !seen.ends_with(b"code? ") {
        let mut byte = [0];
        person.read_exact(&mut byte).unwrap();
        seen.extend(byte);
    }
    person.write_all(b"1234\n").unwrap();
    assert!(child.wait().unwrap().success());
}

#[test]
fn a_plugin_that_is_given_no_terminal_fails_by_itself() {
    let (mut child, _person) = in_a_terminal("not_asking");
    assert!(child.wait().unwrap().success());
}
