//! What a provider may plan: the configured values, the prior ones where it holds them equivalent,
//! and anything for a computed attribute that is not configured.

use super::parts::{element, is_null, keys, part};
use super::pattern::{Mismatch, Pattern};
use super::values::report_write_only;
use super::{Report, Typed, Violation, all_canonical};
use pravo_model::schema::ObjectSchema;
use pravo_model::{Attribute, AttributeKind, Data, NestedBlock, Nesting};

const DIFFERS: &str = "planned a value that differs from the configured one";
const NOT_COMPUTED: &str =
    "planned a value for an attribute that is not configured and not computed";
const NOT_CONFIGURED: &str = "planned to exist, but it is not configured";
const OTHER_BLOCKS: &str = "planned blocks that differ from the configured ones";
const UNKNOWN_BLOCK: &str = "planned a block that is unknown as a whole";

/// Returns the paths at which a plan departs from its configuration.
pub fn check_plan(typed: Typed<'_>, prior: &Data, config: &Data, planned: &Data) -> Vec<Violation> {
    let (block, kind) = typed;
    let [prior, config, planned] = match all_canonical([prior, config, planned], kind) {
        Ok(values) => values,
        Err(violations) => return violations,
    };

    let request = Request {
        prior: &prior,
        config: &config,
    };
    let mismatches = request.block(block.object_schema()).mismatches(&planned);

    let mut report = Report(Violation::all(mismatches, describe));
    report_write_only(&mut report, block, &planned);
    report.0
}

/// What the provider was sent for one part of an object. Each method returns the allowed plans.
#[derive(Clone, Copy)]
struct Request<'a> {
    prior: &'a Data,
    config: &'a Data,
}

impl<'a> Request<'a> {
    fn select(self, pick: impl Fn(&'a Data) -> &'a Data) -> Self {
        Self {
            prior: pick(self.prior),
            config: pick(self.config),
        }
    }

    fn entry(self, name: &str) -> Self {
        self.select(|value| part(value, name))
    }

    fn is_unknown(self) -> bool {
        *self.config.untyped() == Data::Unknown
    }

    fn object(self, object_schema: ObjectSchema<'a>) -> Pattern<'a> {
        let attribute = |it: &'a Attribute| (&*it.name, self.entry(&it.name).attribute(it));
        let blocks = |it: &'a NestedBlock| (&*it.name, self.entry(&it.name).blocks(it));

        match self.config.untyped() {
            Data::Null => Pattern::only(&Data::Null, NOT_CONFIGURED),
            Data::Unknown => self.or_prior(Pattern::only(&Data::Unknown, DIFFERS)),
            _ => {
                let attributes = object_schema.attributes.iter().map(attribute);
                Pattern::Object(
                    attributes
                        .chain(object_schema.blocks.iter().map(blocks))
                        .collect(),
                )
            }
        }
    }

    fn attribute(self, attribute: &'a Attribute) -> Pattern<'a> {
        let is_set = !is_null(self.config) && !attribute.is_only_computed();

        // Write-only attributes have their own check, which also looks into sets.
        if attribute.write_only || attribute.computed && !is_set {
            return Pattern::Any;
        }
        if !is_set {
            return Pattern::only(&Data::Null, NOT_COMPUTED);
        }

        let configured = match &attribute.kind {
            AttributeKind::Nested(nesting, inner) if !self.is_unknown() => {
                self.repeat(*nesting, |it| it.object(ObjectSchema::of(inner)))
            }
            _ => Pattern::only(self.config, DIFFERS),
        };
        self.or_prior(configured)
    }

    fn or_prior(self, configured: Pattern<'a>) -> Pattern<'a> {
        if is_null(self.prior) {
            configured
        } else {
            configured.also(self.prior)
        }
    }

    fn block(self, object_schema: ObjectSchema<'a>) -> Pattern<'a> {
        if self.is_unknown() {
            return Pattern::only(&Data::Unknown, OTHER_BLOCKS);
        }
        self.object(object_schema)
            .except(&Data::Unknown, UNKNOWN_BLOCK)
    }

    fn blocks(self, nested: &'a NestedBlock) -> Pattern<'a> {
        let object_schema = nested.block.object_schema();
        let pattern = match nested.nesting {
            Nesting::Single | Nesting::Group => return self.block(object_schema),
            _ if self.is_unknown() => return self.block(object_schema),

            // The blocks of a set can't be paired with the configured ones.
            Nesting::Set if self.config.elements().contains(&Data::Unknown) => Pattern::Any,
            Nesting::Set => {
                Pattern::SetOf(Box::new(Pattern::Any.except(&Data::Unknown, UNKNOWN_BLOCK)))
            }
            nesting => self.repeat(nesting, |it| it.block(object_schema)),
        };

        pattern
            .except(&Data::Null, OTHER_BLOCKS)
            .except(&Data::Unknown, OTHER_BLOCKS)
            .also(self.config)
    }

    /// Makes one pattern for each configured object.
    fn repeat(self, nesting: Nesting, one: impl Fn(Self) -> Pattern<'a>) -> Pattern<'a> {
        let at_index = |index| one(self.select(|list| element(list, index)));
        let at_key = |key| (key, one(self.entry(key)));
        let elements = self.config.elements();

        match nesting {
            Nesting::Single | Nesting::Group => one(self),
            Nesting::List => Pattern::List((0..elements.len()).map(at_index).collect()),
            Nesting::Map => Pattern::Map(keys(self.config).into_iter().map(at_key).collect()),
            Nesting::Set => Pattern::SetOfSize(elements),
        }
    }
}

fn describe(mismatch: Mismatch) -> String {
    match mismatch {
        Mismatch::Null => "planned to be absent, but it is configured".into(),
        Mismatch::Unknown => "planned as unknown, but it is configured".into(),
        Mismatch::Length { expected, found } => {
            format!("planned {found} elements, configured are {expected}")
        }
        Mismatch::Keys => "planned other keys than the configured ones".into(),
        Mismatch::Elements | Mismatch::Type | Mismatch::Value => DIFFERS.into(),
        Mismatch::Rule(message) => message.into(),
    }
}
