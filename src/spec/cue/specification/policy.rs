//! Extracts the rules of a specification, each as self-contained CUE.

mod addresses;
mod check;
mod evaluate;
mod file;
mod schema;
mod scopes;
mod unused;

pub use check::mistakes as rule_mistakes;
pub use evaluate::{RuleResult, check_rule};
pub(crate) use file::load_file;
pub use file::load_rules;

use super::build::{has_value, text_of, vertex};
use crate::SpecErrors;
use crate::cue::discover::{Kind, KindStruct};
use crate::cue::graph::Graph;
use crate::cue::view::View;
use pravo_cue::eval::label::Label;
use pravo_cue::print::{Profile, print_open};
use pravo_cue::syntax::format::Style;
use pravo_model::policy::{Rule, Rules};

pub(super) fn declared(
    view: &mut View,
    found: &[KindStruct],
    graph: &mut Graph<Label>,
) -> Result<Rules, SpecErrors> {
    let mut rules = Rules::new();
    for thing in found.iter().filter(|thing| thing.kind == Kind::Policy) {
        let wrong = |problem: &str| {
            SpecErrors::at(
                format!("{}.rule: {problem}", thing.address),
                thing.position.as_ref(),
            )
        };
        let valued: Vec<&KindStruct> = found.iter().filter(|thing| has_value(thing.kind)).collect();
        let mut read = graph
            .sources(&thing.path, view)
            .into_iter()
            .filter_map(|hit| valued.get(hit.node));
        if let Some(other) = read.find(|other| !other.kind.is_remote()) {
            return Err(wrong(&format!(
                "it reads {}, {}; a rule has to be known before a plan",
                other.address,
                other.kind.words()
            )));
        }
        let v = vertex(view, thing)?;
        let rule = view
            .composite(v)
            .and_then(|inner| view.named(inner, "rule"));
        let rule = rule.ok_or_else(|| wrong("field is required but not present"))?;
        let source = source_of(view, rule)?;
        let mut mistakes = SpecErrors::default();
        for mistake in check::findings(&source).errors {
            mistakes.append(wrong(&mistake));
        }
        mistakes.into_result()?;
        evaluate::check(&source).map_err(|problem| wrong(&problem))?;
        let description = text_of(view, v, &["description"]).unwrap_or_default();
        rules.insert(
            thing.address.clone(),
            Rule {
                description,
                source,
            },
        );
    }
    Ok(rules)
}

/// Prints a constraint as CUE that stands alone.
pub(crate) fn source_of(
    view: &mut View,
    rule: pravo_cue::eval::vertex::VId,
) -> Result<String, SpecErrors> {
    let profile = Profile {
        inline: true,
        contained: true,
        docs: false,
        attributes: false,
        ..Profile::def(view.ev.package_id(view.package))
    };
    let style = Style {
        simplify: true,
        spaces: false,
    };

    // A definition closes the rule, and plans have more fields than it names.
    let source =
        print_open(&mut view.ev, rule, &profile, style).map_err(|error| view.errors(error))?;
    Ok(source.trim().to_owned())
}
