//! Tests for filling in answers. The cases are in `tests/spec/fill.txtar`.

use super::*;
use crate::testing;

#[test]
fn only_what_is_open_and_known_is_filled() {
    let (_, schema) = testing::schema("demo");
    let block = &schema.resources["demo_thing"].block;
    let files = testing::archive("fill.txtar");
    for case in files.chunks(3) {
        let [(name, body), (_, data), (_, want)] = case else {
            panic!("a case is a body, data and what is wanted");
        };
        let body = testing::body(&serde_json::from_str(body).unwrap());
        let data = testing::data(&serde_json::from_str(data).unwrap());
        let (filling, ambiguous) = overlay(block, &body, &data, !name.contains("earlier package"));
        let mut lines = vec![testing::json_of_filling(&filling).to_string()];
        lines.extend(
            ambiguous
                .iter()
                .map(|part| format!("ambiguous: {}", part.path)),
        );
        assert_eq!(lines.join("\n"), want.trim_end(), "{name}");
    }
    assert!(files.len() > 30);
}
