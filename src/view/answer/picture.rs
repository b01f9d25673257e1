//! The picture: which resources a question is about, folded into boxes and laid out.

use super::fold::{Part, fold_by_module};
use super::scope::{ALL_PLANS, Scope};
use crate::snapshot::natural_order;
use pravo_draw::{Graph, Layout, Node};
use pravo_engine::Address;
use pravo_render::text::counted;
use serde_json::{Value, json};
use std::collections::{BTreeMap, HashMap, HashSet};

/// The maximum number of boxes in a picture. With an edge between all of them it can still be laid
/// out.
const MAX_BOXES: usize = 40;

/// The limits that are tried in turn if a picture is larger than [`SCREEN`].
const FEWER_BOXES: [usize; 3] = [28, 20, 14];

/// The width and height, in pixels, of a picture whose text can still be read when it is scaled to
/// the canvas of a laptop.
const SCREEN: (f64, f64) = (1250.0, 800.0);

/// The maximum number of characters in a line of a box.
const LONGEST_LABEL: usize = 36;

/// The width on the right of a box for its marks, in pixels.
const MARKS_WIDTH: f64 = 26.0;

/// Resources that are folded into boxes and laid out.
struct Drawing<'a> {
    parts: Vec<Part<'a>>,
    /// The number of dependencies between each two boxes.
    edges: BTreeMap<(usize, usize), usize>,
    graph: Graph,
    layout: Layout,
}

impl<'a> Drawing<'a> {
    /// Draws as many boxes as can be read on one screen. It folds no further once that would leave
    /// resources without a group.
    fn readable(
        scope: &Scope<'a>,
        members: &[&'a Address],
        selected: Option<&Address>,
    ) -> Result<Self, String> {
        let mut drawing = Self::new(scope, members, selected, MAX_BOXES)?;
        for most in FEWER_BOXES {
            let (width, height) = drawing.layout.size;
            if width <= SCREEN.0 && height <= SCREEN.1 {
                break;
            }
            if drawing.parts.len() <= most {
                continue;
            }

            let folded = Self::new(scope, members, selected, most)?;
            if folded.parts.iter().any(|it| it.is_rest) {
                break;
            }
            drawing = folded;
        }
        Ok(drawing)
    }

    /// Draws at most `most` boxes, and one more for the selected resource.
    fn new(
        scope: &Scope<'a>,
        members: &[&'a Address],
        selected: Option<&Address>,
        most: usize,
    ) -> Result<Self, String> {
        let is_pinned = |address: &&Address| members.len() > most && Some(*address) == selected;
        let (pinned, others): (Vec<_>, _) = members.iter().copied().partition(is_pinned);
        let mut parts = fold_by_module(others, most, &|address| scope.kind(address));
        parts.extend(pinned.into_iter().map(|it| Part::new(vec![it], "")));

        let mut edges = edges(scope, &parts);
        if parts.len() < members.len() {
            drop_shortcuts(&mut edges);
        }

        let graph = Graph {
            nodes: nodes(scope, &parts),
            edges: edges.keys().copied().collect(),
        };
        let layout = graph.layout(MARKS_WIDTH);
        Ok(Self {
            layout: layout.map_err(|_| "The picture is too large.")?,
            parts,
            edges,
            graph,
        })
    }
}

pub(super) fn answer(scope: &Scope<'_>) -> Result<Value, String> {
    let selected = scope.selected()?;
    let (members, why_empty) = members(scope, selected.as_ref());
    let count = members.len();
    let Drawing {
        parts,
        edges,
        graph,
        layout,
    } = Drawing::readable(scope, &members, selected.as_ref())?;

    let boxes = parts
        .iter()
        .zip(&graph.nodes)
        .zip(&layout.nodes)
        .map(|((part, node), rect)| {
            let mut fields = json!({
                "x": rect.x, "y": rect.y, "width": rect.width, "height": rect.height,
                "label": node.label, "detail": node.detail,
                "marks": scope.marks(part.members.iter().copied()),
            });
            match part.members[..] {
                [only] => {
                    fields["address"] = only.as_str().into();
                    fields["name"] = scope.name(only).into();
                }
                _ if part.is_rest => {}
                _ => {
                    fields["group"] = json!({"under": part.under, "type": type_filter(scope, part)})
                }
            }
            fields
        });
    let edges = edges.iter().zip(&layout.edges).map(|(((from, to), count), points)| {
        json!({"from": from, "to": to, "count": count, "path": pravo_draw::path(points)})
    });
    Ok(json!({
        "width": layout.size.0,
        "height": layout.size.1,
        "boxes": Vec::from_iter(boxes),
        "edges": Vec::from_iter(edges),
        "count": count,
        "groupName": scope.path_name(&scope.question.under),
        "selectedName": selected.as_ref().map(|it| scope.name(it)),
        "empty": (count == 0).then_some(why_empty),
    }))
}

/// Returns the resources of a picture, and the sentence that is shown if there are none.
fn members<'a>(scope: &Scope<'a>, selected: Option<&'a Address>) -> (Vec<&'a Address>, String) {
    let question = scope.question;
    let (found, why_empty): (HashSet<&Address>, _) = if let Some((_, changes)) = scope.plan {
        let changed = changes.all().map(|change| change.address()).collect();
        let reached = reach(changed, usize::MAX, |address| scope.dependents(address));
        (reached, "This plan changes no resource.")
    } else if question.plan == ALL_PLANS {
        let planned = scope.snapshot.plans.by_address.keys().collect();
        (planned, "No stored plan has a change left to apply.")
    } else if !question.txn.is_empty() {
        (
            scope.steps.keys().copied().collect(),
            "This transaction changed no resource.",
        )
    } else if let Some(address) = selected {
        let (up, down) = (question.up.unwrap_or(1), question.down.unwrap_or(1));
        let mut around = reach(vec![address], up, |address| scope.dependencies(address));
        around.extend(reach(vec![address], down, |address| {
            scope.dependents(address)
        }));
        around.retain(|other| *other != address || scope.record(address).is_some());
        (around, "The state has no record of this resource.")
    } else {
        return (scope.matches(), scope.why_no_match());
    };
    let why_empty = if found.is_empty() {
        why_empty
    } else {
        "No resource is in this group."
    };
    let mut members = Vec::from_iter(found);
    members.retain(|address| scope.is_in_group(address, scope.kind(address)));
    members.sort_by(|a, b| natural_order(a, b));
    (members, why_empty.to_owned())
}

/// Returns the starts, and all addresses that are at most `depth` edges away from one.
pub(super) fn reach<'a, I: IntoIterator<Item = &'a Address>>(
    mut starts: Vec<&'a Address>,
    depth: usize,
    next: impl Fn(&Address) -> I,
) -> HashSet<&'a Address> {
    let mut found = HashSet::from_iter(starts.iter().copied());
    for _ in 0..depth {
        let all = starts.into_iter().flat_map(&next);
        starts = all.filter(|address| found.insert(*address)).collect();
        if starts.is_empty() {
            break;
        }
    }
    found
}

/// Returns the edges between boxes, each with the number of dependencies that it stands for.
fn edges(scope: &Scope<'_>, parts: &[Part<'_>]) -> BTreeMap<(usize, usize), usize> {
    // The rest has nothing in common, so its edges would say nothing.
    let members = parts.iter().enumerate().filter(|(_, part)| !part.is_rest);
    let members = members.flat_map(|(at, part)| part.members.iter().map(move |it| (*it, at)));
    let boxes: HashMap<&Address, usize> = members.clone().collect();
    let mut edges = BTreeMap::new();
    for (address, from) in members {
        let targets = scope
            .dependencies(address)
            .into_iter()
            .filter_map(|it| boxes.get(it));
        for to in targets.filter(|to| **to != from) {
            *edges.entry((from, *to)).or_default() += 1;
        }
    }
    edges
}

/// Removes each edge whose ends are also joined by a longer path. Between groups there are so many
/// edges that they would hide the shape of the graph.
fn drop_shortcuts(edges: &mut BTreeMap<(usize, usize), usize>) {
    let mut weakest_first = Vec::from_iter(edges.clone());
    weakest_first.sort_by_key(|(_, count)| *count);
    for ((from, to), count) in weakest_first {
        edges.remove(&(from, to));
        let (mut found, mut open) = (HashSet::new(), vec![from]);
        while let Some(next) = open.pop() {
            let targets = edges
                .range((next, 0)..(next + 1, 0))
                .map(|(edge, _)| edge.1);
            open.extend(targets.filter(|target| found.insert(*target)));
        }
        if !found.contains(&to) {
            edges.insert((from, to), count);
        }
    }
}

/// Returns the type that a group was made by, with a `*` if that is a family.
fn type_filter(scope: &Scope<'_>, part: &Part<'_>) -> Option<String> {
    let (kind, first) = (part.kind?, scope.kind(part.members.first()?));
    let is_one_type = part
        .members
        .iter()
        .all(|address| scope.kind(address) == first);
    Some(if is_one_type {
        first.to_owned()
    } else {
        format!("{kind}*")
    })
}

/// Returns the texts of all boxes. No two of them have the same title.
fn nodes(scope: &Scope<'_>, parts: &[Part<'_>]) -> Vec<Node> {
    let mut nodes = Vec::from_iter(parts.iter().map(|part| node(scope, part)));
    let names = Vec::from_iter(parts.iter().map(|part| {
        match (&part.members[..], type_filter(scope, part)) {
            ([only], _) => scope.name(only),
            (_, Some(kind)) => format!("{} {kind}", scope.path_name(part.under)),
            (_, None) => scope.path_name(part.under),
        }
    }));
    tell_apart(&mut nodes, &names);
    nodes
}

/// Gives boxes with the same title their full names, without the steps that those all begin with.
fn tell_apart(nodes: &mut [Node], names: &[String]) {
    for may_shorten in [true, false] {
        let mut by_title = HashMap::<String, Vec<usize>>::new();
        for (index, node) in nodes.iter().enumerate() {
            by_title.entry(node.label.clone()).or_default().push(index);
        }

        for same in by_title.values().filter(|it| it.len() > 1) {
            let first = &names[same[0]];
            let mut ends = first.match_indices(['.', ' ']).map(|(at, _)| at + 1);
            let shared =
                ends.rfind(|end| same.iter().all(|it| names[*it].starts_with(&first[..*end])));
            for &index in same {
                nodes[index].label = match shared {
                    Some(end) if may_shorten => format!("…{}", &names[index][end..]),
                    _ => names[index].clone(),
                };
            }
        }
    }
}

fn node(scope: &Scope<'_>, part: &Part<'_>) -> Node {
    let count = counted(part.members.len(), "resource");
    let (label, detail) = match (&part.members[..], type_filter(scope, part)) {
        ([only], _) if scope.is_data_source(only) => (
            short_name(scope, only),
            format!("data {}", scope.kind(only)),
        ),
        ([only], _) => (short_name(scope, only), scope.kind(only).to_owned()),
        (all, _) if part.is_rest => (format!("{} more", all.len()), "see the list".to_owned()),
        (_, Some(kind)) if part.under.is_empty() => (kind, count),
        (all, Some(kind)) => (
            scope.path_name(part.under),
            format!("{} × {kind}", all.len()),
        ),
        (_, None) => (scope.path_name(part.under), count),
    };
    Node {
        label: shorten(&label),
        detail: shorten(&detail),
    }
}

/// Returns the label of a resource. A long address loses its type first, since the box names that
/// in its second line.
fn short_name(scope: &Scope<'_>, address: &Address) -> String {
    let name = scope.name(address);
    if name.chars().count() <= LONGEST_LABEL {
        return name;
    }
    name.replacen(&format!(".{}.", scope.kind(address)), "…", 1)
}

/// Cuts the middle out of a long text. Both ends of an address tell it from others.
fn shorten(text: &str) -> String {
    let characters = Vec::from_iter(text.chars());
    if characters.len() <= LONGEST_LABEL {
        return text.to_owned();
    }
    let (head, tail) = (LONGEST_LABEL / 3, LONGEST_LABEL - LONGEST_LABEL / 3 - 1);
    let (head, tail) = (&characters[..head], &characters[characters.len() - tail..]);
    head.iter().chain(&['…']).chain(tail).collect()
}

#[cfg(test)]
mod tests {
    use super::{Node, tell_apart};

    #[test]
    fn boxes_with_the_same_short_title_show_where_their_names_differ() {
        let boxes = [
            ("m…this", "m.vpc.this", "m.vpc.this"),
            ("m…this", "m.acl.this", "…acl.this"),
            ("n…this", "n.vpc.this", "n.vpc.this"),
            ("n…this", "n.nat.this", "…nat.this"),
            ("n…other", "n.nat.other", "n…other"),
        ];
        let mut nodes = boxes.map(|(label, ..)| Node {
            label: label.to_owned(),
            detail: String::new(),
        });
        tell_apart(&mut nodes, &boxes.map(|(_, name, _)| name.to_owned()));
        assert_eq!(nodes.map(|it| it.label), boxes.map(|(.., title)| title));
    }
}
