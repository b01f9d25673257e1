//! The grammar of the command line. `spelling` handles the forms of flags, and `refusal` the usage
//! errors.

mod folder;
mod help;
mod hints;
mod keys;
mod plans;
mod refusal;
mod spelling;
mod state;
mod terraform;
pub(crate) mod test;

use crate::compat_mode::CompatMode;
use clap::{ArgAction, Args, CommandFactory, FromArgMatches, Parser, Subcommand};
pub(crate) use folder::{Metadata, Providers, ProvidersLock, Refresh, Workspace};
pub(crate) use keys::{Id, Protect};
pub(crate) use plans::{
    AllRoots, Apply, ApplyFlags, Destroy, Drift, Format, FormatFlags, Plan, PlanningFlags, Policy,
    Show, StoredPlanCommand, View, Why,
};
use pravo_engine::{Address, Category};
pub(crate) use refusal::EarlyExit;
pub(crate) use spelling::asks_for_help;
pub(crate) use state::{GraphFormat, State};
use std::path::PathBuf;
pub(crate) use terraform::flags::FolderFlags;

/// Plans and applies a Terraform folder or CUE, as a graph of resources.
#[derive(Debug, Parser)]
#[command(name = "pravo", version, args_override_self = true)]
pub(crate) struct Cli {
    /// Flags of every command.
    #[command(flatten)]
    pub(crate) global: GlobalFlags,
    /// The command to run.
    #[command(subcommand)]
    pub(crate) command: Command,
}

/// Flags of every command. They are hidden so that the help of a command begins with its own
/// flags; `refusal` puts these at its end.
#[derive(Clone, Debug, Args)]
pub(crate) struct GlobalFlags {
    /// Run in this directory; a Terraform folder also takes -chdir
    #[arg(short = 'C', global = true, hide = true, value_name = "DIR")]
    #[arg(default_value = ".", hide_default_value = true)]
    pub(crate) root: PathBuf,
    /// Set a field with @tag(NAME); no secrets: logs, locks and plans keep it
    #[arg(short = 't', long = "inject", global = true, hide = true)]
    #[arg(value_name = "NAME=VALUE")]
    pub(crate) tags: Vec<String>,
    /// Set fields with @tag(NAME,var=os) and the like from this machine
    #[arg(short = 'T', long = "inject-vars", global = true, hide = true)]
    pub(crate) inject_vars: bool,
    /// Show unchanged values, what was found and how long each phase took
    #[arg(short = 'v', global = true, hide = true, action = ArgAction::Count)]
    pub(crate) verbose: u8,
    /// Record this name as the actor
    #[arg(long, global = true, hide = true, value_name = "NAME")]
    pub(crate) actor: Option<String>,
    /// Record this text as the reason
    #[arg(long, global = true, hide = true, value_name = "TEXT")]
    pub(crate) reason: Option<String>,
    /// Run at most this many operations at once [default: 10]
    #[arg(long, global = true, hide = true, value_name = "N")]
    #[arg(default_value_t = 10, hide_default_value = true)]
    #[arg(value_parser = clap::value_parser!(u32).range(1..))]
    pub(crate) parallelism: u32,
    /// Let local-exec provisioners run their commands
    #[arg(long, global = true, hide = true)]
    pub(crate) allow_local_exec: bool,
    /// Print the result as JSON, all else on standard error
    #[arg(long, global = true, hide = true)]
    pub(crate) json: bool,
    /// Print no progress
    #[arg(long, global = true, hide = true)]
    pub(crate) quiet: bool,
    /// Print no colours
    #[arg(long, global = true, hide = true)]
    pub(crate) no_color: bool,
    /// Print colours: auto (on a terminal), always or never
    #[arg(long, global = true, hide = true, value_enum, value_name = "WHEN")]
    #[arg(
        default_value_t,
        hide_default_value = true,
        hide_possible_values = true
    )]
    pub(crate) color: ColorMode,
    /// True if the command line was read as that of a Terraform folder.
    #[arg(skip)]
    pub(crate) is_terraform: bool,
    /// The flags that only a Terraform folder has.
    #[arg(skip)]
    pub(crate) folder: FolderFlags,
    /// The program whose manners the command has.
    #[arg(skip)]
    pub(crate) compat_mode: CompatMode,
}

impl GlobalFlags {
    /// Returns true if results have OpenTofu's forms. Only those can show sensitive values.
    pub(crate) fn prints_as_opentofu(&self) -> bool {
        self.compat_mode == CompatMode::OpenTofu || self.folder.shows_secrets
    }
}

/// Arguments of `import`.
#[derive(Debug, Args)]
pub(crate) struct Import {
    /// The resource, which the specification declares
    #[arg(value_name = "ADDRESS")]
    pub(crate) address: String,
    /// The object, as the documentation of its type says under "Import"
    #[arg(value_name = "ID")]
    pub(crate) id: String,
    /// Write the configuration of the object into this file, which must not exist
    #[arg(long, value_name = "FILE")]
    pub(crate) generate: Option<PathBuf>,
}

/// Arguments of `adopt`. Its files are relative to the directory, as with `terraform -chdir`.
#[derive(Debug, Args)]
pub(crate) struct Adopt {
    /// The directory with the .tf files; other paths start from it [default: .]
    pub(crate) dir: Option<PathBuf>,
    /// The state file, as "terraform state pull" prints it [default: terraform.tfstate]
    #[arg(long, value_name = "FILE")]
    pub(crate) state: Option<PathBuf>,
    /// The output of "terraform show -json PLAN"; the changes in it are accepted
    #[arg(long, value_name = "FILE")]
    pub(crate) plan: Option<PathBuf>,
    /// Also read values of variables from this file; may be repeated
    #[arg(long, value_name = "FILE")]
    pub(crate) var_file: Vec<PathBuf>,
    /// Adopt this workspace instead of the selected one
    #[arg(long, value_name = "NAME")]
    pub(crate) workspace: Option<String>,
    /// Only translate, and write the CUE files into this new directory
    #[arg(long, value_name = "DIR", conflicts_with = "dry_run")]
    pub(crate) out: Option<PathBuf>,
    /// Only translate, print the remarks, and write nothing
    #[arg(long)]
    pub(crate) dry_run: bool,
}

/// Arguments of `schema`.
#[derive(Debug, Args)]
pub(crate) struct Schema {
    /// A type, a block of it, or a part of a name; without it, the providers are listed
    #[arg(value_name = "TYPE[.BLOCK]")]
    pub(crate) name: Option<String>,
    /// Only this kind: resource, data, ephemeral, function, provider or module
    #[arg(long, value_name = "KIND", value_parser = category)]
    pub(crate) kind: Option<Category>,
}

fn category(word: &str) -> Result<Category, &'static str> {
    serde_json::from_value(word.into())
        .map_err(|_| "want resource, data, ephemeral, function, provider or module")
}

/// Arguments of `mcp`.
#[derive(Debug, Args)]
pub(crate) struct Mcp {
    /// Let the agent make plans and store them in the state
    #[arg(long)]
    pub(crate) allow_plan: bool,
    /// Let the agent make plans, and apply stored plans
    #[arg(long)]
    pub(crate) allow_apply: bool,
}

/// The values of `--color`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum ColorMode {
    /// On a terminal.
    #[default]
    Auto,
    /// Everywhere.
    Always,
    /// Nowhere.
    Never,
}

impl Command {
    /// Returns the flags for the format of a plan, if the command prints one.
    pub(crate) fn format_flags(&self) -> Option<&FormatFlags> {
        match self {
            Self::Plan(Plan {
                stored: Some(StoredPlanCommand::Show { format_flags, .. }),
                ..
            })
            | Self::Plan(Plan { format_flags, .. })
            | Self::Show(Show { format_flags, .. }) => Some(format_flags),
            _ => None,
        }
    }

    /// Returns true if a plan is to be printed as its summary.
    pub(crate) fn wants_summary(&self) -> bool {
        match self {
            Self::Apply(Apply { doing, .. }) | Self::Destroy(Destroy { doing, .. }) => {
                doing.summary
            }
            _ => self.format_flags().is_some_and(|it| it.summary),
        }
    }

    /// Returns true if standard output must hold nothing but a document or a protocol.
    pub(crate) fn reserves_output(&self) -> bool {
        matches!(self, Self::Mcp(_)) || self.format_flags().is_some_and(|it| it.format.is_some())
    }

    /// Returns true if the command has to see changes of the root's files while it runs.
    pub(crate) fn outlasts_inputs(&self) -> bool {
        matches!(self, Self::Adopt(_) | Self::Mcp(_) | Self::View(_))
    }
}

/// The commands.
#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Install the providers and modules
    #[command(after_help = "Example:\n  pravo -C network init")]
    Init(Init),
    /// Translate a Terraform configuration into CUE, migrate its state, and check both by a plan
    #[command(after_help = "Example:\n  pravo adopt infra -var-file prod.tfvars")]
    Adopt(Adopt),
    /// Check the configuration, without the state
    #[command(after_help = "Example:\n  pravo validate")]
    Validate(Validate),
    /// Run the tests in .tftest.hcl or _test.cue files
    #[command(after_help = "Example:\n  pravo test -filter main.tftest.hcl")]
    Test(test::Test),
    /// Format .tf and .cue files in the standard style
    #[command(after_help = "Example:\n  pravo fmt -check -recursive")]
    Fmt(Fmt),
    /// Search the providers' types, or print one with its attributes and a skeleton
    #[command(after_help = "Example:\n  pravo schema aws_s3_bucket.lifecycle_rule")]
    Schema(Schema),
    /// Print the value of the specification, or of expressions in it
    #[command(after_help = "Example:\n  pravo eval -e web.name -e 'len(servers)'")]
    Eval(Eval),
    /// Try expressions, one a line: of CUE in a CUE root, and else of Terraform
    #[command(after_help = "Example:\n  pravo console")]
    Console,
    /// Show what an apply would change
    #[command(
        after_help = "Example:\n  pravo plan -minimal-refresh\n  pravo plan -var-file prod.tfvars -out next.plan"
    )]
    Plan(Plan),
    /// Say why each resource is changed or left alone
    #[command(after_help = "Example:\n  pravo why aws_instance.web")]
    Why(Why),
    /// Print a saved plan, or the state of a Terraform folder
    #[command(after_help = "Example:\n  pravo show next.plan")]
    Show(Show),
    /// Show the resources, plans and log in the browser
    #[command(after_help = "Example:\n  pravo view plan-3fa1c2")]
    View(View),
    /// Create, update and destroy resources to match the configuration
    #[command(
        after_help = "Example:\n  pravo apply -var-file prod.tfvars\n  pravo apply next.plan"
    )]
    Apply(Apply),
    /// Destroy everything that the state records
    #[command(after_help = "Example:\n  pravo -C staging destroy")]
    Destroy(Destroy),
    /// Compare every recorded resource with its object and say what changed outside pravo
    #[command(after_help = "Example:\n  pravo drift -all -changes-only")]
    Drift(Drift),
    /// Import an existing object into a declared resource
    #[command(after_help = "Example:\n  pravo import aws_instance.web i-0abc123")]
    Import(Import),
    /// In a Terraform folder: record what has changed outside pravo, and change no object
    #[command(after_help = "Example:\n  pravo refresh")]
    Refresh(Refresh),
    /// In a Terraform folder: have the next apply replace an object
    #[command(after_help = "Example:\n  pravo taint aws_instance.web")]
    Taint {
        /// The resource
        #[arg(value_parser = Address::parse)]
        address: Address,
    },
    /// Keep an object whose creation failed halfway, instead of replacing it
    #[command(after_help = "Example:\n  pravo untaint aws_instance.web")]
    Untaint {
        /// The tainted resource
        #[arg(value_parser = Address::parse)]
        address: Address,
    },
    /// Print the recorded outputs
    #[command(after_help = "Example:\n  pravo output -raw url")]
    Output(Output),
    /// Inspect and edit the recorded resources, read the log, and release locks
    #[command(subcommand)]
    State(State),
    /// List, create and select the workspaces of a Terraform folder
    #[command(subcommand)]
    Workspace(Workspace),
    /// Release all locks of one command
    #[command(after_help = "Example:\n  pravo force-unlock 0198c5d2-7c1e-7b3a-9f10-5e2a41d0c6b7")]
    ForceUnlock {
        /// The transaction that holds them, or the address of one lock
        id: String,
        /// Do not ask
        #[arg(long)]
        force: bool,
    },
    /// In a Terraform folder: install the modules, and nothing else
    #[command(after_help = "Example:\n  pravo get -update")]
    Get {
        /// Choose the newest versions that are allowed
        #[arg(long)]
        update: bool,
    },
    /// In a Terraform folder: list the providers that each module needs
    #[command(after_help = "Example:\n  pravo providers")]
    Providers {
        #[command(subcommand)]
        command: Option<Providers>,
    },
    /// In a Terraform folder: print the dependencies between its blocks for Graphviz
    #[command(after_help = "Example:\n  pravo graph > blocks.dot")]
    Graph,
    /// In a Terraform folder: describe the language to other programs
    #[command(subcommand)]
    Metadata(Metadata),
    /// Inspect the policies that the state records
    #[command(subcommand)]
    Policy(Policy),
    /// Make or show your keys for sealed states
    #[command(subcommand)]
    Id(Id),
    /// Encrypt and sign the state, change its readers, or undo that
    #[command(subcommand)]
    Protect(Protect),
    /// Serve the Model Context Protocol to an agent, on standard input and output
    #[command(after_help = "Example:\n  pravo -C infra mcp -allow-plan -actor assistant")]
    Mcp(Mcp),
    /// Print a script that completes commands and flags in a shell
    #[command(
        after_help = "Example:\n  pravo completions fish > ~/.config/fish/completions/pravo.fish"
    )]
    Completions {
        /// bash, zsh, fish, elvish or powershell
        #[arg(hide_possible_values = true)]
        shell: clap_complete::Shell,
    },
    /// Write the man pages into a directory
    #[command(hide = true, after_help = "Example:\n  pravo manual target/man")]
    Manual {
        /// An existing directory
        folder: PathBuf,
    },
    /// Print the version
    #[command(after_help = "Example:\n  pravo version")]
    Version,
    /// Evaluate, export or check CUE as the cue command does
    #[command(after_help = "Example:\n  pravo cue export --out yaml ./config")]
    Cue(Cue),
    /// Serve a bundled provider plugin
    #[command(subcommand)]
    Plugin(Plugin),
}

/// Arguments of `init`.
#[derive(Debug, Args)]
pub(crate) struct Init {
    /// The directory with the .tftest.hcl files, whose modules are installed too [default: tests]
    #[arg(long, value_name = "DIR")]
    pub(crate) test_directory: Option<String>,
    /// Choose the newest allowed versions, whatever the lock file holds
    #[arg(long)]
    pub(crate) upgrade: bool,
    /// The flags for many roots.
    #[command(flatten)]
    pub(crate) roots: AllRoots,
}

/// Arguments of `validate`.
#[derive(Debug, Args)]
pub(crate) struct Validate {
    /// Also have the plugins check each configuration, as they always do in a Terraform folder
    #[arg(long)]
    pub(crate) providers: bool,
    /// Print each problem as FILE:LINE:COLUMN: SEVERITY: MESSAGE, for an editor
    #[arg(long, value_name = "FORMAT", value_parser = ["line"], conflicts_with = "json")]
    pub(crate) format: Option<String>,
}

/// Arguments of `fmt`.
#[derive(Debug, Args)]
pub(crate) struct Fmt {
    /// Files and directories, or - for a .tf file on standard input [default: .]
    #[arg(value_name = "PATH")]
    pub(crate) paths: Vec<String>,
    /// Change nothing, and exit with 3 if a file would change
    #[arg(long)]
    pub(crate) check: bool,
    /// Print the changes
    #[arg(long)]
    pub(crate) diff: bool,
    /// Also format the directories below
    #[arg(long)]
    pub(crate) recursive: bool,
    /// Do not list the files that change; the same as -list=false
    #[arg(long)]
    pub(crate) no_list: bool,
    /// Do not write them; the same as -write=false
    #[arg(long)]
    pub(crate) no_write: bool,
}

/// Arguments of `eval`.
#[derive(Debug, Args)]
pub(crate) struct Eval {
    /// Print this expression; may be repeated
    #[arg(short = 'e', long = "expression", value_name = "EXPR")]
    pub(crate) expressions: Vec<String>,
    /// Print definitions, hidden fields and provider structs too
    #[arg(short = 'a', long = "all")]
    pub(crate) all: bool,
}

/// Arguments of `output`.
#[derive(Debug, Args)]
pub(crate) struct Output {
    /// Print the value of this output alone, also when it is sensitive
    pub(crate) name: Option<String>,
    /// Print a string without quotes
    #[arg(long, requires = "name")]
    pub(crate) raw: bool,
}

/// The command line of `cue`, taken as it is.
#[derive(Debug, Args)]
pub(crate) struct Cue {
    /// eval, export, vet, def or fmt, with the flags that the cue command has for it
    #[arg(
        trailing_var_arg = true,
        allow_hyphen_values = true,
        value_name = "ARGUMENTS"
    )]
    pub(crate) arguments: Vec<String>,
}

/// Commands below `plugin`.
#[derive(Debug, Subcommand)]
pub(crate) enum Plugin {
    /// Serve the plugin of that name over the plugin protocol
    #[command(after_help = "Example:\n  pravo plugin serve random")]
    Serve {
        /// The name, such as random
        name: String,
    },
}

/// A parsed command line.
#[derive(Debug)]
pub(crate) struct ParsedCommand {
    /// The parsed arguments.
    pub(crate) cli: Cli,
    /// The command line as it is recorded in locks and the log.
    pub(crate) recorded: String,
}

/// Returns the grammar with the flags of every command and those of a folder,
/// for completions and man pages.
pub(crate) fn whole_grammar() -> clap::Command {
    terraform::flags::declare(Cli::command().mut_args(|arg| arg.hide(false)), "")
}

/// Returns the mode that a command line gets if this one is asked for.
pub(crate) fn compat_mode(arguments: &[String], wanted: CompatMode) -> CompatMode {
    match wanted {
        CompatMode::Pravo => wanted,
        CompatMode::OpenTofu => {
            terraform::compat_mode(&built(grammar_for(arguments)), arguments, wanted)
        }
    }
}

/// Replaces OpenTofu's other names of `version`, such as `-v`, in a line that has no command.
pub(crate) fn with_version_command(arguments: &[String]) -> Vec<String> {
    let is_alias = |word: &String| matches!(word.as_str(), "-v" | "-version" | "--version");
    let mut words = arguments.to_vec();
    if let Some(alias) = words.iter_mut().find(|it| is_alias(it))
        && !terraform::has_command(&built(grammar_for(arguments)), arguments)
    {
        "version".clone_into(alias);
    }
    words
}

/// Returns the grammar of only those commands whose names are among some arguments. Preparing all
/// commands would take longer than a small plan.
fn grammar_for(arguments: &[String]) -> clap::Command {
    let all = Cli::command();
    let is_given = |name: &str| arguments.iter().any(|it| it == name);
    let is_named = |command: &&clap::Command| {
        is_given(command.get_name()) || command.get_all_aliases().any(is_given)
    };

    let named = Vec::from_iter(all.get_subcommands().filter(is_named).cloned());
    if named.is_empty() || is_given("help") {
        return all;
    }
    GlobalFlags::augment_args(clap::Command::new("pravo"))
        .version(env!("CARGO_PKG_VERSION"))
        .args_override_self(true)
        .subcommand_required(true)
        .subcommands(named)
}

fn built(mut grammar: clap::Command) -> clap::Command {
    grammar.build();
    grammar
}

/// Reads a command line, without the name of the program.
///
/// # Errors
/// Returns the help text if that was requested, or the usage error.
pub(crate) fn parse(
    arguments: &[String],
    compat_mode: CompatMode,
) -> Result<ParsedCommand, EarlyExit> {
    let unbuilt = grammar_for(arguments);
    let grammar = built(unbuilt.clone());
    let translated =
        terraform::translate(&grammar, arguments, compat_mode).map_err(EarlyExit::Usage)?;
    let arguments = translated.as_ref().map_or(arguments, |it| &it.words);

    let mut line = spelling::read(&grammar, arguments, translated.is_some());

    // `fmt` has OpenTofu's flags in any directory.
    line.is_terraform = translated.is_some() && line.command != "fmt";
    line.has_targets = translated.as_ref().is_some_and(|it| it.flags.has_targets);
    let first = line.command.split(' ').next().unwrap_or_default();
    if folder::COMMANDS.contains(&first) && !line.is_terraform && !asks_for_help(arguments) {
        return Err(refusal::only_in_folders(first));
    }

    // The help is the same in every directory.
    let has_folder_flags = translated.is_some() || first == "help" || asks_for_help(arguments);
    let folder_words = match &translated {
        Some(translated) if first != "help" => &translated.folder_words[..],
        _ => &[],
    };

    // Flags have to come before a `--`.
    let (before, after) = line
        .words
        .split_at(line.words.iter().take_while(|it| *it != "--").count());
    let words = before
        .iter()
        .chain(folder_words)
        .chain(after)
        .map(String::as_str);
    let words = std::iter::once("pravo").chain(words);
    let read_with = |grammar: clap::Command| {
        let mut grammar = if has_folder_flags {
            terraform::flags::declare(grammar, "")
        } else {
            built(grammar)
        };
        grammar.try_get_matches_from_mut(words.clone())
    };

    // The help and the hints for a mistake may name any command.
    let matches = read_with(unbuilt).or_else(|_| read_with(Cli::command()));
    let refuse = |error| refusal::of(&error, &line, arguments);
    let matches = matches.map_err(refuse)?;
    refusal::flags_before_subcommand(&matches)?;
    let mut cli = Cli::from_arg_matches(&matches).map_err(refuse)?;

    // `--json` wins over `-raw`.
    if let Command::Output(output) = &mut cli.command {
        output.raw &= !cli.global.json;
    }
    if let Some(translated) = &translated {
        cli.global.folder = translated.flags.clone();
        cli.global.folder.read(&matches).map_err(EarlyExit::Usage)?;
    }
    cli.global.is_terraform = line.is_terraform;
    cli.global.compat_mode = compat_mode;

    refusal::missing_in_cue(&cli)?;
    refusal::unfit_for_json(&cli)?;

    // The ID of a password is the password.
    if let Command::Import(import) = &cli.command
        && let Some(id) = line.words.iter_mut().rfind(|it| **it == import.id)
    {
        "ID".clone_into(id);
    }
    Ok(ParsedCommand {
        cli,
        recorded: line.recorded(),
    })
}

#[cfg(test)]
mod tests;
