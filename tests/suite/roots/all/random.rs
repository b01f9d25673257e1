//! A random estate is cut into roots of both languages, and edited. After each `apply -all` it has
//! the objects of the uncut estate, and has lost none that the preview did not show.

use super::{LOCAL, empty, folder, package, remote_outputs, remote_state};
use crate::support::estate::Estate;
use crate::support::world::{Dice, text};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

const THINGS: usize = 10;

/// The directories of the roots, each of which may read those before it. They are not sorted.
const DIRS: [&str; 4] = ["north", "east", "south", "center"];

/// The note of each object, by its name.
type Cloud = BTreeMap<String, Value>;

#[derive(Clone, Copy, Debug)]
struct Thing {
    /// A part of its name, so that another one replaces it.
    version: u64,
    /// An earlier thing that it reads.
    input: Option<Input>,
}

#[derive(Clone, Copy, Debug)]
struct Input {
    thing: usize,
    /// `id`, which only an apply knows, or `name`.
    attribute: &'static str,
    used_as: Use,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Use {
    Name,
    Note,
    /// The key of its one instance. No other thing reads such a thing.
    Key,
}

#[derive(Clone, Debug)]
struct Design {
    things: BTreeMap<usize, Thing>,
    /// The index of the root of each thing.
    roots: Vec<usize>,
    is_cue: [bool; DIRS.len()],
}

#[test]
fn a_cut_estate_ends_with_the_objects_of_the_uncut_one() {
    let mut deletes = 0;
    for seed in 1..=pravo_trials::rounds(2, 4) {
        let dice = &mut Dice(seed as u64);
        let mut design = Design::new(dice);
        let (cut, uncut) = (empty(), empty());
        let (mut ours, mut theirs) = (Cloud::new(), Cloud::new());

        for edits in [2 * THINGS, 3, 3] {
            design.edit(dice, edits);
            println!("seed {seed}: {design:?}");
            design.write(&cut);
            cut.ends(0, "init -all");
            design.uncut().write(&uncut);
            uncut.ends(0, "init -all");

            deletes += converge(&cut, &mut ours);
            apply_alone(&uncut, &mut theirs);
            assert_eq!(ours, theirs);
            assert_eq!(ours.len(), design.things.len());
        }

        cut.ends(0, "destroy -all -auto-approve");
        replay(&cut, &mut ours);
        assert_eq!(ours, Cloud::new());
    }
    assert!(deletes > 5, "the edits destroy too little to show anything");
}

/// Applies all roots until they have no work. Returns the number of destroyed objects.
fn converge(estate: &Estate, cloud: &mut Cloud) -> usize {
    let mut count = 0;
    for _ in 0..THINGS {
        let preview = estate.json("plan -all");
        let roots = preview["roots"].as_array().unwrap();
        if roots.iter().all(|root| root["status"] == "unchanged") {
            return count;
        }

        let changes = roots
            .iter()
            .flat_map(|root| root["plan"]["changes"].as_array().unwrap());
        let destroys = changes.filter(|it| it["action"] == "delete" || it["action"] == "replace");
        let shown = BTreeSet::from_iter(destroys.map(|it| it["before"]["name"].as_str().unwrap()));

        let output = estate.run(&["apply", "-all", "-auto-approve"]);
        assert!(
            matches!(output.status.code(), Some(0 | 3)),
            "{}",
            text(&output.stderr)
        );
        for name in replay(estate, cloud) {
            assert!(
                shown.contains(name.as_str()),
                "{name} is not among {shown:?}"
            );
            count += 1;
        }
    }
    panic!("the roots never come to rest");
}

/// Applies the one root of the uncut estate, without `-all`.
fn apply_alone(estate: &Estate, cloud: &mut Cloud) {
    let line = format!("-C {} apply -auto-approve", DIRS[0]);
    assert!((0..THINGS).any(|_| !estate.ends(0, &line).contains("next apply")));
    replay(estate, cloud);
}

/// Makes the changes that the provider was asked for, and returns the names that it deleted.
fn replay(estate: &Estate, cloud: &mut Cloud) -> Vec<String> {
    let mut deleted = Vec::new();
    for call in estate.asked("apply") {
        if let Some(name) = call["planned"]["name"].as_str() {
            cloud.insert(name.to_owned(), call["planned"]["note"].clone());
        } else {
            let name = call["prior"]["name"].as_str().unwrap();
            deleted.push(cloud.remove_entry(name).unwrap().0);
        }
    }
    estate.forget();
    deleted
}

impl Design {
    fn new(dice: &mut Dice) -> Self {
        let mut roots = Vec::from_iter((0..THINGS).map(|_| dice.index(DIRS.len())));
        roots.sort_unstable();
        Self {
            things: BTreeMap::new(),
            roots,
            is_cue: DIRS.map(|_| dice.below(2) == 0),
        }
    }

    fn uncut(&self) -> Self {
        Self {
            things: self.things.clone(),
            roots: vec![0; THINGS],
            is_cue: [false; DIRS.len()],
        }
    }

    /// Adds, rewrites or removes some things.
    fn edit(&mut self, dice: &mut Dice, count: usize) {
        for _ in 0..count {
            let number = dice.index(THINGS);
            let input = Input {
                thing: dice.index(number),
                attribute: ["id", "id", "name"][dice.index(3)],
                used_as: [Use::Name, Use::Name, Use::Note, Use::Key][dice.index(4)],
            };
            let thing = Thing {
                version: dice.below(3),
                input: (number > 0).then_some(input),
            };
            match dice.below(6) {
                0 => self.things.remove(&number),
                _ => self.things.insert(number, thing),
            };
        }

        let all = self.things.clone();
        for thing in self.things.values_mut() {
            thing
                .input
                .take_if(|it| all.get(&it.thing).is_none_or(Thing::is_keyed));
        }
    }

    fn write(&self, estate: &Estate) {
        for root in BTreeSet::from_iter(self.roots.iter().copied()) {
            let mut read = BTreeSet::new();
            let mut text = String::new();
            for (number, thing) in self
                .things
                .iter()
                .filter(|(it, _)| self.roots[**it] == root)
            {
                read.extend(
                    thing
                        .input
                        .map(|it| self.roots[it.thing])
                        .filter(|it| *it != root),
                );
                let value = thing
                    .input
                    .map(|it| self.reference(root, it))
                    .unwrap_or_default();
                let write = if self.is_cue[root] {
                    Thing::in_cue
                } else {
                    Thing::in_terraform
                };
                text += &write(thing, *number, &value);
            }

            let read = read.into_iter().map(|it| DIRS[it]);
            if self.is_cue[root] {
                text.extend(read.map(remote_outputs));
                package(estate, DIRS[root], LOCAL, &text);
            } else {
                text.extend(read.map(remote_state));
                folder(estate, DIRS[root], &text);
            }
        }
    }

    /// Returns the expression by which a root reads an input.
    fn reference(
        &self,
        root: usize,
        Input {
            thing, attribute, ..
        }: Input,
    ) -> String {
        let dir = DIRS[self.roots[thing]];
        match (self.roots[thing] == root, self.is_cue[root]) {
            (true, true) => format!("t{thing}.{attribute}"),
            (true, false) => format!("test_thing.t{thing}.{attribute}"),
            (false, true) => format!("{dir}.outputs.o{thing}.{attribute}"),
            (false, false) => {
                format!("data.terraform_remote_state.{dir}.outputs.o{thing}.{attribute}")
            }
        }
    }
}

impl Thing {
    fn is_keyed(&self) -> bool {
        self.input.is_some_and(|it| it.used_as == Use::Key)
    }

    fn in_cue(&self, number: usize, value: &str) -> String {
        const TYPE: &str = "$test.#Resource.test_thing";
        let own = format!("t{number}v{}", self.version);
        let fields = match self.input.map(|it| it.used_as) {
            None => format!("name: \"{own}\""),
            Some(Use::Name) => format!("name: \"{own}-\\({value})\""),
            Some(Use::Note) => format!("name: \"{own}\", note: {value}"),
            Some(Use::Key) => {
                return format!(
                    "k{number}: ({value}): {TYPE} & {{name: \"{own}-each-\\({value})\"}};"
                );
            }
        };
        let output = format!("{{id: t{number}.id, name: t{number}.name}}");
        format!("t{number}: {TYPE} & {{{fields}}}; o{number}: #Output & {{value: {output}}};")
    }

    fn in_terraform(&self, number: usize, value: &str) -> String {
        let own = format!("t{number}v{}", self.version);
        let block =
            |label, body| format!("resource \"test_thing\" \"{label}{number}\" {{\n{body}\n}}\n");
        let arguments = match self.input.map(|it| it.used_as) {
            None => format!("name = \"{own}\""),
            Some(Use::Name) => format!("name = \"{own}-${{{value}}}\""),
            Some(Use::Note) => format!("name = \"{own}\"\nnote = {value}"),
            Some(Use::Key) => {
                return block(
                    "k",
                    format!("for_each = toset([{value}])\nname = \"{own}-each-${{each.key}}\""),
                );
            }
        };
        let output =
            format!("{{ id = test_thing.t{number}.id, name = test_thing.t{number}.name }}");
        block("t", arguments) + &format!("output \"o{number}\" {{ value = {output} }}\n")
    }
}
