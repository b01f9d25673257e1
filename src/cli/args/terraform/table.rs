//! The flags of OpenTofu 1.11, each with its commands and its effect in pravo. A test compares the
//! table with OpenTofu's help.

use FlagEffect::{Folder, Ignored, Kept, Refused};
use FlagForm::{Switch, Value};

/// A flag of some commands.
pub(super) struct Flag {
    name: &'static str,
    pub(super) form: FlagForm,
    pub(super) effect: FlagEffect,
    commands: &'static [&'static str],
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum FlagForm {
    /// It is on unless `=false` follows.
    Switch,
    /// Its value follows an `=`, or is the next argument.
    Value,
}

#[derive(Clone, Copy)]
pub(super) enum FlagEffect {
    /// It has the meaning that it has in OpenTofu.
    Kept,
    /// It has that meaning, and only a folder has the flag. `flags.rs` declares it.
    Folder,
    /// It is accepted, and has nothing to do in pravo.
    Ignored,
    /// It is refused with this reason.
    Refused(&'static str),
}

/// Stands for every command.
const ALL: &[&str] = &[];

const PLANS: &[&str] = &["plan", "apply", "destroy", "refresh"];

/// The commands that change records without a plan.
const EDITS: &[&str] = &[
    "import",
    "taint",
    "untaint",
    "state mv",
    "state rm",
    "state push",
    "state replace-provider",
];

/// The commands that take no lock in pravo.
const WITHOUT_LOCKS: &[&str] = &["console", "init", "workspace new", "workspace delete"];

const READS: &[&str] = &["console", "output", "state list", "state show"];

const ONE_STATE: &str = "it writes the state that it reads; copy the file first, and name the \
                         copy with -state";

const ONLY_PLANS_AND_STATES: &str = "the JSON of a plan has the configuration";

const FLAGS: &[Flag] = &[
    flag("allow-missing", Switch, Folder, &["taint", "untaint"]),
    flag(
        "auto-approve",
        Switch,
        Kept,
        &["apply", "destroy", "state replace-provider"],
    ),
    flag("backend", Switch, Folder, &["init"]),
    flag("backend-config", Value, Folder, &["init"]),
    flag("backup", Value, Ignored, &["plan"]),
    flag("backup", Value, Folder, PLANS),
    flag("backup", Value, Folder, EDITS),
    flag("backup-out", Value, Folder, &["state mv"]),
    flag("chdir", Value, Kept, ALL),
    flag("check", Switch, Kept, &["fmt"]),
    flag("compact-warnings", Switch, Ignored, ALL),
    flag("concise", Switch, Kept, ALL),
    flag("config", Value, Kept, &["import"]),
    flag("config", Switch, Refused(ONLY_PLANS_AND_STATES), &["show"]),
    flag("consolidate-errors", Switch, Ignored, ALL),
    flag("consolidate-warnings", Switch, Ignored, ALL),
    flag("deprecation", Value, Ignored, ALL),
    flag("destroy", Switch, Kept, &["plan", "apply"]),
    flag("detailed-exitcode", Switch, Kept, &["plan"]),
    flag("diff", Switch, Kept, &["fmt"]),
    flag("draw-cycles", Switch, Ignored, &["graph"]),
    flag("dry-run", Switch, Folder, &["state mv", "state rm"]),
    flag("exclude", Value, Kept, ALL),
    flag("exclude-file", Value, Kept, PLANS),
    flag(
        "force",
        Switch,
        Kept,
        &["force-unlock", "state push", "workspace delete"],
    ),
    flag("force-copy", Switch, Folder, &["init"]),
    flag(
        "format",
        Value,
        Refused("it came with Terraform 1.16; the graph is in DOT"),
        &["graph"],
    ),
    flag(
        "from-module",
        Value,
        Refused("copy the module yourself"),
        &["init"],
    ),
    flag("generate-config-out", Value, Kept, &["plan"]),
    flag("fs-mirror", Value, Kept, &["providers lock"]),
    flag("get", Switch, Folder, &["init"]),
    flag("id", Value, Folder, &["state list"]),
    flag("ignore-remote-version", Switch, Ignored, ALL),
    flag("input", Switch, Ignored, ALL),
    flag("json", Switch, Kept, ALL),
    flag(
        "json-into",
        Value,
        Refused("it came with OpenTofu 1.12; use -json"),
        ALL,
    ),
    flag("list", Switch, Kept, &["fmt"]),
    flag("lock", Switch, Folder, &["plan"]),
    flag("lock", Switch, Ignored, ALL),
    flag("lock-timeout", Value, Kept, PLANS),
    flag("lock-timeout", Value, Folder, EDITS),
    flag("lock-timeout", Value, Ignored, WITHOUT_LOCKS),
    flag("lockfile", Value, Folder, &["init"]),
    flag("migrate-state", Switch, Folder, &["init"]),
    // Terraform has this flag since 1.17.
    flag("minimal-refresh", Switch, Kept, PLANS),
    flag("module", Value, Refused(ONLY_PLANS_AND_STATES), &["show"]),
    flag("module-depth", Value, Ignored, &["graph"]),
    flag("net-mirror", Value, Kept, &["providers lock"]),
    flag("no-color", Switch, Kept, ALL),
    flag("no-tests", Switch, Ignored, &["validate"]),
    flag(
        "oci-mirror",
        Value,
        Refused("it came with OpenTofu 1.13; use -net-mirror"),
        &["providers lock"],
    ),
    flag("or-create", Switch, Kept, &["workspace select"]),
    flag("out", Value, Kept, &["plan"]),
    flag("parallelism", Value, Kept, ALL),
    flag("plan", Value, Kept, &["show"]),
    flag(
        "plan",
        Value,
        Refused("\"pravo view FILE\" draws a plan"),
        &["graph"],
    ),
    flag("platform", Value, Kept, &["providers lock"]),
    flag("plugin-dir", Value, Folder, &["init"]),
    flag(
        "policies",
        Value,
        Refused("it came with Terraform 1.17; -policy takes rules in CUE"),
        PLANS,
    ),
    flag("raw", Switch, Kept, &["output"]),
    flag("reconfigure", Switch, Folder, &["init"]),
    flag("recursive", Switch, Kept, &["fmt"]),
    flag("refresh", Switch, Kept, PLANS),
    flag("refresh-only", Switch, Kept, &["plan", "apply"]),
    flag("replace", Value, Kept, &["plan", "apply"]),
    flag(
        "scope",
        Value,
        Refused("it came with Terraform 1.16; the console is in the root module"),
        &["console"],
    ),
    flag("show-sensitive", Switch, Folder, PLANS),
    flag(
        "show-sensitive",
        Switch,
        Folder,
        &["output", "show", "state show"],
    ),
    flag("state", Value, Folder, PLANS),
    flag("state", Value, Folder, EDITS),
    flag("state", Value, Folder, READS),
    flag("state", Switch, Ignored, &["show"]),
    flag(
        "state",
        Value,
        Refused("create it, then use \"state push\""),
        &["workspace new"],
    ),
    flag("state-out", Value, Folder, &["state mv"]),
    flag("state-out", Value, Refused(ONE_STATE), ALL),
    flag("suppress-forget-errors", Switch, Ignored, PLANS),
    flag("target", Value, Kept, ALL),
    flag("target-file", Value, Kept, PLANS),
    flag(
        "test-directory",
        Value,
        Ignored,
        &["validate", "get", "providers"],
    ),
    flag("test-directory", Value, Kept, &["init", "test"]),
    flag("filter", Value, Kept, &["test"]),
    flag("verbose", Switch, Kept, &["test"]),
    flag("type", Value, Ignored, &["graph"]),
    flag("update", Switch, Kept, &["get"]),
    flag("upgrade", Switch, Kept, &["init"]),
    flag("var", Value, Folder, ALL),
    flag("var-file", Value, Folder, ALL),
    // This flag is pravo's own.
    flag("workspace", Value, Folder, ALL),
    flag("write", Switch, Kept, &["fmt"]),
];

const fn flag(
    name: &'static str,
    form: FlagForm,
    effect: FlagEffect,
    commands: &'static [&'static str],
) -> Flag {
    Flag {
        name,
        form,
        effect,
        commands,
    }
}

/// Returns the first entry for a flag of a command.
pub(super) fn find(command: &str, name: &str) -> Option<&'static Flag> {
    let has_command = |flag: &Flag| flag.commands.is_empty() || flag.commands.contains(&command);
    FLAGS.iter().find(|it| it.name == name && has_command(it))
}

/// Returns the flag of a command that a misspelt name was likely meant to be.
pub(crate) fn nearest_flag(command: &str, wrong: &str) -> Option<&'static str> {
    let names = FLAGS
        .iter()
        .map(|it| it.name)
        .filter(|it| find(command, it).is_some());
    let (distance, name) = names
        .map(|it| (strsim::damerau_levenshtein(wrong, it), it))
        .min()?;
    (1..=name.len() / 3).contains(&distance).then_some(name)
}
