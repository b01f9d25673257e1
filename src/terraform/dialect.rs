//! The places in which Terraform and OpenTofu both accept a text, and give it different meanings.
//!
//! If only one of the tools accepts a text, both dialects accept it, and it needs no rule here.

use pravo_model::meta::Dialect;

/// The rules of one dialect.
#[derive(Clone, Copy)]
pub struct Rules {
    /// True if a `removed` block that does not set `destroy` destroys, and false if it forgets.
    pub removed_destroys: bool,
    /// True if `x.tofu` is read in place of `x.tf`, and false if it is ignored.
    pub(crate) reads_tofu_files: bool,
    /// True if `[!a]` in `fileset` matches all but `a`, and false if it matches `!` or `a`.
    pub(crate) negates_with_bang: bool,
    /// True if `templatestring` of one bare interpolation keeps the type of its value.
    pub(crate) templates_keep_types: bool,
    /// The functions that its tool lacks. They work, except where `try` or `can` asks if they do.
    pub(crate) lacking_functions: &'static [&'static str],
    /// True if a module requires a release whose language pravo lacks.
    pub(crate) needs_later_release: bool,
}

impl Rules {
    /// Returns the rules of a dialect.
    pub fn of(dialect: Dialect) -> Self {
        match dialect {
            Dialect::OpenTofu => Self {
                removed_destroys: false,
                reads_tofu_files: true,
                negates_with_bang: true,
                templates_keep_types: true,
                lacking_functions: &["convert"],
                needs_later_release: false,
            },
            Dialect::Terraform => Self {
                removed_destroys: true,
                reads_tofu_files: false,
                negates_with_bang: false,
                templates_keep_types: false,
                lacking_functions: &["base64gunzip", "cidrcontains", "urldecode"],
                needs_later_release: false,
            },
        }
    }
}
