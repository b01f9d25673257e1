//! The client against a plugin in a process of its own, which behaves well or badly as told.

use pravo_model::{Data, Schema, Type};
use pravo_provider::find::Source;
use pravo_provider::launch::LaunchFailure;
use pravo_provider::{
    ApplyRequest, CallError, Client, Identity, LaunchError, LaunchOptions, Located, Origin,
    PlanRequest, Protocol, ReadRequest, contract, object,
};
use serde_json::{Value, json};
use std::ffi::OsString;
use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt;
use std::time::Duration;

const KIND: &str = "fake_thing";

/// The fake plugin, which plain `cargo test` builds beside the tests.
fn fake() -> Located {
    let path = pravo_trials::example("test-provider");
    Located::new(
        &Source::parse("example.com/test/fake").expect("it is a source"),
        Origin::DevOverrides,
        String::new(),
        path,
    )
}

/// Returns the rules for a `fake_thing`, by the value of its `do`.
fn rules() -> Value {
    let unknown = json!({"$unknown": true});
    let panic = "panic: the fake fell over\n\ngoroutine 1 [running]:";
    json!([
        {"call": "plan", "name": "panic", "delay": 100, "die": panic},
        {"call": "plan", "name": "sleep", "delay": 30_000},
        {"call": "plan", "name": "chatter", "chatter": true},
        {"call": "plan", "name": "refuse", "status": "e".repeat(100_000)},
        {"call": "plan", "name": "sever", "sever": true},
        {"call": "plan", "name": "defer", "defer": true},
        {"call": "plan", "name": "hold", "until_stop": true},
        {"call": "plan", "name": "garbage", "state": "garbage"},
        {"call": "plan", "name": "complain", "error": "No"},
        {"call": "read", "name": "gone", "state": "absent"},
        {"call": "read", "name": "leak", "set": {"secret": "token"}},
        {"call": "read", "name": "blank", "set": {"seen": unknown}},
        {"call": "apply", "name": "wait", "until_stop": true},
        {"call": "apply", "name": "half", "set": {"seen": unknown}, "error": "Half done"},
        {"call": "import", "name": "two", "count": 2},
        {"call": "import", "name": "none", "state": "null"},
        {"call": "open", "name": "blank", "set": {"answer": unknown}},
        {"call": "function", "name": "bad", "error": "No"},
    ])
}

fn options(start: &str, protocol: &str) -> LaunchOptions {
    let own = std::env::vars_os().filter(|(name, _)| !name.to_string_lossy().starts_with("TF_"));
    let mut env: Vec<(OsString, OsString)> = own.collect();
    env.push(("TEST_START".into(), start.into()));
    env.push(("TEST_CURVE".into(), "P-521".into()));
    env.push(("TEST_PROTOCOL".into(), protocol.into()));
    env.push(("TEST_RULES".into(), rules().to_string().into()));
    env.push(("PLUGIN_MULTIPLEX_GRPC".into(), "true".into()));
    env.push(("PLUGIN_CLIENT_CERT".into(), "rubbish".into()));
    LaunchOptions::new(std::env::temp_dir(), env)
}

async fn start(start: &str, protocol: &str) -> Client {
    let launched = Client::launch(&fake(), &options(start, protocol)).await;
    launched.expect("the fake starts")
}

async fn failure(start: &str) -> (LaunchFailure, String) {
    let mut options = options(start, "5");
    options.handshake = Duration::from_secs(if start == "slow" { 1 } else { 30 });
    let launched = Client::launch(&fake(), &options).await;
    let error: LaunchError = launched.expect_err("the start fails");
    let text = error.to_string();
    (error.kind, text)
}

async fn schema(client: &Client) -> Schema {
    let offer = client.schema().await.expect("the fake has a schema");
    offer.schema.resources[KIND].clone()
}

async fn config(client: &Client, entries: &[(&str, Data)]) -> Data {
    let entries = entries.iter().map(|(k, v)| ((*k).to_owned(), v.clone()));
    object::complete(&schema(client).await.block, Data::Map(entries.collect()))
}

async fn plan_request(client: &Client, action: &str) -> PlanRequest {
    let config = config(client, &[("do", action.into())]).await;
    PlanRequest {
        type_name: KIND.into(),
        proposed: config.clone(),
        config,
        ..PlanRequest::default()
    }
}

async fn plan_error(client: &Client, action: &str) -> CallError {
    let request = plan_request(client, action).await;
    client.plan(&request).await.expect_err("the plan fails")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn bad_starts_say_why() {
    let (kind, text) = failure("exit").await;
    assert!(matches!(kind, LaunchFailure::Ended(_)), "{text}");
    assert!(
        text.contains("status 3") && text.contains("no licence found"),
        "{text}"
    );
    let (kind, text) = failure("exit-0").await;
    assert!(matches!(kind, LaunchFailure::Ended(_)), "{text}");
    assert!(
        text.contains("status 0") && text.contains("no room"),
        "{text}"
    );
    let (kind, text) = failure("slow").await;
    assert!(matches!(kind, LaunchFailure::Slow(_)), "{text}");
    for (start, problem) in [
        ("stray", "may not be a plugin"),
        ("endless", "may not be a plugin"),
        ("old", "protocol 4"),
        ("plain", "no certificate"),
    ] {
        let (kind, text) = failure(start).await;
        assert!(matches!(kind, LaunchFailure::Handshake(_)), "{text}");
        assert!(text.contains(problem), "{text}");
    }
    for (start, problem) in [
        ("nowhere", "No such file"),
        ("wrong-certificate", "another certificate"),
    ] {
        let (kind, text) = failure(start).await;
        assert!(matches!(kind, LaunchFailure::Connect(_)), "{text}");
        assert!(text.contains(problem), "{text}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn what_the_kernel_does_not_start_is_never_run_as_a_script() {
    let directory = tempfile::tempdir().unwrap();
    let proof = directory.path().join("proof");
    let script = format!("touch {}\n", proof.display());
    let header = b"\x7fELF\x02\x02\x01\0\0\0\0\0\0\0\0\0\0\x02\0\x16\n";
    let foreign = [header, script.as_bytes()].concat();
    let unknown = format!("#!/nowhere/interpreter\n{script}");
    for (name, bytes, mode, problem) in [
        (
            "foreign",
            &foreign[..],
            0o755,
            "it is built for linux_s390x, but this machine is",
        ),
        (
            "text",
            script.as_bytes(),
            0o755,
            "nor a script that begins with #!",
        ),
        (
            "loader",
            unknown.as_bytes(),
            0o755,
            "the loader or interpreter that it names",
        ),
        ("locked", script.as_bytes(), 0o644, "chmod +x"),
        ("missing", b"", 0, "No such file"),
    ] {
        let mut located = fake();
        located.path = directory.path().join(name);
        if !bytes.is_empty() {
            std::fs::write(&located.path, bytes).unwrap();
            std::fs::set_permissions(&located.path, Permissions::from_mode(mode)).unwrap();
        }
        let error = Client::launch(&located, &options("", "5"))
            .await
            .unwrap_err();
        assert!(matches!(error.kind, LaunchFailure::Start(_)), "{error}");
        let text = error.to_string();
        assert!(text.contains(problem) && text.contains(name), "{text}");
        assert!(!proof.exists());
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_object_lives_and_dies_in_both_versions() {
    for (version, protocol) in [("5", Protocol::V5), ("6", Protocol::V6)] {
        let client = start("", version).await;
        assert_eq!(client.protocol(), protocol);
        let schema = schema(&client).await;
        assert!(schema.block.attribute("secret").unwrap().write_only);
        let any = Data::List(vec!["a".into(), 1.into(), Data::Null]);
        let config = config(&client, &[("any", any), ("secret", "token".into())]).await;
        let request = PlanRequest {
            type_name: KIND.into(),
            proposed: config.clone(),
            config: config.clone(),
            ..PlanRequest::default()
        };
        let planned = client.plan(&request).await.unwrap();
        assert_eq!(planned.private, (0..=255).collect::<Vec<u8>>());
        let broken = contract::check_plan(
            (&schema.block, &schema.block.implied_type()),
            &Data::Null,
            &config,
            &planned.planned,
        );
        assert_eq!(broken, []);
        let request = ApplyRequest {
            type_name: KIND.into(),
            planned: planned.planned.clone(),
            config,
            private: planned.private,
            identity: Some(Identity {
                version: 1,
                data: Data::Map([("id".into(), 3.into())].into()),
            }),
            ..ApplyRequest::default()
        };
        let applied = client.apply(&request).await.unwrap();
        let seen = applied.state.get("seen").and_then(Data::as_str).unwrap();
        let expected = "nulls=[true, false, false] private=256 identity=3 \
                        secret=String(\"token\")";
        assert_eq!(seen, expected);
        let checked = contract::check_applied(
            (&schema.block, &schema.block.implied_type()),
            &planned.planned,
            &applied,
        );
        assert_eq!((checked.errors, checked.tolerated), (vec![], vec![]));
        let request = ReadRequest {
            type_name: KIND.into(),
            state: checked.state.clone(),
            private: applied.private,
            identity: applied.identity,
            meta: None,
        };
        let read = client.read(&request).await.unwrap();
        assert_eq!(read.private[0], 255);
        assert_eq!(read.state.get("seen"), Some(&Data::from("8")));
        assert_eq!(read.identity.unwrap().data.get("id"), Some(&7.into()));
        let request = ApplyRequest {
            type_name: KIND.into(),
            prior: checked.state,
            ..ApplyRequest::default()
        };
        let deleted = client.apply(&request).await.unwrap();
        assert!(deleted.state.is_null());
        assert_eq!(client.close().await.status, "exited with status 0");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn records_are_upgraded() {
    let client = start("", "5").await;
    let json = |text: &str| text.parse::<serde_json::Value>().unwrap();
    let same = json(r#"{"any":{"value":1.50,"type":"number"},"do":"x","seen":null,"more":1}"#);
    let upgraded = client.upgrade(KIND, 2, same.clone()).await.unwrap();
    assert_eq!(upgraded.state.get("do"), Some(&"x".into()));
    let any = upgraded.state.get("any").unwrap();
    assert!(matches!(any, Data::Dynamic(own, _) if **own == Type::Number));
    let old = json(r#"{"old":"x"}"#);
    assert_eq!(
        client
            .upgrade(KIND, 1, old.clone())
            .await
            .unwrap()
            .state
            .get("do"),
        Some(&"x".into())
    );
    let error = client.upgrade(KIND, 3, same.clone()).await.unwrap_err();
    assert!(
        matches!(
            error,
            CallError::Newer {
                recorded: 3,
                known: 2,
                ..
            }
        ),
        "{error}"
    );
    let error = client
        .upgrade("fake_other", 1, same.clone())
        .await
        .unwrap_err();
    assert!(matches!(error, CallError::NoType { .. }), "{error}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn identities_are_upgraded() {
    for protocol in ["5", "6"] {
        let client = start("", protocol).await;
        let mut request = ReadRequest {
            type_name: KIND.into(),
            state: config(&client, &[]).await,
            ..ReadRequest::default()
        };
        for (version, id, seen) in [(0, Data::from("5"), "5"), (1, Data::from(6), "6")] {
            let data = Data::Map([("id".into(), id)].into());
            request.identity = Some(Identity { version, data });
            let read = client.read(&request).await.unwrap();
            assert_eq!(read.state.get("seen"), Some(&seen.into()));
            assert_eq!(read.identity.unwrap().version, 1);
        }
        request.identity.as_mut().unwrap().version = 2;
        let error = client.read(&request).await.unwrap_err();
        let text = "the identity in the record of a fake_thing has schema version 2, but the \
                    plugin knows only 1; use a newer version of the provider ";
        assert!(error.to_string().starts_with(text), "{error}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_plugin_with_a_short_rsa_key_is_connected_to() {
    let client = start("short-rsa", "6").await;
    client.plan(&plan_request(&client, "").await).await.unwrap();
    assert_eq!(client.close().await.status, "exited with status 0");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn reads_find_what_is_gone_and_refuse_what_must_not_be() {
    let client = start("", "6").await;
    let request = |state| ReadRequest {
        type_name: KIND.into(),
        state,
        ..ReadRequest::default()
    };
    let gone = request(config(&client, &[("do", "gone".into())]).await);
    assert!(client.read(&gone).await.unwrap().state.is_null());
    for (action, problem) in [
        ("leak", "write-only attribute secret"),
        ("blank", "unknown values"),
    ] {
        let request = request(config(&client, &[("do", action.into())]).await);
        let error = client.read(&request).await.unwrap_err();
        assert!(matches!(error, CallError::Breach { .. }), "{error}");
        assert!(error.to_string().contains(problem), "{error}");
        assert!(!error.to_string().contains("token"), "{error}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn failures_have_kinds() {
    let client = start("", "5").await;
    let error = plan_error(&client, "refuse").await;
    let CallError::Refused { text, .. } = &error else {
        panic!("{error}");
    };
    assert_eq!(text.len(), 100_000);
    assert!(error.is_outcome_unknown());
    let error = plan_error(&client, "complain").await;
    assert!(
        matches!(&error, CallError::Diagnostics(all) if all[0].summary == "No"),
        "{error}"
    );
    assert!(!error.is_outcome_unknown());
    for (action, problem) in [
        ("defer", "something it needs"),
        ("garbage", "a plan that does not match"),
    ] {
        let error = plan_error(&client, action).await;
        assert!(matches!(error, CallError::Breach { .. }), "{error}");
        assert!(error.to_string().contains(problem), "{error}");
    }
    let unknown = client.renew("test_lookup", None).await.unwrap_err();
    assert!(matches!(unknown, CallError::Unknown { .. }), "{unknown}");
    let misfit = PlanRequest {
        type_name: KIND.into(),
        config: Data::Map([("do".to_owned(), true.into())].into()),
        ..PlanRequest::default()
    };
    let error = client.plan(&misfit).await.unwrap_err();
    let text = "the configuration does not match the schema: do: found a bool, expected a string";
    assert_eq!(error.to_string(), text);
    client.plan(&plan_request(&client, "").await).await.unwrap();
}

#[tokio::test]
#[cfg(target_os = "linux")]
async fn the_memory_of_a_plugin_is_that_of_its_own_process() {
    let (client, other) = (start("large", "6").await, start("", "6").await);
    schema(&client).await;
    assert!(client.memory().unwrap() > other.memory().unwrap() + (1 << 20));
    client.close().await;
    assert_eq!(client.memory(), None);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn chatter_and_large_answers_pass() {
    let client = start("large", "6").await;
    assert_eq!(
        schema(&client).await.block.attributes[0].description.len(),
        4 << 20
    );
    client
        .plan(&plan_request(&client, "chatter").await)
        .await
        .unwrap();
    let large: Data = "z".repeat(8 << 20).into();
    let config = config(&client, &[("any", large.clone())]).await;
    let request = PlanRequest {
        type_name: KIND.into(),
        proposed: config.clone(),
        config,
        ..PlanRequest::default()
    };
    let planned = client.plan(&request).await.unwrap().planned;
    let any = Data::Dynamic(Box::new(Type::String), Box::new(large));
    assert_eq!(planned.get("any"), Some(&any));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_crash_ends_all_calls_with_its_message() {
    let client = start("", "5").await;
    let sleeping = plan_request(&client, "sleep").await;
    let panicking = plan_request(&client, "panic").await;
    let (first, second, third) = tokio::join!(
        client.plan(&sleeping),
        client.plan(&panicking),
        client.plan(&sleeping)
    );
    for result in [first, second, third] {
        let error = result.unwrap_err();
        assert!(matches!(error, CallError::Lost { .. }), "{error}");
        assert!(
            error.to_string().contains("panic: the fake fell over"),
            "{error}"
        );
        assert!(error.is_outcome_unknown());
        let reported = error.diagnostics().remove(0);
        assert_eq!(
            reported.summary,
            "the plugin example.com/test/fake exited with status 2:"
        );
        assert!(
            reported.detail.contains("goroutine 1"),
            "{}",
            reported.detail
        );
    }
    assert_eq!(client.wait_end().await.status, "exited with status 2");
    let error = client.plan(&sleeping).await.unwrap_err();
    assert!(
        matches!(error, CallError::Lost { end: Some(_), .. }),
        "{error}"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_broken_connection_is_an_end() {
    let client = start("", "6").await;
    let error = plan_error(&client, "sever").await;
    assert!(matches!(error, CallError::Lost { .. }), "{error}");
    assert_eq!(client.wait_end().await.status, "was ended by signal 9");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_stop_lets_the_call_answer() {
    let client = start("", "5").await;
    let config = config(&client, &[("do", "wait".into())]).await;
    let request = ApplyRequest {
        type_name: KIND.into(),
        planned: config.clone(),
        config,
        ..ApplyRequest::default()
    };
    let stop = async {
        tokio::time::sleep(Duration::from_millis(200)).await;
        client.stop().await
    };
    let (applied, stopped) = tokio::join!(client.apply(&request), stop);
    assert_eq!(applied.unwrap().state.get("seen"), Some(&"stopped".into()));
    assert_eq!(stopped.unwrap().as_deref(), Some("not at once"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_dropped_call_runs_to_its_end() {
    let client = start("", "5").await;
    let config = config(&client, &[("do", "wait".into())]).await;
    let request = ApplyRequest {
        type_name: KIND.into(),
        planned: config.clone(),
        config,
        ..ApplyRequest::default()
    };
    let apply = tokio::time::timeout(Duration::from_millis(200), client.apply(&request));
    apply.await.unwrap_err();
    // The plugin still serves the call: it sees the stop.
    client.stop().await.unwrap();
    assert_eq!(client.ended(), None);
    client.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn errors_and_objects_come_together() {
    let client = start("", "5").await;
    let schema = schema(&client).await;
    let config = config(&client, &[("do", "half".into())]).await;
    let request = ApplyRequest {
        type_name: KIND.into(),
        planned: config.clone(),
        config: config.clone(),
        ..ApplyRequest::default()
    };
    let applied = client.apply(&request).await.unwrap();
    assert_eq!(applied.diagnostics[0].summary, "Half done");
    let checked = contract::check_applied(
        (&schema.block, &schema.block.implied_type()),
        &config,
        &applied,
    );
    assert_eq!(
        checked.errors[0].to_string(),
        "seen: is still unknown after the change"
    );
    assert_eq!(checked.state.get("seen"), Some(&Data::Null));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_a_plugin_that_ignores_the_shutdown_is_killed() {
    let client = start("", "5").await;
    assert_eq!(client.close().await.status, "exited with status 0");

    let client = start("stubborn", "5").await;
    assert_eq!(client.close().await.status, "was ended by signal 9");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_killed_plugin_is_gone() {
    let client = start("", "5").await;
    let waiting = client.clone();
    let end = tokio::spawn(async move { waiting.wait_end().await });
    client.kill();
    assert_eq!(end.await.unwrap().status, "was ended by signal 9");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_import_is_one_object() {
    let client = start("", "5").await;
    let found = client
        .import("test_thing", &pravo_provider::ImportKey::Id("a".into()))
        .await
        .unwrap();
    assert_eq!(found.state.get("name"), Some(&"a".into()));
    assert_eq!(found.private, b"imported");
    for (id, problem) in [
        ("two", "gave 2 objects for one import"),
        ("none", "gave no object for an import"),
    ] {
        let key = pravo_provider::ImportKey::Id(id.into());
        let error = client.import("test_thing", &key).await.unwrap_err();
        assert!(error.to_string().contains(problem), "{error}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn functions_take_what_they_say() {
    let client = start("", "6").await;
    let join = |arguments: Vec<Data>| {
        let client = client.clone();
        async move { client.call_function("join", &arguments).await }
    };
    let all = vec!["a".into(), Data::Null, "b".into()];
    assert_eq!(join(all).await.unwrap(), "a-b".into());
    let unknown = vec!["a".into(), Data::Unknown];
    assert_eq!(join(unknown).await.unwrap(), Data::Unknown);
    for (arguments, problem, location) in [
        (vec![], "join takes at least 1 arguments, not 0", None),
        (vec![Data::Null], "must not be null", Some(0)),
        (vec!["ba".into(), "d".into()], "No", Some(1)),
    ] {
        let error = join(arguments).await.unwrap_err();
        let CallError::Function { text, argument } = &error else {
            panic!("{error}");
        };
        assert!(text.contains(problem) && *argument == location, "{error:?}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_ephemeral_resource_is_closed_with_what_it_gave_last() {
    let directory = tempfile::tempdir().unwrap();
    let log = directory.path().join("log");
    let mut options = options("", "6");
    options.env.push(("TEST_LOG".into(), log.clone().into()));
    let client = Client::launch(&fake(), &options).await.unwrap();
    let config = |name: &str| {
        let entries = [
            ("name".to_owned(), name.into()),
            ("answer".to_owned(), Data::Null),
        ];
        Data::Map(entries.into())
    };
    let opened = client.open("test_lookup", &config("a")).await.unwrap();
    assert_eq!(opened.result.get("answer"), Some(&"open".into()));
    let renewed = client.renew("test_lookup", opened.private).await.unwrap();
    let close = client.close_ephemeral("test_lookup", renewed.private);
    assert_eq!(close.await.unwrap(), []);
    // One whose value is of no use is closed at once.
    let error = client.open("test_lookup", &config("blank")).await;
    assert!(error.unwrap_err().to_string().contains("no known value"));
    let log = std::fs::read_to_string(log).unwrap();
    let lines = log.lines().map(|line| serde_json::from_str(line).unwrap());
    let calls: Vec<String> = lines
        .map(|line: Value| format!("{} {}", line["call"], line["private"]))
        .filter(|line| !line.starts_with("\"schema"))
        .collect();
    let expected = [
        "\"open\" null",
        "\"renew\" [1]",
        "\"close\" [1,2]",
        "\"open\" null",
        "\"close\" [1]",
    ];
    assert_eq!(calls, expected);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_plugin_outlives_the_thread_that_started_it() {
    let runtime = tokio::runtime::Handle::current();
    let thread = std::thread::spawn(move || runtime.block_on(start("", "6")));
    let client = tokio::task::spawn_blocking(|| thread.join().unwrap());
    let client = client.await.unwrap();
    client.plan(&plan_request(&client, "").await).await.unwrap();
    assert_eq!(client.ended(), None);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn so_many_calls_are_in_flight_and_no_more() {
    let directory = tempfile::tempdir().unwrap();
    let log = directory.path().join("log");
    let mut options = options("", "6");
    options.env.push(("TEST_LOG".into(), log.clone().into()));
    let client = Client::launch(&fake(), &options).await.unwrap();
    let request = plan_request(&client, "hold").await;
    let begun = || {
        std::fs::read_to_string(&log)
            .unwrap()
            .matches("\"plan\"")
            .count()
    };
    let calls: Vec<_> = (0..100)
        .map(|_| {
            let (client, request) = (client.clone(), request.clone());
            tokio::spawn(async move { client.plan(&request).await.map(drop) })
        })
        .collect();
    while begun() < 64 {
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    tokio::time::sleep(Duration::from_millis(100)).await;
    assert_eq!(begun(), 64);
    // A stop ends those that wait; the others begin then.
    while !calls.iter().all(|call| call.is_finished()) {
        client.stop().await.unwrap();
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    for call in calls {
        call.await.unwrap().unwrap();
    }
    assert_eq!(begun(), 100);
}
