//! Checks that a provider has planned what the user has configured.
//!
//! A provider may fill in computed attributes that were left null, and may keep a prior value that
//! it takes to be equivalent. It may not add or drop an object.

use super::equal::{at, at_index, at_key, element, is_null, keys, part};
use super::values::report_write_only;
use super::{Report, Typed, Violation};
use pravo_model::schema::Members;
use pravo_model::{Attribute, AttributeKind, AttributePath, Data, NestedBlock, Nesting};
use pravo_proto::value::canonical;

/// Returns the paths at which a planned object departs from its configuration.
pub fn check_plan(typed: Typed<'_>, prior: &Data, config: &Data, planned: &Data) -> Vec<Violation> {
    let (block, of) = typed;
    let mut report = Report::default();

    match [prior, config, planned].map(|value| canonical(value, of)) {
        [Ok(prior), Ok(config), Ok(planned)] => {
            let root = Place {
                path: AttributePath::default(),
                prior: &prior,
                config: &config,
                planned: &planned,
            };
            root.check_object(block.members(), &mut report);
            report_write_only(&mut report, block, &planned);
        }
        results => {
            for error in results.into_iter().filter_map(Result::err) {
                report.add(&error.path(), error.problem);
            }
        }
    }
    report.0
}

/// One path of a resource, with the three values that it has there.
struct Place<'a> {
    path: AttributePath,
    prior: &'a Data,
    config: &'a Data,
    planned: &'a Data,
}

impl<'a> Place<'a> {
    fn check_object(&self, members: Members<'_>, report: &mut Report) {
        if self.planned.means(self.config) {
            return;
        }
        if let Some(problem) = self.wrong_presence() {
            return report.add(&self.path, problem);
        }

        for attribute in members.attributes {
            self.member(&attribute.name)
                .check_attribute(attribute, report);
        }
        for nested in members.blocks {
            self.member(&nested.name).check_blocks(nested, report);
        }
    }

    fn check_attribute(&self, attribute: &Attribute, report: &mut Report) {
        if attribute.write_only || self.is_allowed_as_a_whole(attribute) {
            return;
        }

        let problem = match &attribute.kind {
            _ if is_null(self.config) => {
                "planned a value for an attribute that is not configured and not computed"
            }
            AttributeKind::Nested(nesting, inner) if !is_unknown(self.config) => {
                match self.wrong_presence() {
                    Some(problem) => problem,
                    None => return self.check_nested(*nesting, Members::of(inner), report),
                }
            }
            _ => "planned a value that differs from the configured one",
        };
        report.add(&self.path, problem);
    }

    fn is_allowed_as_a_whole(&self, attribute: &Attribute) -> bool {
        if is_null(self.config) {
            return attribute.computed || is_null(self.planned);
        }

        let keeps_prior = !is_null(self.prior) && self.planned.means(self.prior);
        keeps_prior || self.planned.means(self.config)
    }

    /// Checks the objects of an attribute with a nested type.
    fn check_nested(&self, nesting: Nesting, members: Members<'_>, report: &mut Report) {
        if let Some(problem) = self.wrong_shape(nesting) {
            return report.add(&self.path, problem);
        }
        for object in self.objects(nesting) {
            object.check_object(members, report);
        }
    }

    fn check_blocks(&self, nested: &NestedBlock, report: &mut Report) {
        const UNKNOWN_BLOCK: &str = "planned a block that is unknown as a whole";

        if self.planned.means(self.config) {
            return;
        }

        let is_repeated = !matches!(nested.nesting, Nesting::Single | Nesting::Group);
        let is_dropped = is_repeated && is_null(self.planned);
        if is_dropped || is_unknown(self.planned) || is_unknown(self.config) {
            let problem = "planned blocks that differ from the configured ones";
            return report.add(&self.path, problem);
        }

        if nested.nesting == Nesting::Set {
            let has_unknown = |set: &Data| set.elements().iter().any(is_unknown);
            if has_unknown(self.planned) && !has_unknown(self.config) {
                report.add(&self.path, UNKNOWN_BLOCK);
            }
            return;
        }

        if let Some(problem) = self.wrong_shape(nested.nesting) {
            return report.add(&self.path, problem);
        }
        for object in self.objects(nested.nesting) {
            if is_unknown(object.planned) && !is_unknown(object.config) {
                report.add(&object.path, UNKNOWN_BLOCK);
            } else {
                object.check_object(nested.block.members(), report);
            }
        }
    }

    /// Says why the parts of two different values can't be compared, if one of them has no parts.
    fn wrong_presence(&self) -> Option<&'static str> {
        match (self.config.untyped(), self.planned.untyped()) {
            (Data::Null, _) => Some("planned to exist, but it is not configured"),
            (_, Data::Null) => Some("planned to be absent, but it is configured"),
            (_, Data::Unknown) => Some("planned as unknown, but it is configured"),
            _ => None,
        }
    }

    /// Says how the keys or the length of a planned collection differ from the configured ones.
    fn wrong_shape(&self, nesting: Nesting) -> Option<String> {
        if nesting == Nesting::Map && keys(self.planned) != keys(self.config) {
            return Some("planned other keys than the configured ones".to_owned());
        }

        let planned = self.planned.elements().len();
        let configured = self.config.elements().len();

        // The elements of a set may turn out to be equal once they are known.
        let may_shrink = nesting == Nesting::Set && !self.config.is_wholly_known();
        let fits = planned == configured || may_shrink && (1..configured).contains(&planned);
        (!fits).then(|| format!("planned {planned} elements, configured are {configured}"))
    }

    /// Returns the places of the configured objects. Those of a set can't be told apart.
    fn objects(&self, nesting: Nesting) -> Vec<Self> {
        let by_index = |index| self.below(at_index(&self.path, index), |it| element(it, index));
        let by_key = |key| self.below(at_key(&self.path, key), |it| part(it, key));

        match nesting {
            Nesting::Single | Nesting::Group => vec![self.below(self.path.clone(), |it| it)],
            Nesting::List => (0..self.config.elements().len()).map(by_index).collect(),
            Nesting::Map => keys(self.config).into_iter().map(by_key).collect(),
            Nesting::Set => Vec::new(),
        }
    }

    fn member(&self, name: &str) -> Self {
        self.below(at(&self.path, name), |object| match object {
            Data::Unknown => object,
            _ => part(object, name),
        })
    }

    fn below(&self, path: AttributePath, select: impl Fn(&'a Data) -> &'a Data) -> Self {
        Self {
            path,
            prior: select(self.prior),
            config: select(self.config),
            planned: select(self.planned),
        }
    }
}

fn is_unknown(value: &Data) -> bool {
    *value.untyped() == Data::Unknown
}
