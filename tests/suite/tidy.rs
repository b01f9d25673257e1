//! Checks the project's conventions on the source tree.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

/// Most characters of a line.
const LINE_WIDTH: usize = 100;

fn root() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR"))
}

/// Every file of the project in these directories, without build output.
fn files(extension: &str) -> Vec<PathBuf> {
    let mut found = Vec::new();
    let mut directories: Vec<PathBuf> = ["src", "actors", "proto", "tests", "benches", "docs"]
        .map(|name| root().join(name))
        .into();
    while let Some(directory) = directories.pop() {
        let Ok(entries) = fs::read_dir(&directory) else {
            continue;
        };
        for entry in entries {
            let path = entry.unwrap().path();
            let name = path.file_name().unwrap().to_string_lossy().into_owned();
            if path.is_dir() && !["target", "generated", "node_modules"].contains(&&*name) {
                directories.push(path);
            } else if path.extension().is_some_and(|e| e == extension) {
                found.push(path);
            }
        }
    }
    found.sort();
    found
}

fn is_test(path: &Path) -> bool {
    let text = path
        .strip_prefix(root())
        .unwrap()
        .to_string_lossy()
        .into_owned();
    text.starts_with("tests/") || text.contains("/tests/") || text.ends_with("tests.rs")
}

fn text(path: &Path) -> String {
    fs::read_to_string(path).unwrap()
}

#[track_caller]
fn none(faults: Vec<String>) {
    assert!(faults.is_empty(), "\n{}", faults.join("\n"));
}

/// A command in a literal lacks the flags of the running command, such as `-C`. That is right only
/// where the flags do not matter, as in a usage error.
#[test]
fn suggested_commands_are_not_written_as_literals() {
    const ALLOWED: usize = 30;

    let mut found = Vec::new();
    for path in files("rs") {
        let name = path.display().to_string();
        if is_test(&path) || name.contains("src/cli/args") || name.contains("benches/") {
            continue;
        }
        let count = text(&path).matches("\\\"pravo ").count();
        found.extend(std::iter::repeat_n(name, count));
    }
    assert!(
        found.len() <= ALLOWED,
        "write the new command with Commands::quote: {found:#?}"
    );
}

/// A command that changes the records of a folder gets its writer from `Changes`, which checks
/// Terraform's file and publishes it.
#[test]
fn only_known_code_gets_a_writer_without_changes() {
    const SAFE: [&str; 11] = [
        // The link itself.
        "kind/folder/link/",
        "backend/lock_share.rs",
        // Locks, marks, stored plans and the note of an export, which the file has no place for.
        "context.rs",
        "roots/marks.rs",
        "storage/moved.rs",
        "stored/read.rs",
        "state/exchange/export.rs",
        // A run, whose apply and import take `Changes`.
        "run/",
        // Roots in CUE.
        "adopt/records.rs",
        "state/exchange.rs",
        "state/recover.rs",
    ];

    let engine = root().join("src/engine");
    let callers = files("rs").into_iter().filter_map(|path| {
        let name = path.strip_prefix(&engine).ok()?.display().to_string();
        let is_safe = SAFE.iter().any(|it| name.starts_with(it));
        (!is_safe && text(&path).contains(".writer(")).then_some(name)
    });
    none(callers.collect());
}

#[test]
fn every_file_has_a_header_and_no_long_line() {
    let mut faults = Vec::new();
    for path in files("rs") {
        let text = text(&path);
        if !text.starts_with("//!") {
            faults.push(format!("{}: no //! line at the top", path.display()));
        }
        for (number, line) in text.lines().enumerate() {
            // A literal or a row of a table cannot be broken.
            let whole = line.contains('"') || line.starts_with("//! |");
            if line.chars().count() > LINE_WIDTH && !whole && !is_test(&path) {
                let width = line.chars().count();
                faults.push(format!(
                    "{}:{}: {width} columns",
                    path.display(),
                    number + 1
                ));
            }
        }
    }
    none(faults);
}

#[test]
fn no_remark_is_left_for_later() {
    let words = ["TO", "FIX", "XX", "HA"]
        .iter()
        .zip(["DO", "ME", "X", "CK"]);
    let words: Vec<String> = words.map(|(a, b)| format!("{a}{b}")).collect();
    let mut faults = Vec::new();
    for path in files("rs") {
        for (number, line) in text(&path).lines().enumerate() {
            let comment = line.split_once("//").map_or("", |(_, comment)| comment);
            if words.iter().any(|word| comment.contains(word)) {
                faults.push(format!(
                    "{}:{}: {}",
                    path.display(),
                    number + 1,
                    line.trim()
                ));
            }
        }
    }
    none(faults);
}

/// Returns the pages of the manual and those at the top of the project.
fn pages() -> Vec<PathBuf> {
    let top = [
        "README.md",
        "CHANGELOG.md",
        "CONTRIBUTING.md",
        "SECURITY.md",
    ];
    [files("md"), top.map(|name| root().join(name)).into()].concat()
}

/// Returns the anchors that GitHub makes from the headings of a page.
fn anchors(page: &Path) -> BTreeSet<String> {
    let anchor = |heading: &str| {
        let words = heading.trim_start_matches('#').trim().to_lowercase();
        let words = words.replace(' ', "-");
        words.replace(|c: char| !c.is_alphanumeric() && c != '-' && c != '_', "")
    };
    let text = text(page);
    let headings = text.lines().filter(|line| line.starts_with('#'));
    headings.map(anchor).collect()
}

#[test]
fn links_between_pages_lead_somewhere() {
    let link = regex::Regex::new(r"\]\(([^):#\s]*)(?:#([^)]+))?\)").unwrap();
    let mut faults = Vec::new();
    for page in pages() {
        for found in link.captures_iter(&text(&page)) {
            let target = match &found[1] {
                "" => page.clone(),
                path => page.with_file_name(path),
            };
            let has_anchor = |name: regex::Match<'_>| anchors(&target).contains(name.as_str());
            if !target.exists() || !found.get(2).is_none_or(has_anchor) {
                faults.push(format!("{}: {}", page.display(), &found[0]));
            }
        }
    }
    none(faults);
}

#[test]
fn the_index_links_every_page_of_the_manual() {
    let manual = root().join("docs");
    let index = text(&manual.join("README.md"));
    let names = files("md").into_iter().filter_map(|page| {
        let name = page.strip_prefix(&manual).ok()?.to_str()?.to_owned();
        (name != "README.md" && !name.contains("/decisions/")).then_some(name)
    });
    none(Vec::from_iter(
        names.filter(|name| !index.contains(&format!("]({name})"))),
    ));
}

#[test]
fn every_environment_variable_is_documented() {
    let page = text(&root().join("docs/reference/environment.md"));
    let name =
        regex::Regex::new(r#""((?:PRAVO|TF|OPENTOFU|AWS|ARM|AZURE|GOOGLE|CUE|XDG)_[A-Z_]+)""#)
            .unwrap();
    let mut faults = Vec::new();
    for path in files("rs") {
        if is_test(&path)
            || path
                .iter()
                .any(|part| part == "benches" || part == "examples")
        {
            continue;
        }
        for found in name.captures_iter(&text(&path)) {
            if !page.contains(&format!("`{}", &found[1])) {
                faults.push(format!("{}: {}", path.display(), &found[1]));
            }
        }
    }
    none(faults);
}

#[test]
fn the_pages_name_only_paths_that_exist() {
    let mut faults = Vec::new();
    for page in pages() {
        for word in text(&page).split(['`', '(', ')', ' ', '\n']) {
            let word = word.split('#').next().unwrap_or_default();
            let word = word.trim_end_matches(['.', ',', ':', '/']);
            let inside = ["src/", "actors/", "proto/", "tests/", "benches/", "docs/"];
            if inside.iter().any(|directory| word.starts_with(directory))
                && !word.contains(['*', '<', '{', '…'])
                && !root().join(word).exists()
            {
                faults.push(format!("{}: {word} does not exist", page.display()));
            }
        }
    }
    none(faults);
}

#[test]
fn the_architecture_page_names_every_crate() {
    let map = text(&root().join("docs/internals/architecture.md"));
    let mut crates: Vec<String> = fs::read_dir(root().join("src"))
        .unwrap()
        .map(|entry| entry.unwrap().path())
        .filter(|path| path.is_dir())
        .map(|path| format!("src/{}", path.file_name().unwrap().to_string_lossy()))
        .collect();
    crates.extend(["actors".to_owned(), "proto".to_owned()]);
    let missing = crates
        .into_iter()
        .filter(|name| !map.contains(&format!("`{name}`")));
    none(
        missing
            .map(|name| format!("docs/internals/architecture.md does not name {name}"))
            .collect(),
    );
}

#[test]
fn the_front_ends_reach_plans_and_states_only_through_the_library() {
    for front_end in ["cli", "mcp", "view"] {
        let manifest = text(&root().join(format!("src/{front_end}/Cargo.toml")));
        for inner in ["pravo-plan", "pravo-spec", "pravo-model", "pravo-terraform"] {
            assert!(!manifest.contains(inner), "{front_end} depends on {inner}");
        }
    }
}

#[test]
fn the_actors_and_the_renderers_never_ask_for_the_language() {
    let question = regex::Regex::new(
        r"\b(is_terraform|is_folder|as_terraform|as_cue|Syntax::(Cue|Terraform)|Conventions::[A-Z])",
    )
    .unwrap();
    let watched = ["actors", "src/plan", "src/render", "src/cli/report"];
    assert!(watched.iter().all(|it| root().join(it).is_dir()));

    let mut faults = Vec::new();
    for path in files("rs") {
        // The fakes of the tests stand in for both languages.
        let is_fake = path.to_string_lossy().contains("/actors/testing");
        if is_test(&path) || is_fake || !watched.iter().any(|it| path.starts_with(root().join(it)))
        {
            continue;
        }
        for (number, line) in text(&path).lines().enumerate() {
            // The format of plan files has a field of that name.
            let asks = question.is_match(line) && !line.contains("rename = ");
            // Only texts depend on how a language writes its objects.
            let asks_for_spelling =
                path.starts_with(root().join("actors")) && line.contains("has_blocks");
            if asks || asks_for_spelling {
                faults.push(format!(
                    "{}:{}: {}",
                    path.display(),
                    number + 1,
                    line.trim()
                ));
            }
        }
    }
    none(faults);
}

/// Elsewhere a comment says what a missing field means, and not when the field was added.
#[test]
fn only_the_modules_migrate_speak_of_earlier_builds() {
    let mention = r"(?i:(earlier|older)[\s/!]+(release|build))|`[0-9a-f]{7,8}`";
    let mention = regex::Regex::new(mention).unwrap();
    let is_product = |path: &PathBuf| {
        let homes = ["src", "actors"].map(|it| root().join(it));
        homes.iter().any(|it| path.starts_with(it)) && !is_test(path)
    };

    let product = files("rs").into_iter().filter(is_product);
    let faults = product.filter(|it| !it.ends_with("migrate.rs") && mention.is_match(&text(it)));
    none(faults.map(|it| it.display().to_string()).collect());
}

#[test]
fn every_package_stays_in_its_home() {
    let homes = [
        ("clap", &["src/cli"][..]),
        ("actix", &["actors"]),
        (
            "tonic",
            &["proto", "src/provider", "src/bundled", "tests/provider"],
        ),
        ("prost", &["proto", "src/provider"]),
        (
            "pravo-proto",
            &["src/provider", "src/bundled", "tests/provider"],
        ),
        (
            "pravo-cue",
            &[
                "src/cue-load",
                "src/spec",
                "src/terraform",
                "src/cli",
                "src/bundled",
                "tests/fuzz",
            ],
        ),
        ("tracing-subscriber", &["src/cli"]),
        ("pravo-actors", &["src/engine"]),
        ("pravo-bucket", &["src/engine"]),
        ("pravo-install", &["src/engine"]),
        ("pravo-seal", &["src/engine"]),
        (
            "pravo-store",
            &["src/engine", "actors", "src/bucket", "src/seal"],
        ),
    ];
    let mut faults = Vec::new();
    for manifest in files("toml") {
        let directory = manifest
            .parent()
            .unwrap()
            .strip_prefix(root())
            .unwrap()
            .to_owned();
        let text = text(&manifest);
        for (package, allowed) in homes {
            let uses = text.lines().any(|line| {
                line.strip_prefix(package)
                    .is_some_and(|rest| rest.starts_with(['.', ' ', '=']))
            });
            if uses && !allowed.iter().any(|home| directory == Path::new(home)) {
                faults.push(format!("{} uses {package}", directory.display()));
            }
        }
    }
    none(faults);
}

/// The path of a module below its crate.
type Module = Vec<String>;

/// Returns what a file names by `crate::`, `super::` or the name of a submodule, as paths below the
/// crate.
fn imports(module: &Module, text: &str) -> Vec<Module> {
    static PATTERNS: LazyLock<[regex::Regex; 3]> = LazyLock::new(|| {
        let path = r"(?:\buse |\b(crate|super)::)((?:\w+::)*)(\w+|\{[^;]*\})";
        ["//.*", path, r"\w+"].map(|pattern| regex::Regex::new(pattern).unwrap())
    });
    let [comment, path, name] = &*PATTERNS;
    let text = comment.replace_all(text, "");
    let mut found = Vec::new();
    for parts in path.captures_iter(&text) {
        let mut base = module.clone();
        let first = parts.get(1).map(|first| first.as_str());
        for step in first.into_iter().chain(parts[2].split_terminator("::")) {
            match step {
                "crate" => base.clear(),
                "super" => drop(base.pop()),
                _ => base.push(step.to_owned()),
            }
        }
        let names = name.find_iter(&parts[3]);
        found.extend(names.map(|name| [&base[..], &[name.as_str().to_owned()]].concat()));
    }
    found
}

/// Returns the imports between the sibling modules of a crate, each taken with all its submodules.
/// A module and its own submodules may use each other.
fn sibling_imports(directory: &str) -> BTreeSet<(String, String)> {
    let module = |path: &Path| {
        let path = path
            .strip_prefix(root().join(directory))
            .ok()?
            .with_extension("");
        let module = Module::from_iter(path.iter().map(|part| part.to_string_lossy().into_owned()));
        (!module
            .iter()
            .any(|part| part.starts_with("test") || part == "lib"))
        .then_some(module)
    };
    let files = files("rs").into_iter();
    let modules = BTreeMap::from_iter(files.filter_map(|path| Some((module(&path)?, text(&path)))));
    let mut edges = BTreeSet::new();
    for (from, text) in &modules {
        for to in imports(from, text) {
            let depth = from.iter().zip(&to).position(|(one, other)| one != other);
            if let Some(depth) = depth.filter(|depth| modules.contains_key(&to[..=*depth])) {
                edges.insert((from[..=depth].join("::"), to[..=depth].join("::")));
            }
        }
    }
    edges
}

#[test]
fn the_modules_of_the_actors_import_in_one_direction() {
    let edges = sibling_imports("actors");
    assert!(edges.contains(&("planner".to_owned(), "node".to_owned())));
    no_cycle(edges);
}

/// Returns the layer of each module of the engine, from the table in the architecture.
fn layers_of_the_engine() -> BTreeMap<String, u32> {
    let page = text(&root().join("docs/internals/architecture.md"));
    let mut layers = BTreeMap::new();
    for line in page.lines() {
        if let ["", layer, modules, ..] = Vec::from_iter(line.split('|').map(str::trim))[..]
            && let Ok(layer) = layer.parse()
        {
            let names = modules
                .split(", ")
                .map(|it| it.trim_matches('`').to_owned());
            layers.extend(names.map(|name| (name, layer)));
        }
    }
    layers
}

#[test]
fn no_module_of_the_engine_imports_a_higher_layer() {
    let engine = root().join("src/engine");
    let mut layers = layers_of_the_engine();

    // An item that `lib.rs` exports has the layer of its module.
    for path in imports(&Module::new(), &text(&engine.join("lib.rs"))) {
        if let [module, .., item] = &path[..]
            && let Some(&layer) = layers.get(module)
        {
            layers.entry(item.clone()).or_insert(layer);
        }
    }
    assert_eq!(layers["Planned"], layers["plan"]);

    let mut wrong = Vec::new();
    for file in files("rs") {
        let Ok(path) = file.strip_prefix(&engine).map(|it| it.with_extension("")) else {
            continue;
        };
        let module = Module::from_iter(path.iter().map(|it| it.to_string_lossy().into_owned()));
        if module == ["lib"] {
            continue;
        }

        let own = layers.get(&module[0]);
        let own = own.unwrap_or_else(|| panic!("architecture.md gives {} no layer", module[0]));
        for used in imports(&module, &text(&file)) {
            if layers.get(&used[0]).is_some_and(|layer| layer > own) {
                wrong.push(format!("{} imports {}", path.display(), used.join("::")));
            }
        }
    }
    none(wrong);
}

#[test]
fn the_stages_of_an_operation_import_in_one_direction() {
    let layers = layers_of_the_engine();
    let mut edges = sibling_imports("src/engine");
    edges.retain(|(from, _)| layers.get(from) == Some(&2));

    assert!(edges.contains(&("context".to_owned(), "storage".to_owned())));
    no_cycle(edges);
}

#[test]
fn the_directories_of_the_language_import_in_one_direction() {
    let mut edges = sibling_imports("src/cue");
    let is_directory = |module: &str| {
        root()
            .join("src/cue")
            .join(module.replace("::", "/"))
            .is_dir()
    };
    edges.retain(|(from, to)| is_directory(from) && is_directory(to));
    assert!(edges.contains(&("eval::solve".to_owned(), "eval::model".to_owned())));
    no_cycle(edges);
}

#[track_caller]
fn no_cycle(mut edges: BTreeSet<(String, String)>) {
    // Removes the edges that lead to a module without imports. Only cycles keep edges alive.
    loop {
        let importers = BTreeSet::from_iter(edges.iter().map(|(from, _)| from.clone()));
        if edges
            .extract_if(.., |(_, to)| !importers.contains(to))
            .count()
            == 0
        {
            break;
        }
    }
    none(Vec::from_iter(
        edges
            .iter()
            .map(|(from, to)| format!("{from} imports {to}")),
    ));
}

/// Returns each package that is built along these kinds of edges, with its features.
fn packages_with_features(edges: &str) -> BTreeSet<(String, String)> {
    let output = std::process::Command::new(env!("CARGO"))
        .args(["tree", "--locked", "--prefix=none", "--format={p}|{f}"])
        .args(["--edges", edges])
        .current_dir(root())
        .output()
        .unwrap();
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{errors}");
    let lines = String::from_utf8(output.stdout).unwrap();
    (lines.lines())
        .filter_map(|line| line.trim_end_matches(" (*)").split_once('|'))
        .map(|(package, features)| (package.to_owned(), features.to_owned()))
        .collect()
}

/// `cargo test` compiles a package a second time if a dev-dependency needs it with other features.
/// Cargo picks the features for build scripts and procedural macros separately, so a package such
/// as `syn` can be compiled twice even if the tests need fewer of its features.
#[test]
fn building_and_testing_use_the_same_features() {
    let built = packages_with_features("normal,build");
    let tested = packages_with_features("normal,build,dev");
    let names: BTreeSet<_> = built.iter().map(|(package, _)| package).collect();
    assert!(names.iter().any(|package| package.starts_with("tokio ")));
    let differences = built
        .symmetric_difference(&tested)
        .filter(|(package, _)| names.contains(package))
        .map(|(package, features)| {
            format!("only one of the two builds has {package} with the features [{features}]")
        });
    none(differences.collect());
}

#[test]
fn the_manual_lists_exactly_the_codes_of_diagnostics() {
    let all_in = |pattern: &str, text: &str| {
        let pattern = regex::Regex::new(pattern).unwrap();
        BTreeSet::from_iter(pattern.captures_iter(text).map(|found| found[1].to_owned()))
    };
    let sources = files("rs")
        .into_iter()
        .filter(|path| path.ends_with("codes.rs"));
    let sources = String::from_iter(sources.map(|path| text(&path)));
    let page = text(&root().join("docs/reference/diagnostics.md"));
    let (_, table) = page.split_once("## Codes").unwrap();

    assert_eq!(
        all_in(r"\n\| `(.+?)`", table),
        all_in(r#"&str = "(.+)";"#, &sources)
    );
}

#[test]
fn the_notice_names_every_borrowed_file_and_no_missing_one() {
    let notice = text(&root().join("NOTICE"));
    let is_path = |word: &&str| word.starts_with("src/") || word.starts_with("proto/");
    let words = notice.split_whitespace().filter(is_path);
    let credited = Vec::from_iter(words.map(|word| root().join(word)));

    let mut faults = Vec::new();
    for path in credited.iter().filter(|path| !path.exists()) {
        faults.push(format!("NOTICE: {} does not exist", path.display()));
    }
    for path in files("rs") {
        let is_borrowed = !is_test(&path) && text(&path).contains("See `NOTICE`");
        if is_borrowed && !credited.iter().any(|it| path.starts_with(it)) {
            faults.push(format!("NOTICE lacks {}", path.display()));
        }
    }
    none(faults);
}

/// Cargo builds no unit tests of a crate with `test = false`, so they would never run. Such a crate
/// may compile a file with its tests as a module of its suite, as `src/cue` does.
#[test]
fn every_unit_test_is_built() {
    let is_off = regex::Regex::new(r"(?m)^test *= *false").unwrap();
    let has_test = regex::Regex::new(r"#\[(\w+::)*test\b").unwrap();
    let manifests = files("toml").into_iter().chain([root().join("Cargo.toml")]);
    let crates = BTreeMap::from_iter(
        manifests
            .filter(|it| it.ends_with("Cargo.toml"))
            .map(|it| (it.parent().unwrap().to_owned(), is_off.is_match(&text(&it)))),
    );

    let mut faults = Vec::new();
    for path in files("rs") {
        let directory = path
            .ancestors()
            .find(|it| crates.contains_key(*it))
            .unwrap();
        let inner = path.strip_prefix(directory).unwrap().to_str().unwrap();
        if !crates[directory] || inner.starts_with("tests/") || !has_test.is_match(&text(&path)) {
            continue;
        }

        let suite = fs::read_to_string(directory.join("tests/suite/main.rs")).unwrap_or_default();
        if !suite.contains(inner) {
            faults.push(format!("{}: its crate has test = false", path.display()));
        }
    }
    none(faults);
}

#[test]
fn tests_use_no_program_that_differs_on_macos() {
    const INSTEAD: [(&str, &str); 9] = [
        ("sed -i ", "edit"),
        ("timeout ", "within"),
        ("wc -l", "grep -c ''"),
        ("stat -c", "ls -l"),
        ("touch -d", "touch -t"),
        ("grep -P", "grep -E"),
        ("sha256sum", "cmp"),
        ("readlink -f", "pwd -P"),
        ("/dev/full", "a script in tests/commands/linux"),
    ];

    let mut paths = [files("txtar"), files("rs"), files("md")].concat();
    paths.retain(|it| is_test(it) || it.starts_with(root().join("docs")));
    paths.retain(|it| {
        !it.ends_with(file!()) && !it.starts_with(root().join("tests/commands/linux"))
    });

    let mut faults = Vec::new();
    for path in paths {
        let text = text(&path);
        for (program, better) in INSTEAD {
            let starts_command = |(at, _): (usize, _)| {
                let is_setting = text[at + program.len()..].trim_start().starts_with('=');
                text[..at]
                    .trim_end_matches(' ')
                    .ends_with(['$', ';', '|', '&', '>', '"', '\n'])
                    && !is_setting
            };
            if text.match_indices(program).any(starts_command) {
                faults.push(format!("{}: for {program:?}, use {better}", path.display()));
            }
        }
    }
    none(faults);
}
