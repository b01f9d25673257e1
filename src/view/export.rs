//! Exports one plan as an HTML file that needs no server: the page, with its answers built in.

use crate::answer::{Question, answer};
use crate::page::{self, FILES};
use crate::snapshot::{FILE, ShownPlan, Snapshot};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use pravo_engine::{PlanDocument, Project};
use serde_json::{Map, Value, json};
use sha2::{Digest, Sha256};
use std::collections::BTreeSet;

/// The maximum number of groups whose pictures are included. The outermost come first.
const MAX_PICTURES: usize = 100;

/// Renders a plan as one HTML file, without its sensitive values.
pub fn export(project: &Project, plan: PlanDocument) -> String {
    let named = plan.changes().flat_map(|change| {
        let neighbours = change.dependents().iter().chain(change.dependencies());
        neighbours
            .filter(|it| !it.is_group())
            .chain([change.address()])
            .map(ToString::to_string)
    });
    let addresses = BTreeSet::from_iter(named);
    let mut snapshot = Snapshot::empty(project);
    snapshot.version = 1;
    snapshot.plans = snapshot.plans.with_file(ShownPlan::given(plan));
    let mut whole = Question::default();
    (whole.plan, whole.limit) = (FILE.to_owned(), Some(usize::MAX));
    let ask = |name, question: &Question| answer(&snapshot, name, question).unwrap_or_default();

    // The keys are those that `page/api.js` looks up.
    let mut answers = Map::new();
    answers.extend(["overview", "plan"].map(|name| (name.to_owned(), ask(name, &whole))));
    for address in addresses {
        let mut question = whole.clone();
        question.resource = address;
        answers.insert(
            format!("resource {}", question.resource),
            ask("resource", &question),
        );
    }
    let mut groups = vec![whole.clone()];
    for at in 0..MAX_PICTURES {
        let Some(outer) = groups.get(at).cloned() else {
            break;
        };
        let picture = ask("picture", &outer);
        for inner in picture["boxes"]
            .as_array()
            .into_iter()
            .flatten()
            .filter_map(|it| it.get("group"))
        {
            let mut question = outer.clone();
            question.under = inner["under"].as_str().unwrap_or_default().to_owned();
            question.kind = inner["type"].as_str().unwrap_or(&outer.kind).to_owned();
            groups.push(question);
        }
        answers.insert(format!("picture {} {}", outer.kind, outer.under), picture);
    }
    html(&answers.into())
}

/// Returns the page with its files as `data:` addresses. Those can't import by a relative path, so
/// an import map names the modules.
fn html(answers: &Value) -> String {
    let (mut html, mut imports) = (page::INDEX.to_owned(), Map::new());
    for (name, text) in FILES {
        let media_type = page::media_type(name).replace(' ', "");
        let text = STANDARD.encode(text.replace("from \"./", "from \""));
        let address = format!("data:{media_type};base64,{text}");
        html = html.replace(&format!("\"{name}\""), &format!("\"{address}\""));
        imports.extend(
            name.ends_with(".js")
                .then(|| ((*name).to_owned(), address.into())),
        );
    }
    let imports = json!({ "imports": imports }).to_string();
    let digest = STANDARD.encode(Sha256::digest(&imports));
    let answers = answers.to_string().replace('<', "\\u003c");
    let head = format!(
        "<meta http-equiv=\"content-security-policy\" content=\"default-src 'none'; \
         script-src data: 'sha256-{digest}'; style-src data:; img-src data:; base-uri 'none'\">\n\
         <script type=\"importmap\">{imports}</script>\n\
         <script type=\"application/json\" id=\"answers\">{answers}</script>\n<title>"
    );
    html.replacen("<title>", &head, 1)
}
