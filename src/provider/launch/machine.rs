//! Explains why a program does not start. Most often it was built for another platform.

use crate::package::platform;
use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

/// The number of bytes at the start of a file that identify its format.
const HEADER: usize = 20;

/// Returns the message for a program that did not start.
pub(crate) fn why(path: &Path, error: &io::Error) -> String {
    let this = platform();
    match error.raw_os_error() {
        Some(libc::ENOEXEC) => match made_for(path) {
            Some(machine) => format!("it is built for {machine}, but this machine is {this}"),
            None => format!(
                "it is neither a program for this machine ({this}) nor a script that begins with #!"
            ),
        },
        Some(libc::ENOENT) if path.is_file() => format!(
            "the loader or interpreter that it names is not on this machine ({this}); it may be built for another C library"
        ),
        Some(libc::EACCES) if path.is_file() => {
            "it is not executable; run \"chmod +x\" on it".to_owned()
        }
        _ => error.to_string(),
    }
}

/// Returns the system and machine that a program is made for, as packages name them
/// (`linux_arm64`); `None` for a file that is no program.
fn made_for(path: &Path) -> Option<String> {
    let mut header = Vec::new();
    let file = File::open(path).ok()?;
    file.take(HEADER as u64).read_to_end(&mut header).ok()?;
    program(&header)
}

fn program(header: &[u8]) -> Option<String> {
    let two = |at: usize| header.get(at..at + 2)?.try_into().ok();
    if header.starts_with(b"\x7fELF") {
        let system = match header.get(7) {
            Some(9) => "freebsd",
            _ => "linux",
        };
        let machine = match header.get(5) {
            Some(2) => u16::from_be_bytes(two(18)?),
            _ => u16::from_le_bytes(two(18)?),
        };
        let machine = match machine {
            3 => "386",
            21 => "ppc64",
            22 => "s390x",
            40 => "arm",
            62 => "amd64",
            183 => "arm64",
            243 => "riscv64",
            other => return Some(format!("{system}, machine {other}")),
        };
        return Some(format!("{system}_{machine}"));
    }
    match header {
        [0xcf, 0xfa, 0xed, 0xfe, 7, ..] => Some("darwin_amd64".into()),
        [0xcf, 0xfa, 0xed, 0xfe, 12, ..] => Some("darwin_arm64".into()),
        [0xca, 0xfe, 0xba, 0xbe, ..] => Some("darwin".into()),
        [b'M', b'Z', ..] => Some("windows".into()),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::program;

    #[test]
    fn programs_are_told_apart_by_their_first_bytes() {
        let elf = |machine: [u8; 2], order: u8, system: u8| {
            let start = [0x7f, b'E', b'L', b'F', 2, order, 1, system];
            [&start[..], &[0; 8], &[2, 0], &machine].concat()
        };
        for (header, expected) in [
            (elf([183, 0], 1, 0), Some("linux_arm64")),
            (elf([62, 0], 1, 3), Some("linux_amd64")),
            (elf([0, 22], 2, 0), Some("linux_s390x")),
            (elf([62, 0], 1, 9), Some("freebsd_amd64")),
            (
                b"\xcf\xfa\xed\xfe\x0c\0\0\x01".to_vec(),
                Some("darwin_arm64"),
            ),
            (b"MZ\x90\0".to_vec(), Some("windows")),
            (b"#!/bin/sh\n".to_vec(), None),
            (b"\x7fELF".to_vec(), None),
            (Vec::new(), None),
        ] {
            assert_eq!(program(&header).as_deref(), expected, "{header:?}");
        }
    }
}
