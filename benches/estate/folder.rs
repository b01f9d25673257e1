//! Writes the estate. Each team has a network, two firewalls and four roles: 45 resources and 19
//! data sources.
//!
//! Like the popular public modules, the network and the firewall repeat a group of blocks for many
//! options that nobody turns on.

use std::fs;
use std::path::Path;

pub(crate) const RESOURCES_OF_TEAM: usize = 45;

/// The number of times that the optional part of a module is repeated.
const OPTIONS: usize = 20;

pub(crate) const NETWORK: Module = Module {
    name: "network",
    text: include_str!("folder/network.tf"),
};

pub(crate) const FIREWALL: Module = Module {
    name: "firewall",
    text: include_str!("folder/firewall.tf"),
};

pub(crate) const ROLE: Module = Module {
    name: "role",
    text: include_str!("folder/role.tf"),
};

#[derive(Clone, Copy)]
pub(crate) struct Module {
    pub(crate) name: &'static str,
    text: &'static str,
}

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

        write_settings(directory, self.is_scoped)?;
        for module in [NETWORK, FIREWALL, ROLE] {
            module.write(directory)?;
        }
        Ok(())
    }
}

impl Module {
    /// Writes the module into a directory of its name, below a root.
    pub(crate) fn write(self, root: &Path) -> std::io::Result<()> {
        let (fixed, optional) = self
            .text
            .split_once("# Repeated for each option.")
            .unwrap_or((self.text, ""));
        let options = (0..OPTIONS).map(|number| optional.replace("_N", &format!("_{number}")));

        fs::create_dir_all(root.join(self.name))?;
        fs::write(
            root.join(self.name).join("main.tf"),
            fixed.to_owned() + &String::from_iter(options),
        )
    }
}

pub(crate) fn write_settings(root: &Path, is_scoped: bool) -> std::io::Result<()> {
    let settings = if is_scoped {
        "$settings: refresh: \"always\"\n"
    } else {
        ""
    };
    fs::write(root.join("_pravo.cue"), settings)
}
