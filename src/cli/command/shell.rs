//! `pravo completions` and `pravo manual`: shell completions and man pages.

use crate::args;
use crate::exit::Failure;
use clap_complete::Shell;
use std::path::Path;

/// Lets bash complete a flag with one dash as it completes the flag with two.
const ONE_DASH_IN_BASH: &str = r#"
_pravo_with_one_dash() {
    local word=$2 previous=$3
    if [[ $previous == -[!-]?* ]]; then
        previous=-$previous
    fi

    _pravo "$1" "$word" "$previous"
    if [[ $word == -[!-]* ]]; then
        local letters=("${COMPREPLY[@]}")
        COMP_WORDS[COMP_CWORD]=-$word
        _pravo "$1" "-$word" "$previous"
        COMPREPLY=("${letters[@]}" "${COMPREPLY[@]#-}")
    fi
}
"#;

/// Returns the script that completes commands and flags in a shell.
///
/// clap knows only flags with two dashes. The script also gets Terraform's spelling, with one.
pub(crate) fn completions(shell: Shell) -> String {
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut args::whole_grammar(), "pravo", &mut script);
    let script = String::from_utf8_lossy(&script);

    if shell == Shell::Bash {
        let script = script.replace("complete -F _pravo ", "complete -F _pravo_with_one_dash ");
        return script + ONE_DASH_IN_BASH;
    }

    let with_both = |line: &str| with_both_spellings(shell, line).unwrap_or(line.to_owned()) + "\n";
    script.lines().map(with_both).collect()
}

/// If a line of a script declares a flag with two dashes, returns a text that also declares it with
/// one. In zsh and fish a declaration may go on in further lines, so it can't just be repeated.
fn with_both_spellings(shell: Shell, line: &str) -> Option<String> {
    let twice = |old, new| {
        line.contains(old)
            .then(|| format!("{line}\n{}", line.replacen(old, new, 1)))
    };

    match shell {
        Shell::Zsh => {
            // The flag stands last before its help: `'(--json)*--format=[Print …`.
            let (head, _) = line.split_once('[').filter(|_| line.starts_with('\''))?;
            let (before, flag) = line.split_at(head.rfind(['\'', ')', '*'])? + 1);
            let rest = flag.strip_prefix("--")?;
            Some(format!("{before}'{{-,--}}'{rest}"))
        }
        Shell::Fish => {
            let (before, rest) = line.strip_prefix("complete ")?.split_once(" -l ")?;
            let name = rest.split(' ').next()?;
            Some(format!("complete {before} -o {name} -l {rest}"))
        }
        Shell::Elvish => twice(" cand --", " cand -"),
        Shell::PowerShell => twice("::new('--", "::new('-"),
        _ => None,
    }
}

/// Writes a page for each command into a directory.
///
/// # Errors
/// Fails if the directory can't be written.
pub(crate) fn manual(directory: &Path) -> Result<(), Failure> {
    clap_mangen::generate_to(args::whole_grammar(), directory).map_err(|error| {
        Failure::new(format!(
            "cannot write into {}: {error}",
            directory.display()
        ))
    })
}
