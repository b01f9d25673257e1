//! The random configuration that a team edits.

use crate::testing::cloud::DOCUMENT;
use crate::testing::dice::Dice;
use crate::testing::estate::{Maybe, Piece, Sketch, Sketched, address, of, text};
use pravo_model::AttributePath;
use pravo_spec::Ignored;

/// The two addresses of each resource. Its object is named after the first.
pub(crate) const ADDRESSES: [[&str; 2]; 5] = [
    ["db", "pg"],
    ["net", "vpc"],
    ["dns", "zone"],
    ["web", "app"],
    ["job", "task"],
];

/// The number of resources that are never removed. They decide the loop and configure a provider.
const BASE: usize = 2;

/// The object whose `secret` stands for its parts. Other applies set those, and its text ignores
/// them.
pub(crate) const PARENT: &str = "net";

/// An attribute of the resource with this number.
type Reference = (usize, &'static str);

#[derive(Clone, Debug)]
pub(crate) struct Text {
    resources: Vec<Resource>,
    /// For each base resource, true if the loop has a member while its echo says yes.
    members: [bool; BASE],
    /// The endpoint of the second provider instance.
    west: Reference,
    outputs: [Option<Reference>; 2],
    /// The echo that a condition reads.
    condition: Option<Reference>,
}

#[derive(Clone, Debug, Default)]
struct Resource {
    is_absent: bool,
    is_moved: bool,
    is_west: bool,
    /// True if it reads a data source, which finds the same role for each job's session.
    reads_role: bool,
    /// An edit of this updates the object and its echo.
    input: usize,
    /// An edit of this updates the object, and leaves its echo alone.
    secret: usize,
    /// An edit of this replaces the object.
    force: usize,
    input_reads: Vec<Reference>,
    force_reads: Option<Reference>,
}

impl Text {
    pub(crate) fn random(dice: &mut Dice) -> Self {
        let resources = (0..ADDRESSES.len()).map(|number| {
            let count = if number == 0 { 0 } else { dice.below(3) };
            Resource {
                is_absent: number >= BASE && dice.one_in(4),
                is_west: number >= BASE && dice.one_in(4),
                reads_role: dice.one_in(3),
                input_reads: (0..count).map(|_| reference(dice, number)).collect(),
                force_reads: (number > 0 && dice.one_in(4)).then(|| reference(dice, number)),
                ..Resource::default()
            }
        });
        Self {
            resources: resources.collect(),
            members: [dice.one_in(2), dice.one_in(3)],
            west: (0, if dice.one_in(3) { "name" } else { "echo" }),
            outputs: [dice.one_in(2).then(|| reference(dice, BASE)), None],
            condition: dice.one_in(2).then(|| (dice.below(BASE), "echo")),
        }
    }

    /// Makes one edit. `serial` is a number that no edit has had before.
    pub(crate) fn edit(&mut self, dice: &mut Dice, serial: usize) {
        let number = dice.below(ADDRESSES.len());
        let resource = &mut self.resources[number];
        match dice.below(10) {
            _ if resource.is_absent => resource.is_absent = false,
            0 | 1 => resource.input = serial,
            2 | 3 => resource.secret = serial,
            4 | 5 => resource.force = serial,
            6 => resource.is_moved = true,
            7 if number >= BASE => resource.is_absent = true,
            8 => self.members[number % BASE] ^= true,
            _ => self.outputs[number % 2] = Some(reference(dice, ADDRESSES.len())),
        }
    }

    pub(crate) fn address_of(&self, number: usize) -> &'static str {
        ADDRESSES[number][usize::from(self.resources[number].is_moved)]
    }

    /// Returns the address of the resource whose echo the condition reads.
    pub(crate) fn subject_of_condition(&self) -> Option<&'static str> {
        self.condition.map(|(number, _)| self.address_of(number))
    }

    /// Returns true if anything reads the echo of the object with this name.
    pub(crate) fn reads_echo_of(&self, name: &str) -> bool {
        let Some(number) = ADDRESSES.iter().position(|it| it[0] == name) else {
            return false;
        };

        let present = self.resources.iter().filter(|it| !it.is_absent);
        let of_resources = present.flat_map(|it| it.input_reads.iter().chain(&it.force_reads));
        let mut all = of_resources
            .chain(self.outputs.iter().flatten())
            .chain(&self.condition)
            .chain([&self.west]);
        all.any(|it| *it == (number, "echo")) || self.members.get(number) == Some(&true)
    }

    pub(crate) fn sketch(&self) -> Sketch {
        let present = (0..ADDRESSES.len()).filter(|it| !self.resources[*it].is_absent);
        let mut sketch = Sketch::new(present.map(|it| self.sketch_of(it)));
        sketch.west = Some(self.value("", [&self.west]));
        sketch.nodes.extend([
            Sketched::lookup("caller", text("deployer")).aged("always"),
            Sketched::lookup("role", of("caller", "value"))
                .of_type(DOCUMENT)
                .aged("always"),
        ]);
        if self.condition.is_some() {
            sketch.conditions.push(self.value("", &self.condition));
        }

        for number in (0..BASE).filter(|it| self.members[*it]) {
            sketch = sketch.maybe(Maybe {
                path: Some("alarm"),
                on: (self.address_of(number), "echo"),
                nodes: vec![Sketched::thing(format!("alarm.a{number}"))],
            });
        }
        for (name, read) in ["first", "second"].into_iter().zip(&self.outputs) {
            if read.is_some() {
                sketch = sketch.output(name, self.value(name, read));
            }
        }
        sketch
    }

    fn sketch_of(&self, number: usize) -> Sketched {
        let resource = &self.resources[number];
        let [first, _] = ADDRESSES[number];
        let mut input = self.value(format!("yes{}", resource.input), &resource.input_reads);
        if resource.reads_role {
            input.extend(of("role", "value"));
        }

        let mut node = Sketched::thing(self.address_of(number))
            .with("name", text(first))
            .with("input", input)
            .with("force", self.value(resource.force, &resource.force_reads))
            .with("secret", text(format!("hush-hush-{}", resource.secret)));

        if first == PARENT {
            node.lifecycle.ignored = Ignored::Parts(vec![AttributePath::attribute("secret")]);
        }
        node.from.extend(resource.is_moved.then(|| address(first)));
        if resource.is_west { node.west() } else { node }
    }

    /// Returns a text followed by references. Those to absent resources are left out.
    fn value<'a>(
        &self,
        start: impl ToString,
        references: impl IntoIterator<Item = &'a Reference>,
    ) -> Vec<Piece> {
        let present = references
            .into_iter()
            .filter(|it| !self.resources[it.0].is_absent);
        let pieces =
            present.flat_map(|(number, attribute)| of(self.address_of(*number), attribute));
        text(start.to_string()).into_iter().chain(pieces).collect()
    }
}

/// Draws a reference to one of the first resources.
fn reference(dice: &mut Dice, count: usize) -> Reference {
    (dice.below(count), ["id", "echo"][dice.below(2)])
}
