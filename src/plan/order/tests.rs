//! Tests for the order of an apply.

use super::{
    Graph, ObjectChange, ObjectSpec, Step, StepKind, StepOrder, Task, apply_order, successors,
};
use pravo_model::Address;
use proptest::prelude::*;

fn address(text: &str) -> Address {
    Address::parse(text).unwrap()
}

fn graph(nodes: &[(&str, &[&str])]) -> Graph {
    let nodes: Vec<(Address, Vec<Address>)> = nodes
        .iter()
        .map(|(a, deps)| (address(a), deps.iter().map(|d| address(d)).collect()))
        .collect();
    Graph::new(nodes.iter().map(|(a, deps)| (a.clone(), deps.iter())))
}

fn names(graph: &Graph, indexes: &[usize]) -> Vec<String> {
    indexes
        .iter()
        .map(|at| graph.address(*at).to_string())
        .collect()
}

#[test]
fn nodes_come_after_what_they_depend_on_and_else_as_listed() {
    let graph = graph(&[("c", &["a"]), ("b", &[]), ("a", &["elsewhere"])]);
    assert_eq!(names(&graph, &graph.sorted().unwrap()), ["b", "a", "c"]);
}

#[test]
fn a_cycle_is_named_without_its_followers() {
    let graph = graph(&[
        ("after", &["b"]),
        ("a", &["b"]),
        ("b", &["a", "before"]),
        ("before", &[]),
    ]);
    assert_eq!(graph.sorted().unwrap_err(), [address("a"), address("b")]);
}

/// Returns the steps of an apply in a valid order, with `-a` for a destroy and `+a` for a create.
fn order(
    tasks: &[(&str, StepKind, &[&str], &[&str])],
    estate: &Graph,
) -> Result<String, Vec<Address>> {
    order_with(tasks, &[], estate)
}

/// Does the same, given pairs of a node and its successor.
fn order_with(
    tasks: &[(&str, StepKind, &[&str], &[&str])],
    successors: &[(&str, &str)],
    estate: &Graph,
) -> Result<String, Vec<Address>> {
    let successors: Vec<(&str, Address)> = successors
        .iter()
        .map(|(old, new)| (*old, address(new)))
        .collect();
    let successor = |name: &str| {
        successors
            .iter()
            .find(|(old, _)| *old == name)
            .map(|(_, new)| new)
    };
    let all = |names: &[&str]| names.iter().map(|name| address(name)).collect();
    let lists: Vec<(Address, Vec<Address>, Vec<Address>)> = tasks
        .iter()
        .map(|(name, _, declared, recorded)| (address(name), all(declared), all(recorded)))
        .collect();
    let given = lists.iter().zip(tasks);
    let given: Vec<Task<'_>> = given
        .map(
            |((address, declared, recorded), (name, step_kind, _, _))| Task {
                address,
                declared_as: address,
                keeps_object: false,
                step_kind: *step_kind,
                declared,
                recorded,
                will_use: declared,
                indirect: &[],
                deposed: &[],
                awaited: &[],
                successor: successor(name),
            },
        )
        .collect();
    let done = walk(&apply_order(
        &given,
        estate,
        &recorded_graph(&given, estate),
    )?);
    let names = done.iter().filter_map(|step| match step {
        Step::End(at) => Some(format!("-{}", tasks[*at].0)),
        Step::Make(at) => Some(format!("+{}", tasks[*at].0)),
        Step::Pass => None,
    });
    Ok(names.collect::<Vec<String>>().join(" "))
}

/// Returns the edges of the records: those of the tasks, and the declared ones of all other nodes.
fn recorded_graph(tasks: &[Task<'_>], estate: &Graph) -> Graph {
    let of_tasks = tasks
        .iter()
        .map(|task| (task.address.clone(), Vec::from_iter(task.recorded)));
    let others = (0..estate.len())
        .filter(|node| tasks.iter().all(|it| it.address != estate.address(*node)))
        .map(|node| {
            let used = estate.upstream(node).iter().map(|it| estate.address(*it));
            (estate.address(node).clone(), used.collect())
        });
    Graph::new(of_tasks.chain(others))
}

#[test]
fn readers_of_the_same_many_nodes_wait_for_one_step() {
    let numbered = |name| Vec::from_iter((0..50).map(|it| address(&format!("{name}[{it}]"))));
    let (readers, servers) = (numbered("reader"), numbered("server"));
    let readers_first = readers.iter().map(|it| (it, &servers[..]));
    let lists = Vec::from_iter(readers_first.chain(servers.iter().map(|it| (it, &[][..]))));

    let estate = Graph::new(lists.iter().map(|(it, used)| ((*it).clone(), *used)));
    let tasks = Vec::from_iter(lists.iter().map(|(address, declared)| Task {
        address,
        declared_as: address,
        keeps_object: false,
        step_kind: StepKind::Made,
        declared,
        recorded: &[],
        will_use: &[],
        indirect: &[],
        deposed: &[],
        awaited: &[],
        successor: None,
    }));
    let order = apply_order(&tasks, &estate, &Graph::default()).unwrap();

    let waits = (0..order.steps.len()).map(|step| order.before[step].len());
    assert_eq!(waits.sum::<usize>(), readers.len() + servers.len());

    let is_reader = |step| match step {
        Step::Make(task) => Some(task < readers.len()),
        Step::End(_) | Step::Pass => None,
    };
    let made = Vec::from_iter(walk(&order).into_iter().filter_map(is_reader));
    assert_eq!(made, [[false; 50], [true; 50]].concat());
}

#[test]
fn objects_end_in_order_through_those_that_stay() {
    use StepKind::{Changed, Gone, Made, Renewed, Replaced};
    let role = address("role");
    let estate = Graph::new([(role.clone(), vec![]), (address("wait"), vec![&role])]);
    let of = |tasks: &[(&str, StepKind, &[&str], &[&str])]| order(tasks, &estate).unwrap();

    assert_eq!(
        of(&[("role", Replaced, &[], &[]), ("app", Gone, &[], &["wait"])]),
        "-app -role +role"
    );
    assert_eq!(
        of(&[
            ("role", Renewed, &[], &[]),
            ("app", Changed, &[], &["wait"])
        ]),
        "+role +app -role"
    );
    // The record in between keeps its edge until the destroy that relies on it is done.
    assert_eq!(
        of(&[
            ("wait", Made, &[], &["role"]),
            ("role", Gone, &[], &[]),
            ("app", Gone, &[], &["wait"]),
        ]),
        "-app -role +wait"
    );
}

#[test]
fn a_cycle_through_one_object_leaves_the_order_of_the_others() {
    use StepKind::{Changed, Gone, Renewed};
    let estate = graph(&[
        ("old", &[]),
        ("role", &[]),
        ("wait", &["old", "role"]),
        ("app", &["wait"]),
    ]);

    // `old` has to go before `role` is made, and so can't wait for the update of `app`.
    let tasks: &[(&str, StepKind, &[&str], &[&str])] = &[
        ("old", Gone, &[], &[]),
        ("role", Renewed, &[], &[]),
        ("app", Changed, &["wait"], &["wait"]),
    ];
    let order = order_with(tasks, &[("old", "role")], &estate);
    assert_eq!(order.unwrap(), "-old +role +app -role");
}

#[test]
fn an_edge_that_has_to_give_way_costs_no_other_edge() {
    use StepKind::{Changed, Gone, Made, Renewed};
    let estate = graph(&[
        ("net", &[]),
        ("role", &["net"]),
        ("wait", &["role"]),
        ("app", &["wait"]),
    ]);

    // The record of `net` can't keep its edge until `role` is destroyed, as the new one needs it.
    let tasks: &[(&str, StepKind, &[&str], &[&str])] = &[
        ("old", Gone, &[], &[]),
        ("net", Made, &[], &["old"]),
        ("role", Renewed, &["net"], &["net"]),
        ("app", Changed, &["wait"], &["wait"]),
    ];
    assert_eq!(order(tasks, &estate).unwrap(), "+net +role +app -role -old");
}

#[test]
fn objects_end_against_the_declared_edges_unless_the_records_say_otherwise() {
    use StepKind::{Gone, Replaced};
    let estate = graph(&[("role", &[]), ("wait", &["role"]), ("app", &["wait"])]);
    let of = |tasks: &[(&str, StepKind, &[&str], &[&str])]| order(tasks, &estate).unwrap();

    assert_eq!(
        of(&[("role", Gone, &[], &[]), ("app", Gone, &[], &[])]),
        "-app -role"
    );
    assert_eq!(
        of(&[
            ("role", Replaced, &[], &[]),
            ("wait", Replaced, &["role"], &[]),
        ]),
        "-wait -role +role +wait"
    );
    assert_eq!(
        of(&[("wait", Gone, &[], &[]), ("role", Gone, &[], &["wait"])]),
        "-role -wait"
    );
}

/// Returns the steps in the order in which they become ready.
fn walk(order: &StepOrder) -> Vec<Step> {
    let mut waits = Vec::from_iter((0..order.steps.len()).map(|step| order.before[step].len()));
    let mut ready: Vec<usize> = (0..waits.len()).filter(|step| waits[*step] == 0).collect();
    let mut next = 0;
    while let Some(step) = ready.get(next) {
        for follower in &order.after[*step] {
            waits[*follower] -= 1;
            if waits[*follower] == 0 {
                ready.push(*follower);
            }
        }
        next += 1;
    }
    ready.into_iter().map(|step| order.steps[step]).collect()
}

#[test]
fn objects_end_against_the_recorded_edges_and_are_made_along_the_declared_ones() {
    use StepKind::{Changed, Gone, Made, Replaced};
    let none = Graph::default();
    let of = |tasks: &[(&str, StepKind, &[&str], &[&str])]| order(tasks, &none).unwrap();
    // The old objects go first the other way round.
    assert_eq!(
        of(&[
            ("net", Replaced, &[], &[]),
            ("host", Replaced, &["net"], &["net"]),
        ]),
        "-host -net +net +host"
    );
    // One that goes on using the old object in place waits for the new one.
    assert_eq!(
        of(&[
            ("net", Replaced, &[], &[]),
            ("host", Changed, &["net"], &["net"]),
        ]),
        "-net +net +host"
    );
    // One that does without it lets go first.
    assert_eq!(
        of(&[("net", Gone, &[], &[]), ("host", Changed, &[], &["net"])]),
        "+host -net"
    );
    // What the new object reads is made before the old one goes, unless that can't be.
    assert_eq!(
        of(&[
            ("net", Replaced, &[], &[]),
            ("image", Made, &[], &[]),
            ("host", Replaced, &["image", "net"], &["net"]),
        ]),
        "+image -host -net +net +host"
    );
    // A change in place waits for the end of what used the object, which may need its old name.
    assert_eq!(
        of(&[("net", Changed, &[], &[]), ("host", Gone, &[], &["net"])]),
        "-host +net"
    );
    assert_eq!(
        of(&[
            ("base", Changed, &[], &[]),
            ("schema", Replaced, &["base"], &["base"]),
        ]),
        "-schema +base +schema"
    );
    // An edge that is turned round.
    assert_eq!(
        of(&[("a", Replaced, &[], &["b"]), ("b", Replaced, &["a"], &[])]),
        "-a +a -b +b"
    );
    // The host lets go of the subnet by using the net, whose change can't wait for that.
    assert_eq!(
        of(&[
            ("net", Changed, &[], &[]),
            ("subnet", Gone, &[], &["net"]),
            ("host", Changed, &["net"], &["subnet"]),
        ]),
        "+net +host -subnet"
    );
}

#[test]
fn the_old_object_of_a_renewed_node_goes_after_all_that_used_it_turned_to_the_new_one() {
    use StepKind::{Changed, Gone, Renewed, Replaced};
    let none = Graph::default();
    let on_net = |net: StepKind, host: StepKind, declared: &[&str]| {
        let tasks: [(&str, StepKind, &[&str], &[&str]); 2] =
            [("net", net, &[], &[]), ("host", host, declared, &["net"])];
        order(&tasks, &none).unwrap()
    };
    assert_eq!(on_net(Renewed, Renewed, &["net"]), "+net +host -host -net");
    assert_eq!(on_net(Renewed, Changed, &["net"]), "+net +host -net");
    assert_eq!(on_net(Renewed, Replaced, &["net"]), "+net -host +host -net");
    assert_eq!(on_net(Gone, Renewed, &[]), "+host -host -net");
    assert_eq!(on_net(Replaced, Renewed, &[]), "+host -host -net +net");
}

#[test]
fn an_object_ends_before_its_successor_is_made_unless_that_cannot_be() {
    use StepKind::{Changed, Gone, Made, Replaced};
    let none = Graph::default();
    let of = |tasks: &[(&str, StepKind, &[&str], &[&str])], successors: &[(&str, &str)]| {
        order_with(tasks, successors, &none).unwrap()
    };
    let renamed = [("new", Made, &[][..], &[][..]), ("old", Gone, &[], &[])];
    assert_eq!(of(&renamed, &[]), "+new -old");
    assert_eq!(of(&renamed, &[("old", "new")]), "-old +new");
    // Two that change places.
    assert_eq!(
        of(
            &[("a", Replaced, &[], &[]), ("b", Replaced, &[], &[])],
            &[("a", "b"), ("b", "a")]
        ),
        "-a -b +b +a"
    );
    // To lose the object is worse than to do without the old host for a while.
    assert_eq!(
        of(
            &[
                ("host", Replaced, &["new"], &["old"]),
                ("new", Made, &[], &[]),
                ("old", Gone, &[], &[]),
            ],
            &[("old", "new")]
        ),
        "-host -old +new +host"
    );
    // The host can't let go of the old one before there is a new one.
    assert_eq!(
        of(
            &[
                ("host", Changed, &["new"], &["old"]),
                ("new", Made, &[], &[]),
                ("old", Gone, &[], &[]),
            ],
            &[("old", "new")]
        ),
        "+new +host -old"
    );
}

/// An address, the hash of the destroyed object, and the hash of the created one.
type Line = (&'static str, &'static str, &'static str);

/// Returns the successors, with `=>` for those that look like a rename.
fn successors_of(lines: &[Line]) -> String {
    let addresses: Vec<Address> = lines.iter().map(|(name, _, _)| address(name)).collect();
    let making = |config_hash: &'static str| {
        (!config_hash.is_empty()).then_some(ObjectSpec {
            provider: "hashicorp/local",
            type_name: "local_file",
            config_hash,
        })
    };
    let turns: Vec<ObjectChange<'_>> = addresses
        .iter()
        .zip(lines)
        .map(|(address, (_, old, new))| ObjectChange {
            address,
            old: making(old),
            new: making(new),
        })
        .collect();
    let successors = successors(turns.into_iter().enumerate())
        .into_iter()
        .map(|successor| {
            let sign = if successor.renamed { "=>" } else { "->" };
            format!("{}{sign}{}", lines[successor.old].0, lines[successor.new].0)
        });
    successors.collect::<Vec<String>>().join(" ")
}

#[test]
fn successors_are_made_as_the_destroyed_objects_were() {
    let cases: &[(&[Line], &str)] = &[
        (&[("new", "", "1"), ("old", "1", "")], "old=>new"),
        (&[("new", "", "2"), ("old", "1", "")], ""),
        // Nothing is known of the new one, or of the old one.
        (&[("new", "", ""), ("old", "1", "")], ""),
        (&[("new", "", "1"), ("old", "", "")], ""),
        // Replaced as it was.
        (&[("same", "1", "1"), ("old", "1", "")], ""),
        (&[("a", "1", "2"), ("b", "2", "1")], "a=>b b=>a"),
        // Many alike: by address, and every one has a successor.
        (
            &[
                ("f2.b", "", "1"),
                ("f2.a", "", "1"),
                ("f1.a", "1", ""),
                ("f1.b", "1", ""),
            ],
            "f1.a=>f2.a f1.b=>f2.b",
        ),
        (
            &[("c", "", "1"), ("a", "1", ""), ("b", "1", "")],
            "a->c b->c",
        ),
        (&[("b", "", "1"), ("c", "", "1"), ("a", "1", "")], "a->b"),
    ];
    for (lines, expected) in cases {
        assert_eq!(successors_of(lines), *expected, "{lines:?}");
    }
}

#[test]
fn a_renamed_node_is_known_by_the_steps_around_it() {
    let cases: &[(&[Line], &str)] = &[
        // Two services share a definition, of which a field was renamed.
        (
            &[
                ("s.a.pw", "1", ""),
                ("s.b.pw", "1", ""),
                ("s.a.secret", "", "1"),
                ("s.b.secret", "", "1"),
            ],
            "s.a.pw=>s.a.secret s.b.pw=>s.b.secret",
        ),
        // One of them went, and the other has a new name.
        (
            &[("s.a.pw", "1", ""), ("s.b.pw", "1", ""), ("s.b.x", "", "1")],
            "s.a.pw->s.b.x s.b.pw=>s.b.x",
        ),
        // Into a struct of its own.
        (
            &[
                ("pw", "1", ""),
                ("key", "1", ""),
                ("db.main.pw", "", "1"),
                ("db.main.key", "", "1"),
            ],
            "pw=>db.main.pw key=>db.main.key",
        ),
    ];
    for (lines, expected) in cases {
        assert_eq!(successors_of(lines), *expected, "{lines:?}");
    }
}

#[test]
fn an_order_holds_through_nodes_of_which_nothing_is_done() {
    let estate = graph(&[("a", &[]), ("b", &["a"]), ("c", &["b"]), ("d", &["c"])]);
    let tasks: [(&str, StepKind, &[&str], &[&str]); 2] = [
        ("d", StepKind::Made, &["c"], &[]),
        ("a", StepKind::Changed, &[], &[]),
    ];
    assert_eq!(order(&tasks, &estate).unwrap(), "+a +d");
}

#[test]
fn a_cycle_of_records_is_an_error_that_names_them() {
    let tasks: [(&str, StepKind, &[&str], &[&str]); 3] = [
        ("a", StepKind::Gone, &[], &["b"]),
        ("b", StepKind::Replaced, &[], &["a"]),
        ("c", StepKind::Gone, &[], &["a"]),
    ];
    let cycle = order(&tasks, &Graph::default()).unwrap_err();
    assert_eq!(cycle, [address("a"), address("b")]);
}

fn step_kind() -> impl Strategy<Value = StepKind> {
    prop_oneof![
        Just(StepKind::Made),
        Just(StepKind::Changed),
        Just(StepKind::Replaced),
        Just(StepKind::Renewed),
        Just(StepKind::Gone),
    ]
}

proptest! {
    #[test]
    fn every_acyclic_graph_is_sorted_along_its_edges(
        edges in prop::collection::vec((0usize..30, 0usize..30), 0..80),
    ) {
        let nodes: Vec<Address> = (0..30).map(|n| address(&format!("n{n}"))).collect();
        let mut deps: Vec<Vec<Address>> = vec![Vec::new(); 30];
        for (from, to) in edges {
            if from > to {
                deps[from].push(nodes[to].clone());
            }
        }
        let graph = Graph::new(nodes.iter().cloned().zip(&deps));
        let order = graph.sorted().unwrap();
        prop_assert_eq!(order.len(), 30);
        let mut index = [0; 30];
        for (position, at) in order.iter().enumerate() {
            index[*at] = position;
        }
        for at in 0..30 {
            for up in graph.upstream(at) {
                prop_assert!(index[*up] < index[at]);
            }
        }
        let all = graph.reachable(0..30);
        prop_assert!(all.iter().all(|seen| *seen));
        let up = graph.needed([29]);
        let down = graph.reachable([0]);
        prop_assert_eq!(up[0], down[29]);
    }

    /// The declared edges follow one order of the nodes, the recorded ones another.
    #[test]
    fn every_apply_comes_to_its_end_in_an_order_that_works(
        mut step_kinds in prop::collection::vec(prop::option::weighted(0.8, step_kind()), 12),
        declared in prop::collection::vec((0usize..12, 0usize..12), 0..30),
        recorded in prop::collection::vec((0usize..12, 0usize..12), 0..30),
        indexes in Just((0..12).collect::<Vec<usize>>()).prop_shuffle(),
        successors in prop::collection::vec(prop::option::of(0usize..12), 12),
    ) {
        let nodes: Vec<Address> = (0..12).map(|n| address(&format!("n{n:02}"))).collect();
        // `create_before_destroy` extends to the dependencies of a node.
        let mut follows = [false; 12];
        for by in (0..12).rev() {
            if step_kinds[by] == Some(StepKind::Gone) {
                continue;
            }
            let creates_first = step_kinds[by] == Some(StepKind::Renewed) || follows[by];
            for (_, read) in declared.iter().filter(|(from, read)| *from == by && by > *read) {
                follows[*read] |= creates_first;
            }
            if follows[by] && step_kinds[by] == Some(StepKind::Replaced) {
                step_kinds[by] = Some(StepKind::Renewed);
            }
        }
        let gone = |node: usize| step_kinds[node] == Some(StepKind::Gone);
        let (mut reads, mut used) = (vec![Vec::new(); 12], vec![Vec::new(); 12]);
        for (by, read) in declared {
            if by > read && !gone(by) && !gone(read) {
                reads[by].push(nodes[read].clone());
            }
        }
        for (by, read) in recorded {
            if indexes[by] > indexes[read] && step_kinds[by] != Some(StepKind::Made) {
                used[by].push(nodes[read].clone());
            }
        }
        for list in reads.iter_mut().chain(&mut used) {
            list.sort();
            list.dedup();
        }
        let there = (0..12).filter(|node| !gone(*node));
        let estate = Graph::new(there.map(|node| (nodes[node].clone(), &reads[node])));
        let tasks: Vec<Task<'_>> = (0..12)
            .filter_map(|node| Some(Task {
                address: &nodes[node],
                declared_as: &nodes[node],
                keeps_object: false,
                step_kind: step_kinds[node]?,
                declared: &reads[node],
                recorded: &used[node],
                will_use: &reads[node],
                indirect: &[],
                deposed: &used[11 - node],
                awaited: &[],
                successor: successors[node].map(|successor| &nodes[successor]),
            }))
            .collect();
        let order = apply_order(&tasks, &estate, &recorded_graph(&tasks, &estate)).unwrap();
        let done = walk(&order);
        prop_assert_eq!(done.len(), order.steps.len());
        let index = |step: Step| done.iter().position(|other| *other == step);
        let task = |address: &Address| tasks.iter().position(|task| task.address == address);
        for (at, by) in tasks.iter().enumerate() {
            let (end, make) = (index(Step::End(at)), index(Step::Make(at)));
            let ends = matches!(by.step_kind, StepKind::Replaced | StepKind::Renewed | StepKind::Gone);
            prop_assert_eq!(end.is_some(), ends);
            prop_assert_eq!(make.is_some(), by.step_kind != StepKind::Gone);
            let both = end.is_some() && make.is_some();
            prop_assert!(!both || (end < make) != (by.step_kind == StepKind::Renewed));
            for read in by.declared.iter().filter_map(task) {
                prop_assert!(index(Step::Make(read)) < make);
            }
            for used in by.recorded.iter().filter_map(task) {
                let used = index(Step::End(used));
                prop_assert!(end.is_none() || used.is_none() || end < used);
            }
        }
    }
}

/// Orders three members of a group and three users of it, of which the first also reads the first
/// member. Returns for each of their steps the steps that follow it.
fn followers(kinds: [StepKind; 6], keeps_edge: bool, used: &[Address]) -> Option<Vec<Vec<bool>>> {
    let addresses = ["g[0]", "g[1]", "g[2]", "u[0]", "u[1]", "u[2]"].map(address);
    let mut recorded = vec![Vec::new(); 3];
    recorded.resize(6, used.to_vec());
    let mut declared = if keeps_edge {
        recorded.clone()
    } else {
        vec![Vec::new(); 6]
    };
    declared[3].push(addresses[0].clone());

    let is_declared = |node: &usize| kinds[*node] != StepKind::Gone;
    for (node, list) in declared.iter_mut().enumerate() {
        let is_left = |it: &Address| {
            addresses
                .binary_search(it)
                .ok()
                .is_none_or(|at| is_declared(&at))
        };
        list.retain(|it| is_declared(&node) && is_left(it));
        list.sort();
    }

    let tasks = Vec::from_iter((0..6).map(|node| Task {
        address: &addresses[node],
        declared_as: &addresses[node],
        keeps_object: false,
        step_kind: kinds[node],
        declared: &declared[node],
        will_use: &declared[node],
        recorded: &recorded[node],
        indirect: &[],
        deposed: &[],
        awaited: &[],
        successor: None,
    }));
    let estate = Graph::new(
        (0..6)
            .filter(is_declared)
            .map(|it| (addresses[it].clone(), &declared[it])),
    );
    let before = Graph::new(addresses.iter().cloned().zip(&recorded));

    let order = apply_order(&tasks, &estate, &before).ok()?;
    Some(
        (0..12)
            .map(|step| super::closure(&order.after, [step]))
            .collect(),
    )
}

proptest! {
    #[test]
    fn a_group_orders_its_users_like_an_edge_to_each_member(picks in [0..5_usize, 0..5, 0..5, 0..5, 0..5, 0..5], keeps_edge: bool) {
        use StepKind::{Changed, Gone, Made, Renewed, Replaced};
        let kinds = picks.map(|it| [Made, Changed, Replaced, Renewed, Gone][it]);
        // `create_before_destroy` spreads to all dependencies.
        prop_assume!(!(kinds[3..].contains(&Renewed) && kinds[..3].contains(&Replaced)));

        let direct = followers(kinds, keeps_edge, &["g[0]", "g[1]", "g[2]"].map(address)).unwrap();
        let group = followers(kinds, keeps_edge, &[Address::parse_dependency("g[*]").unwrap()]).unwrap();
        for member in 0..6 {
            for user in 6..12 {
                prop_assert!(group[user][member] || !direct[user][member], "{kinds:?}: {user} before {member}");

                let both_make = member % 2 == 1 && user % 2 == 1;
                prop_assert!(!both_make || group[member][user] || !direct[member][user], "{kinds:?}: {member} before {user}");
            }
        }
    }
}
