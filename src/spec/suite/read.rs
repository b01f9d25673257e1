//! Reads the tests under `$tests`.

use super::values::document;
use super::{FOLDER_TESTS, Setup, TESTS};
use crate::cue::specification::policy::{load_file, rule_mistakes, source_of};
use crate::cue::view::View;
use crate::terraform::CUE_FILE;
use crate::{LoadOptions, Position, SpecErrors};
use pravo_cue::eval::vertex::VId;
use pravo_model::mock::{Mock, Mocks, Providers, Values};
use pravo_model::policy::Rule;
use pravo_model::{Address, Mode, json};
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::collections::BTreeMap;
use std::path::Path;

const TEST_FIELDS: [&str; 5] = ["root", "mock", "override", "real", "runs"];
const RUN_FIELDS: [&str; 9] = [
    "name",
    "command",
    "tags",
    "environment",
    "replace",
    "plan",
    "values",
    "refused",
    "error",
];

/// A `pravo.#Test`.
pub struct Test {
    /// Its label.
    pub name: String,
    /// The file that it is in.
    pub file: String,
    /// Its mocks and its root.
    pub setup: Setup,
    /// The providers that it does not mock.
    pub real: Vec<String>,
    /// The position of each policy of the root.
    pub policies: BTreeMap<Address, Position>,
    /// Its runs.
    pub runs: Vec<Run>,
}

/// One plan or apply of a [`Test`].
pub struct Run {
    /// Its name, or else its number from 1.
    pub name: String,
    /// The place where it is written.
    pub position: Option<Position>,
    /// True unless its command is `"plan"`.
    pub applies: bool,
    /// Its tags, which set the variables of a Terraform folder.
    pub tags: BTreeMap<String, String>,
    /// The variables of the environment that the specification reads.
    pub environment: BTreeMap<String, String>,
    /// The resources to replace.
    pub replace: Vec<Address>,
    /// The rule on its plan, and the place of that.
    pub plan: Option<(Rule, Option<Position>)>,
    /// True if it has `values`.
    pub has_values: bool,
    /// The policies that have to refuse its plan.
    pub refused: Vec<String>,
    /// The code of the error that it has to have.
    pub error: Option<String>,
}

/// Reads the tests of a root in CUE, or those in the `_pravo_test.cue` of a folder.
///
/// # Errors
/// Fails if the files do not load, or a test has a wrong field.
pub fn read(options: &LoadOptions, is_folder: bool) -> Result<Vec<Test>, SpecErrors> {
    let options = LoadOptions {
        test: Some(Setup::default()),
        ..options.clone()
    };
    let load = |name: &str| {
        let options = LoadOptions {
            tags: Vec::new(),
            ..options.clone()
        };
        load_file(&options.root.join(name), Path::new(name), options).map(|it| it.view)
    };
    if is_folder && !options.root.join(FOLDER_TESTS).exists() {
        return Ok(Vec::new());
    }

    let mut view = if is_folder {
        load(FOLDER_TESTS)?
    } else {
        crate::cue::load::evaluated(&options)?
    };
    let mut policies = policies_in(&mut view);
    // Each run reports the errors of that file.
    if is_folder && let Ok(mut settings) = load(CUE_FILE) {
        policies = policies_in(&mut settings);
        policies
            .values_mut()
            .for_each(|it| it.file = CUE_FILE.into());
    }

    let mut reader = Reader {
        view,
        is_folder,
        policies,
    };
    let root = reader.view.root();
    let Some(tests) = reader.view.named(root, TESTS) else {
        // A broken package must not look like one without tests.
        return reader.view.evaluate().map(|()| Vec::new());
    };

    reader.view.check(tests)?;
    reader
        .view
        .printed(tests)
        .into_iter()
        .map(|test| reader.test(test))
        .collect()
}

struct Reader {
    view: View,
    is_folder: bool,
    policies: BTreeMap<Address, Position>,
}

fn policies_in(view: &mut View) -> BTreeMap<Address, Position> {
    view.has_tests = true;
    let found = crate::cue::discover::discover_despite_errors(view)
        .0
        .found
        .into_iter();
    let policies = found.filter(|it| it.kind == crate::cue::discover::Kind::Policy);
    policies
        .filter_map(|it| Some((it.address, it.position?)))
        .collect()
}

impl Reader {
    fn test(&mut self, test: VId) -> Result<Test, SpecErrors> {
        self.check_fields(test, &TEST_FIELDS)?;
        let name = self.view.name(test).to_owned();
        let real: Vec<String> = self.data(test, "real")?;
        let real = Vec::from_iter(real.iter().map(|it| it.trim_start_matches('$').to_owned()));

        let mut runs = Vec::new();
        for run in self.children(test, "runs") {
            runs.push(self.run(run, runs.len() + 1)?);
        }
        let Some(first) = runs.first() else {
            return Err(self.error(test, "a test needs a list of runs"));
        };

        let file = first
            .position
            .as_ref()
            .map(|it| it.file.trim_start_matches("./").to_owned());
        Ok(Test {
            setup: Setup {
                mocks: self.mocks(test, &real)?.into(),
                root_of: self.field(test, "root").map(|_| name.clone()),
                ..Setup::default()
            },
            file: file.unwrap_or_default(),
            policies: self.policies.clone(),
            name,
            real,
            runs,
        })
    }

    fn mocks(&mut self, test: VId, real: &[String]) -> Result<Mocks, SpecErrors> {
        let mut mocks = Vec::new();
        for field in self.children(test, "override") {
            let address = self.address(field, self.view.name(field))?;
            mocks.push(Mock {
                target: Some(Address::group(address.steps().into_iter().map(Some))),
                values: self.values(field)?,
                ..Mock::default()
            });
        }
        mocks.sort_by_key(|it| std::cmp::Reverse(it.target.as_ref().map(|it| it.as_str().len())));

        let mut rest = Mock {
            providers: Providers::Except(real.to_vec()),
            ..Mock::default()
        };
        for field in self.children(test, "mock") {
            for mode in [Mode::Managed, Mode::Data] {
                rest.by_type.insert(
                    (Some(mode), self.view.name(field).to_owned()),
                    self.values(field)?,
                );
            }
        }
        mocks.push(rest);
        Ok(Mocks(mocks))
    }

    fn values(&self, field: VId) -> Result<Values, SpecErrors> {
        let given = json::from_plain(&self.concrete(field)?);
        Ok(Values {
            given: given.map_err(|error| self.error(field, &error.to_string()))?,
            wait_for_apply: false,
            are_strict: true,
            position: self.position(field),
        })
    }

    fn run(&mut self, run: VId, number: usize) -> Result<Run, SpecErrors> {
        self.check_fields(run, &RUN_FIELDS)?;
        let name: Option<String> = self.data(run, "name")?;
        let command: Option<String> = self.data(run, "command")?;
        let applies = match command.as_deref() {
            None | Some("apply") => true,
            Some("plan") => false,
            Some(_) => return Err(self.error(run, r#"command: want "apply" or "plan""#)),
        };

        let tags: BTreeMap<String, Value> = self.data(run, "tags")?;
        let text = |value: Value| {
            value
                .as_str()
                .map_or_else(|| value.to_string(), str::to_owned)
        };
        let replace: Vec<String> = self.data(run, "replace")?;

        Ok(Run {
            name: name.unwrap_or_else(|| number.to_string()),
            position: self.position(run),
            applies,
            tags: tags
                .into_iter()
                .map(|(name, value)| (name, text(value)))
                .collect(),
            environment: self.data(run, "environment")?,
            replace: replace
                .iter()
                .map(|it| self.address(run, it))
                .collect::<Result<_, _>>()?,
            plan: self
                .field(run, "plan")
                .map(|it| self.rule(it))
                .transpose()?,
            has_values: self.field(run, "values").is_some(),
            refused: self.data(run, "refused")?,
            error: self.data(run, "error")?,
        })
    }

    fn rule(&mut self, field: VId) -> Result<(Rule, Option<Position>), SpecErrors> {
        let source = source_of(&mut self.view, field)?;
        if let Some(mistake) = rule_mistakes(&source).first() {
            return Err(self.error(field, &format!("plan: {mistake}")));
        }
        Ok((
            Rule {
                description: String::new(),
                source,
            },
            self.position(field),
        ))
    }

    /// Refuses other fields, also where `pravo.#Test` was left out.
    fn check_fields(&self, parent: VId, known: &[&str]) -> Result<(), SpecErrors> {
        for field in self.view.children(parent) {
            let name = self.view.name(field);
            if !known.contains(&name) {
                return Err(self.error(
                    field,
                    &format!(
                        "{name} is not a field here; want one of {}",
                        known.join(", ")
                    ),
                ));
            }
            if self.is_folder && ["root", "values", "environment"].contains(&name) {
                return Err(self.error(
                    field,
                    &format!("{name} is for a root in CUE; use a .tftest.hcl file"),
                ));
            }
        }
        Ok(())
    }

    fn address(&self, place: VId, text: &str) -> Result<Address, SpecErrors> {
        let of_folder = || pravo_terraform::parse_address(text).filter(|_| self.is_folder);
        of_folder().map_or_else(
            || Address::parse(text).map_err(|why| self.error(place, &why)),
            Ok,
        )
    }

    fn field(&self, parent: VId, name: &str) -> Option<VId> {
        super::values::field(&self.view, parent, name)
    }

    fn children(&self, parent: VId, name: &str) -> Vec<VId> {
        self.field(parent, name)
            .map(|it| self.view.children(it))
            .unwrap_or_default()
    }

    fn data<T: DeserializeOwned + Default>(
        &self,
        parent: VId,
        name: &str,
    ) -> Result<T, SpecErrors> {
        let Some(field) = self.field(parent, name) else {
            return Ok(T::default());
        };
        serde_json::from_value(self.concrete(field)?)
            .map_err(|_| self.error(field, &format!("{name} does not fit pravo.#Test")))
    }

    fn concrete(&self, field: VId) -> Result<Value, SpecErrors> {
        let value = document(&self.view, field);
        if super::values::has_unknown(&value) {
            return Err(self.error(
                field,
                &format!("{}: want concrete values", self.view.name(field)),
            ));
        }
        Ok(value)
    }

    fn position(&self, value: VId) -> Option<Position> {
        let mut position = self.view.position(value)?;
        if self.is_folder {
            position.file = FOLDER_TESTS.into();
        }
        Some(position)
    }

    fn error(&self, place: VId, text: &str) -> SpecErrors {
        SpecErrors::at(text, self.position(place).as_ref())
    }
}
