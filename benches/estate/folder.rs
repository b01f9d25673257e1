//! Writes the estate. Each team has a network, two firewalls and four roles: 45 resources and 19
//! data sources.
//!
//! Like the popular public modules, the network and the firewall repeat a group of blocks for many
//! options that nobody turns on.

use std::fs;
use std::path::Path;

/// The number of times that the optional part of a module is repeated.
const OPTIONS: usize = 20;

#[derive(Clone, Copy, Default)]
pub(crate) struct Estate {
    pub(crate) teams: usize,
    /// True if the firewalls and the roles wait for all networks.
    pub(crate) has_depends_on: bool,
    pub(crate) edits_role: bool,
    pub(crate) edits_rule: bool,
    /// True if pravo reads only what an edit reaches.
    pub(crate) is_scoped: bool,
}

impl Estate {
    pub(crate) fn write(self, directory: &Path) -> std::io::Result<()> {
        let mut root = include_str!("folder/root.tf").to_owned();
        if self.has_depends_on {
            root = root.replace("# depends_on", "depends_on");
        }
        let Self {
            teams,
            edits_role,
            edits_rule,
            ..
        } = self;
        root += &format!(
            "locals {{\n size = {teams}\n edits_role = {edits_role}\n edits_rule = {edits_rule}\n}}\n"
        );
        fs::write(directory.join("main.tf"), root)?;

        let settings = if self.is_scoped {
            "$settings: refresh: \"always\"\n"
        } else {
            ""
        };
        fs::write(directory.join("_pravo.cue"), settings)?;

        for (name, text) in [
            ("network", include_str!("folder/network.tf")),
            ("firewall", include_str!("folder/firewall.tf")),
            ("role", include_str!("folder/role.tf")),
        ] {
            let (fixed, optional) = text
                .split_once("# Repeated for each option.")
                .unwrap_or((text, ""));
            let options = (0..OPTIONS).map(|number| optional.replace("_N", &format!("_{number}")));

            fs::create_dir_all(directory.join(name))?;
            fs::write(
                directory.join(name).join("main.tf"),
                fixed.to_owned() + &String::from_iter(options),
            )?;
        }
        Ok(())
    }
}
