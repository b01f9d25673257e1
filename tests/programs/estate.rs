//! Random specifications of resources that read each other: through plain and hidden fields,
//! definitions, conditions, loops, computed labels and defaults. Whatever they read was declared
//! before, so none depends on itself.

use crate::dice::Dice;

/// The declarations of a specification, without package clause and providers. Each stands alone,
/// so that they can be in any order and in any files.
#[derive(Clone, Debug)]
pub struct Estate {
    /// What it declares.
    pub declarations: Vec<String>,
    /// One more, which adds something that is not decided at once in most cases.
    pub clause: String,
}

struct Maker {
    dice: Dice,
    /// Paths of resources.
    pets: Vec<String>,
    /// Paths of resources with a list.
    lists: Vec<String>,
    /// Paths of texts.
    texts: Vec<String>,
    /// Names of definitions that take a resource.
    definitions: Vec<String>,
    names: usize,
}

/// Makes the specification of a seed.
pub fn estate(seed: u64) -> Estate {
    let mut maker = Maker {
        dice: Dice::new(seed),
        pets: Vec::new(),
        lists: Vec::new(),
        texts: Vec::new(),
        definitions: Vec::new(),
        names: 0,
    };
    let mut declarations = vec![maker.pet_field(), maker.list_field()];
    for _ in 0..2 + maker.dice.below(6) {
        declarations.push(maker.declaration());
    }
    let clause = maker.clause(2);
    Estate {
        declarations,
        clause,
    }
}

impl Maker {
    fn name(&mut self, prefix: &str) -> String {
        self.names += 1;
        format!("{prefix}{}", self.names)
    }

    fn pet_field(&mut self) -> String {
        let (name, pet) = (self.name("p"), self.pet());
        let text = format!("{name}: {pet}\n");
        self.pets.push(name);
        text
    }

    fn list_field(&mut self) -> String {
        let name = self.name("s");
        let text =
            format!("{name}: $random.#Resource.random_shuffle & {{input: [\"a\", \"b\"]}}\n");
        self.lists.push(name);
        text
    }

    fn declaration(&mut self) -> String {
        match self.dice.below(10) {
            0 | 1 => self.pet_field(),
            2 => self.list_field(),
            3 => {
                let hidden = *self.dice.pick(&["", "_"]);
                let name = self.name(&format!("{hidden}t"));
                let text = format!("{name}: {}\n", self.text());
                self.texts.push(name);
                text
            }
            4 => {
                let name = self.name("#D");
                let pet = self.pet();
                let field = *self.dice.pick(&["#on", "_on"]);
                let text = format!(
                    "{name}: {{\n\t{field}: _\n\town: $random.#Resource.random_pet & \
                     {{prefix: {field}.id}}\n\tother: {pet}\n}}\n"
                );
                self.definitions.push(format!("{name} & {{{field}: "));
                text
            }
            5 if !self.definitions.is_empty() => {
                let name = self.name("d");
                let definition = self.dice.pick(&self.definitions).clone();
                let pet = self.dice.pick(&self.pets).clone();
                self.pets.push(format!("{name}.own"));
                format!("{name}: {definition}{pet}}}\n")
            }
            6 | 7 => {
                let (name, one, two) = (self.name("c"), self.pet(), self.any());
                let clause = self.clause(1);
                let text = format!("{name}: {{\n\tone: {one}\n\ttwo: {two}\n{clause}}}\n");
                self.pets.push(format!("{name}.one"));
                text
            }
            _ => self.clause(1),
        }
    }

    /// A condition, a loop or a computed label, with resources behind it.
    fn clause(&mut self, depth: usize) -> String {
        let mut body = format!("{}: {}\n", self.name("x"), self.any());
        if depth > 1 && self.dice.percent(30) {
            body += &self.clause(depth - 1);
        }
        match self.dice.below(5) {
            0 | 1 => format!("if {} {{\n{body}}}\n", self.condition()),
            2 => {
                let (list, variable, pet) = (self.list(), self.name("v"), self.any());
                let label = self.name("l");
                format!("for {variable} in {list} {{\n\"{label}-\\({variable})\": {pet}\n}}\n")
            }
            3 => {
                let label = self.name("k");
                format!("\"{label}-\\({})\": {}\n", self.firm(), self.pet())
            }
            _ => {
                let (name, list, variable) = (self.name("c"), self.list(), self.name("v"));
                format!(
                    "{name}: {{for {variable} in {list} {{(\"x\\({variable})\"): {{\n{body}}}}}}}\n"
                )
            }
        }
    }

    fn pet(&mut self) -> String {
        if self.pets.is_empty() || self.dice.percent(30) {
            return "$random.#Resource.random_pet & {length: 3}".to_owned();
        }
        match self.dice.below(6) {
            0 => {
                let (condition, text) = (self.condition(), self.text());
                format!("$random.#Resource.random_pet & {{if {condition} {{prefix: {text}}}}}")
            }
            _ => format!("$random.#Resource.random_pet & {{prefix: {}}}", self.text()),
        }
    }

    /// A resource of any type.
    fn any(&mut self) -> String {
        match self.dice.below(4) {
            0 => format!(
                "$null.#Resource.null_resource & {{triggers: {{a: \"1\", b: {}}}}}",
                self.text()
            ),
            1 => format!(
                "$random.#Resource.random_shuffle & {{input: {}}}",
                self.list()
            ),
            _ => self.pet(),
        }
    }

    fn text(&mut self) -> String {
        let pet = if self.pets.is_empty() {
            return "\"x\"".to_owned();
        } else {
            self.dice.pick(&self.pets).clone()
        };
        match self.dice.below(8) {
            0 => "\"y\"".to_owned(),
            1 | 2 => format!("{pet}.id"),
            3 => format!("\"a-\\({pet}.id)\""),
            4 => format!("*\"d-\\({pet}.id)\" | string"),
            5 => format!("({pet}.id & (*\"d\" | string))"),
            _ if !self.texts.is_empty() => self.dice.pick(&self.texts).clone(),
            _ => format!("{pet}.separator"),
        }
    }

    /// A text without a default, which another value may take the place of.
    fn firm(&mut self) -> String {
        let pet = self.dice.pick(&self.pets).clone();
        if self.dice.percent(50) {
            format!("{pet}.id")
        } else {
            format!("\"a-\\({pet}.id)\"")
        }
    }

    fn list(&mut self) -> String {
        match self.dice.below(3) {
            0 => "[\"m\", \"n\"]".to_owned(),
            1 => format!("{}.input", self.dice.pick(&self.lists)),
            _ => format!("{}.result", self.dice.pick(&self.lists)),
        }
    }

    fn condition(&mut self) -> String {
        let pet = self.dice.pick(&self.pets).clone();
        match self.dice.below(7) {
            0 => "true".to_owned(),
            1 => format!("{pet}.prefix == _|_"),
            2 => format!("{pet}.prefix != _|_"),
            3 => format!("len({}) > 1", self.list()),
            4 => format!("{} != \"z\"", self.text()),
            _ => format!("{pet}.id != \"z\""),
        }
    }
}
