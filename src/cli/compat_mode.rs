//! The switch by which pravo stands in for `tofu`: the name that it is called by, or `PRAVO_AS`.
//!
//! It chooses a grammar and a reporter. No crate below the command line knows of it.

use crate::system;
use std::path::Path;

/// The program whose command lines, output and exit codes a command has.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum CompatMode {
    #[default]
    Pravo,
    OpenTofu,
}

impl CompatMode {
    /// Returns the mode that is asked for. `program` is the first argument of the process.
    ///
    /// # Errors
    /// Fails if `PRAVO_AS` names another program.
    pub(crate) fn asked_for(program: &str) -> Result<Self, String> {
        match system::variable("PRAVO_AS").as_deref() {
            Some("tofu" | "terraform") => Ok(Self::OpenTofu),
            Some("pravo") => Ok(Self::Pravo),
            Some(other) => Err(format!("PRAVO_AS is {other:?}; want tofu or pravo")),
            None => Ok(Self::of_name(program)),
        }
    }

    /// Reads a name such as `/usr/bin/tofu` or `terraform1.11.5`.
    fn of_name(program: &str) -> Self {
        let name = Path::new(program).file_name().unwrap_or_default();
        let name = name.to_string_lossy();
        let is_version = |rest: &str| {
            let digits = rest.trim_start_matches(['-', '_', 'v']);
            rest.is_empty() || digits.starts_with(|c: char| c.is_ascii_digit())
        };

        match name.strip_prefix("tofu").or(name.strip_prefix("terraform")) {
            Some(rest) if is_version(rest) => Self::OpenTofu,
            _ => Self::Pravo,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::CompatMode;

    #[test]
    fn only_the_two_names_with_an_optional_version_switch() {
        for name in [
            "tofu",
            "/bin/terraform",
            "tofu1.11.5",
            "terraform_v1.9.0-rc1",
        ] {
            assert_eq!(CompatMode::of_name(name), CompatMode::OpenTofu, "{name}");
        }
        for name in ["pravo", "/tofu/pravo", "tofuenv", "terraform-docs", ""] {
            assert_eq!(CompatMode::of_name(name), CompatMode::Pravo, "{name}");
        }
    }
}
