//! An apply in rounds does what one apply does that knows the late values from the start.
//!
//! Two folders go through the same drawn edits. In one, each `count` reads the output of a
//! resource. In the other it is a number, and the edges are the same.

use crate::support::world::{Dice, World, text};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;

const BLOCKS: usize = 5;
const EDITS: usize = 4;

const PASSWORD: &str = r#"ephemeral "random_password" "shared" { length = 20 }"#;

/// A `terraform_data`. It refers only to blocks before it, by their indexes.
#[derive(Default)]
struct Block {
    /// The block whose `size` is its `count`.
    counted_by: Option<usize>,
    after: Option<usize>,
    /// The block in `replace_triggered_by`, and the attribute.
    trigger: Option<(usize, &'static str)>,
    reads_password: bool,
    size: u64,
    /// An edit of this updates it.
    note: u64,
    /// An edit of this replaces it.
    generation: u64,
}

struct Folder {
    blocks: Vec<Block>,
    /// The file is renamed between a loop over the size of the first block and a plain block.
    is_file_in_loop: bool,
}

impl Folder {
    fn draw(dice: &mut Dice) -> Self {
        let mut blocks: Vec<Block> = Vec::new();
        for index in 0..BLOCKS {
            let mut earlier =
                |odds| (index > 0 && dice.below(odds) == 0).then(|| dice.index(index));
            let (counted_by, after, trigger) = (earlier(2), earlier(2), earlier(2));
            let is_single = |other: &usize| blocks[*other].counted_by.is_none();

            let attribute = ["", ".id", ".input.note"][dice.index(3)];
            let block = Block {
                counted_by: counted_by.filter(is_single),
                after,
                trigger: trigger.map(|it| (it, if is_single(&it) { attribute } else { "" })),
                reads_password: dice.below(3) == 0,
                size: 1,
                ..Block::default()
            };
            blocks.push(block);
        }
        Self {
            blocks,
            is_file_in_loop: true,
        }
    }

    fn edit(&mut self, dice: &mut Dice) {
        for block in &mut self.blocks {
            match dice.below(5) {
                0 => block.size = 1 + dice.below(2),
                1 => block.note += 1,
                2 => block.generation += 1,
                _ => {}
            }
        }
        self.is_file_in_loop ^= dice.below(2) == 0;
    }

    fn text(&self, is_late: bool) -> String {
        let size_of = |index: usize| {
            let size = self.blocks[index].size;
            format!("({is_late} ? terraform_data.b{index}.output.size : {size})")
        };

        let mut lines = vec![PASSWORD.to_owned()];
        for (index, block) in self.blocks.iter().enumerate() {
            lines.push(format!(r#"resource "terraform_data" "b{index}" {{"#));
            lines.extend(
                block
                    .counted_by
                    .map(|it| format!("count = {}", size_of(it))),
            );
            lines.extend(block.arguments());
            lines.push("}".to_owned());
        }

        let file = "filename = \"file\"\ncontent = \"kept\"";
        let count = if self.is_file_in_loop { 1 } else { 0 };
        let count = format!("count = min({count}, {})", size_of(0));
        lines.push(format!(
            "resource \"local_file\" \"looped\" {{\n{count}\n{file}\n}}"
        ));
        if !self.is_file_in_loop {
            lines.push(format!("resource \"local_file\" \"plain\" {{\n{file}\n}}"));
        }
        lines.join("\n")
    }
}

impl Block {
    fn arguments(&self) -> Vec<String> {
        let mut lines = vec![
            format!("input = {{ size = {}, note = {} }}", self.size, self.note),
            format!("triggers_replace = {}", self.generation),
        ];
        if let Some(other) = self.after {
            lines.push(format!("depends_on = [terraform_data.b{other}]"));
        }
        if let Some((other, attribute)) = self.trigger {
            let entry = format!("terraform_data.b{other}{attribute}");
            lines.push(format!("lifecycle {{ replace_triggered_by = [{entry}] }}"));
        }
        if self.reads_password {
            lines.extend(
                [
                    r#"provisioner "local-exec" {"#,
                    r#"command = "echo \"$PASSWORD\" >> passwords""#,
                    "environment = { PASSWORD = ephemeral.random_password.shared.result }",
                    "}",
                ]
                .map(str::to_owned),
            );
        }
        lines
    }
}

/// What an apply has left.
#[derive(Debug, PartialEq)]
struct Outcome {
    /// The input of each object, and true if the apply has made it.
    objects: BTreeMap<String, (String, bool)>,
    has_file: bool,
    different_passwords: usize,
}

/// A directory that a folder is applied in.
struct Place {
    world: World,
    /// The IDs of the objects that were there before the last apply.
    ids: BTreeSet<String>,
}

impl Place {
    fn new() -> Self {
        Self {
            world: World::new("rounds"),
            ids: BTreeSet::new(),
        }
    }

    /// Applies a text. Saved plans take one command for each round, until one can't be saved.
    fn apply(&mut self, folder: &str, mut is_direct: bool) -> Outcome {
        let world = &self.world;
        world.write("main.tf", folder);
        world.write("passwords", "");
        if self.ids.is_empty() {
            world.ok(&["init"]);
        }

        loop {
            if !is_direct {
                let plan = world.pravo(&["plan", "-out=round"]);
                is_direct = text(&plan.stderr).contains("one command has to apply this plan");
            }
            let what = if is_direct { "-auto-approve" } else { "round" };
            let output = world.pravo(&["apply", "-allow-local-exec", what]);

            let printed = text(&output.stdout) + &text(&output.stderr);
            if !printed.contains("could not know all the work") {
                assert!(output.status.success(), "{folder}\n{printed}");
                return self.outcome();
            }
        }
    }

    fn outcome(&mut self) -> Outcome {
        let state: Value = serde_json::from_str(&self.world.read("terraform.tfstate")).unwrap();
        let before = std::mem::take(&mut self.ids);

        let mut objects = BTreeMap::new();
        for resource in state["resources"].as_array().unwrap() {
            for instance in resource["instances"].as_array().unwrap() {
                let id = instance["attributes"]["id"].to_string();
                let input = instance["attributes"]["input"]["value"].to_string();
                let address = format!("{} {}", resource["name"], instance["index_key"]);
                objects.insert(address, (input, !before.contains(&id)));
                self.ids.insert(id);
            }
        }

        Outcome {
            objects,
            has_file: fs::exists(self.world.dir.join("file")).unwrap(),
            different_passwords: BTreeSet::from_iter(self.world.read("passwords").lines()).len(),
        }
    }
}

#[test]
fn rounds_leave_and_replace_the_same_objects_as_one_apply() {
    for seed in 0..u64::from(pravo_trials::rounds(6, 30)) {
        let dice = &mut Dice(seed);
        let mut folder = Folder::draw(dice);
        let (mut late, mut early) = (Place::new(), Place::new());

        for step in 0..EDITS {
            let text = folder.text(true);
            let in_rounds = late.apply(&text, dice.below(2) == 0);
            let at_once = early.apply(&folder.text(false), true);
            assert_eq!(in_rounds, at_once, "seed {seed}, step {step}:\n{text}");
            folder.edit(dice);
        }
    }
}
