//! Says what becomes of each block and argument of Terraform's own language. Whatever is not known
//! to be translated gets a remark, so nothing is dropped silently.

use crate::Remark;
use crate::scope::Scope;
use pravo_hcl::{Block, Item, Kind};

/// Describes how `adopt` handles a block or an argument.
enum Fate {
    /// The whole item is translated, or it only configures Terraform itself.
    Translated,
    /// The item is a block whose contents are checked one by one.
    ByItem,
    /// The item gets a remark with this code and text.
    Remarked(&'static str, String),
}

/// Returns the fate of a block at the top of a file.
fn of_block(name: &str) -> Fate {
    match name {
        "locals" | "provider" => Fate::Translated,
        "resource" | "data" | "ephemeral" | "module" | "variable" | "output" => Fate::ByItem,
        "terraform" | "moved" | "removed" => Fate::ByItem,
        "import" => Fate::Remarked(
            "import",
            "the import block is left out. Use $import for an object that is not in the state."
                .to_owned(),
        ),
        _ => Fate::Remarked(
            "block",
            format!("the {name} block is left out. Write a check as a policy."),
        ),
    }
}

/// Returns the fate of an item in a block. `top` is the type of the outermost block.
fn of_item(top: &str, block: &Block, item: &Item) -> Fate {
    let name = match item {
        Item::Attribute(attribute) => attribute.name.as_str(),
        Item::Block(inner) => inner.name.as_str(),
    };
    match (block.name.as_str(), name) {
        ("module", _) if matches!(item, Item::Attribute(_)) => Fate::Translated,
        (_, "lifecycle") | ("variable", "validation") => Fate::ByItem,
        (_, "provisioner") if runs_on_destroy(item) => Fate::Remarked(
            Remark::LOST_CLEANUP,
            "CUE has no provisioners, so a destroy would not run this one.".to_owned(),
        ),
        (_, "provisioner") => {
            let text = "CUE has no provisioners, so this one is left out. Move its work to the \
                        image or to a script.";
            Fate::Remarked("provisioner", text.to_owned())
        }
        // The generated package refuses what the provider does not know.
        ("resource" | "data" | "ephemeral", _) => Fate::Translated,
        (_, "precondition") if top != "module" => Fate::Translated,
        (_, "precondition" | "postcondition") => Fate::Remarked(
            Remark::LOST_CONDITION,
            format!("pravo does not check this {name}. Write it as a constraint or a policy."),
        ),

        ("lifecycle", "enabled") => {
            let text = "enabled is now a condition. While it is false, the field is absent instead \
                        of null; test it with != _|_.";
            Fate::Remarked("lifecycle", text.to_owned())
        }
        ("lifecycle", "create_before_destroy" | "prevent_destroy" | "destroy")
        | ("lifecycle", "ignore_changes" | "replace_triggered_by")
            if top != "module" =>
        {
            Fate::Translated
        }
        ("lifecycle", _) => Fate::Remarked("lifecycle", left_out(name)),

        ("variable" | "output", "sensitive" | "ephemeral" | "description")
        | ("variable", "type" | "default" | "nullable")
        | ("validation", "condition" | "error_message")
        | ("output", "value")
        | ("moved", "from" | "to")
        | ("removed", "from")
        | ("terraform", "required_version" | "required_providers" | "backend" | "cloud") => {
            Fate::Translated
        }

        ("terraform", "encryption") if is_enforced(item) => Fate::Remarked(
            Remark::LOST_ENCRYPTION,
            "this block enforces encryption, and the new state would be in the clear.".to_owned(),
        ),
        ("terraform", "encryption") => {
            let text = "the encryption block is left out, so the new state is not encrypted. Run \
                        \"pravo protect init --encrypt\".";
            Fate::Remarked("encryption", text.to_owned())
        }
        ("terraform", _) => Fate::Remarked("argument", format!("{name} is left out.")),
        _ => Fate::Remarked("argument", left_out(name)),
    }
}

/// Returns true for a provisioner with `when = destroy`, which may be in quotes.
fn runs_on_destroy(provisioner: &Item) -> bool {
    let Item::Block(block) = provisioner else {
        return false;
    };
    block.body.get("when").is_some_and(|when| {
        matches!(&*when.kind, Kind::Name(word) if word == "destroy")
            || when.as_str() == Some("destroy")
    })
}

/// Returns true if an `encryption` block may enforce encryption for states or plans.
fn is_enforced(encryption: &Item) -> bool {
    let Item::Block(block) = encryption else {
        return false;
    };
    let mut rules = block.body.blocks().filter_map(|it| it.body.get("enforced"));
    rules.any(|rule| *rule.kind != Kind::Bool(false))
}

fn left_out(name: &str) -> String {
    format!("{name} is left out. Write it in CUE.")
}

/// Returns the remark for something that makes a value sensitive in Terraform only.
pub(crate) fn unmarked(what: &str) -> String {
    format!(
        "{what} hides nothing in pravo, where a value is sensitive by its source. Read a secret \
         with pravo.#Env and sensitive: true."
    )
}

impl Scope<'_> {
    /// Remarks on all that the translation of a block leaves out.
    pub(super) fn remark_on_omissions(&mut self, block: &Block) {
        match of_block(&block.name) {
            Fate::Translated => {}
            Fate::ByItem => self.remark_on_items(&block.name, block),
            Fate::Remarked(code, text) => self.remark(block.line, code, text),
        }
    }

    fn remark_on_items(&mut self, top: &str, block: &Block) {
        for item in &block.body.items {
            match (of_item(top, block, item), item) {
                (Fate::Translated, _) => {}
                (Fate::ByItem, Item::Block(inner)) => self.remark_on_items(top, inner),
                (Fate::ByItem, Item::Attribute(it)) => {
                    self.remark(it.value.line, "argument", left_out(&it.name))
                }
                (Fate::Remarked(code, text), Item::Block(inner)) => {
                    self.remark(inner.line, code, text)
                }
                (Fate::Remarked(code, text), Item::Attribute(it)) => {
                    self.remark(it.value.line, code, text)
                }
            }
        }
    }
}
