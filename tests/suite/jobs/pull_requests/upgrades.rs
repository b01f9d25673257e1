//! Pull requests beside a provider whose new version has the next schema.

use super::repository::{Numbers, Part, Repository};
use crate::support::world::has;
use serde_json::json;

#[test]
#[ignore = "needs git; .ci/run runs it"]
fn an_edit_beside_a_record_of_an_older_schema_can_be_followed_with_git() {
    let mut repository = Repository::new(&Numbers::from([(Part::Network, 1), (Part::Provider, 1)]));
    let reader = |pool: u32| {
        let note = format!("note = \"${{test_thing.net.id}} {pool}\"");
        format!("resource \"test_thing\" \"web\" {{\n name = \"web\"\n {note}\n}}\n")
    };
    repository.estate.world.write("web.tf", reader(5));
    repository.git("add -A; git commit -qm web");
    repository.estate.apply();

    // Main has the upgrade, and no apply has written its records since.
    repository.estate.rules = json!([{"call": "schema", "version": 1}]);
    repository.upgrade_provider(1);
    repository.git("checkout -qb edit");
    repository.estate.world.write("web.tf", reader(7));
    repository.git("commit -qam edit");

    let outcome = repository.job("edit", "pravo plan -base main -detailed-exitcode");
    assert_eq!(outcome.code, 2, "{}", outcome.printed);
    has(&outcome.printed, "test_thing.web will be updated");
}
