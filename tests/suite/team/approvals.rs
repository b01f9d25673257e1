//! The keys whose approval counts.

use super::{APPLY, CAREFUL, REKEY, TEAM, readers, seal, store};
use crate::plans::{edit, standing};
use crate::world::has;

#[test]
fn an_approval_counts_for_one_plan_while_its_key_is_a_writer() {
    let estate = seal(standing(&format!("{CAREFUL}a: T; b: T")));
    let other = store(estate.by("dan"), "-replace b");
    let id = store(&estate, "-replace a -out p");
    let (approve, apply) = (&format!("plan approve {id}"), &format!("apply {id}"));
    for line in ["apply p", "destroy -auto-approve"] {
        has(&estate.ends(5, line), "store it with pravo plan --store");
    }
    has(&estate.ends(0, approve), "you stored this plan");
    has(
        &estate.by("rae").ends(1, approve),
        "rae has the role reader",
    );
    has(&estate.by("eve").ends(5, apply), "and has 0");
    estate.ends(0, approve);
    estate.by("dan").ends(5, &format!("apply {other}"));
    for people in ["ada:admin dan:writer eve:reader", "ada:admin dan:writer"] {
        readers(&estate, people);
        has(
            &estate.by("dan").ends(5, apply),
            "the approval of eve does not count",
        );
    }
    readers(&estate, TEAM);
    estate.ends(0, REKEY);
    estate.by("dan").ends(0, apply);
    has(&estate.ends(0, "state log"), "  approved: dan, eve\n");
    estate.by("ada").ends(0, &format!("apply {other}"));
}

#[test]
fn the_strongest_demand_of_several_rules_holds() {
    let rule = |name, demand| format!("{name}: pravo.#Policy & {{rule: approvals: {demand}}};");
    let rules =
        rule("p", "{min: 2, self: true}") + &rule("q", "{min: 1, role: \"admin\", self: true}");
    let estate = seal(standing(&(rules + "a: T")));
    readers(&estate, "ada:admin bea:admin dan:writer");
    estate.ends(0, REKEY);
    let id = store(&estate, "-destroy");
    for (who, count) in [("dan", 0), ("bea", 1), ("bea", 1)] {
        estate.by(who).ends(0, &format!("plan approve {id}"));
        let told = estate.by("dan").ends(5, &format!("apply {id}"));
        has(
            &told,
            &format!("needs 2 approvals by admins (p@1, q@1) and has {count}.\n"),
        );
    }
    estate.by("ada").ends(0, &format!("plan approve {id}"));
    estate.by("dan").ends(0, &format!("apply {id}"));
}

#[test]
fn no_writer_ends_a_rule_that_asks_for_approvals() {
    let estate = seal(standing(CAREFUL));
    edit(&estate, "");
    estate.by("dan").ends(5, APPLY);
    estate.ends(0, "state pull copy");
    has(
        &estate.ends(1, "state push copy -force"),
        "needs the role admin",
    );
    let id = store(&estate, "");
    estate.by("eve").ends(0, &format!("plan approve {id}"));
    has(
        &estate.ends(5, &format!("apply {id}")),
        "1 approval by an admin (careful@1) and has 0",
    );
    estate.by("ada").ends(0, &format!("plan approve {id}"));
    has(
        &estate.by("dan").ends(0, &format!("apply {id}")),
        "-1 removed",
    );
}
