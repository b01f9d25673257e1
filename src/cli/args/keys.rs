//! The grammar of `pravo id` and `pravo protect`.

use clap::Subcommand;

/// Commands below `id`.
#[derive(Debug, Subcommand)]
pub(crate) enum Id {
    /// Make an identity in ~/.config/pravo, or where PRAVO_CONFIG_DIR says
    #[command(after_help = "Example:\n  pravo id new --name ada")]
    New {
        /// One word that others know you by [default: the user of the system]
        #[arg(long)]
        name: Option<String>,
    },
    /// Print your name, and your line for the readers file
    #[command(after_help = "Example:\n  pravo id show | tail -n 1 >> .pravo/access/readers.txt")]
    Show,
}

/// Commands below `protect`.
#[derive(Debug, Subcommand)]
pub(crate) enum Protect {
    /// Print whether the state is sealed, and for which keys and roles
    #[command(after_help = "Example:\n  pravo protect show")]
    Show,
    /// Seal the state for the keys in .pravo/access/readers.txt
    #[command(after_help = "Example:\n  pravo protect init --encrypt")]
    Init {
        /// Encrypt as well as sign; a sealed state always is both
        #[arg(long)]
        encrypt: bool,
        /// Do not ask
        #[arg(long)]
        yes: bool,
        /// Seal a directory, although the identity lies on the same machine
        #[arg(long)]
        allow_local: bool,
    },
    /// Seal everything with a new key, for the readers file as it is now
    #[command(after_help = "Example:\n  pravo protect rekey")]
    Rekey {
        /// Do not ask
        #[arg(long)]
        yes: bool,
    },
    /// Write the whole state in the clear again
    #[command(after_help = "Example:\n  pravo protect off")]
    Off {
        /// Do not ask
        #[arg(long)]
        yes: bool,
    },
}
