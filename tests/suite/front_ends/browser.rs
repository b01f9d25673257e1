//! The viewer in a real browser. Each test runs the scenario of its name in `tests/browser`.

use crate::support::world::{PRAVO, text};
use std::process::Command;

fn run(scenario: &str) {
    let mut node = Command::new("node");
    node.args(["tests/browser/run.js", scenario])
        .env("PRAVO", PRAVO)
        .current_dir(env!("CARGO_MANIFEST_DIR"));
    let output = node.output().expect("Node.js is installed");
    assert!(output.status.success(), "{}", text(&output.stderr));
}

macro_rules! scenarios {
    ($($name:ident),* $(,)?) => {$(
        #[test]
        #[ignore = "needs Chromium and Node.js; run .ci/browser"]
        fn $name() {
            run(stringify!($name));
        }
    )*};
}

scenarios![
    search_leads_to_a_resource_and_its_neighbours,
    overlapping_plans_have_discs_and_a_ring,
    a_plan_becomes_partly_stale,
    approvals_are_counted_and_kept_in_the_history,
    an_apply_moves_on_the_page,
    a_link_opens_anew_and_the_back_button_works,
    the_keyboard_is_enough,
    enter_waits_for_the_results_of_a_search,
    markup_stays_text,
    an_exported_plan_needs_no_server,
    problems_are_named_and_the_rest_still_shows,
    a_folder_is_shown_as_terraform_writes_it,
    a_locked_resource_is_listed_before_it_has_a_record,
    a_plan_with_other_variables_is_not_compared,
    the_viewer_keeps_its_workspace,
    a_plan_file_becomes_stale_or_applied,
    a_plan_file_is_not_stale_during_its_own_apply,
    plans_and_the_log_stay_while_terraforms_file_is_newer,
    a_search_in_a_group_offers_to_search_everywhere,
    a_plan_keeps_its_signs_during_another_apply,
    the_log_shows_a_destroy_and_follows_moves,
    the_focus_goes_to_the_details_and_back,
    long_addresses_keep_both_ends,
    a_box_of_neighbours_opens_on_those,
    twelve_instances_of_a_module_can_be_read,
    a_link_may_spell_an_address_as_terraform_does,
];
