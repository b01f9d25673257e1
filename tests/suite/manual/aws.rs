//! The examples for AWS with the released provider, against the mock at `PRAVO_TEST_AWS`.

use super::cloud::{Example, provided};
use crate::support::world::has;

const EDITED: &str = "-t log_days=30 -t team=platform";

const LOG_GROUPS: &str = "client('logs').describe_log_groups()['logGroups']";

const VPCS: &str =
    "client('ec2').describe_vpcs(Filters=[{'Name': 'tag:Name', 'Values': ['shop']}])['Vpcs']";

/// Returns the example with the mock as both endpoint and proxy, so that nothing else is reached.
/// The keys are made up and the metadata service is off, as in every test.
fn example(name: &str) -> Example {
    let mock = provided("PRAVO_TEST_AWS");
    assert!(mock.starts_with("http://127.0.0.1:"), "{mock} is not local");
    let names = ["AWS_ENDPOINT_URL", "HTTP_PROXY", "HTTPS_PROXY"];
    let mut variables = names.map(|name| (name, mock.clone())).to_vec();
    variables.push(("NO_PROXY", "127.0.0.1".to_owned()));
    variables.push(("AWS_MAX_ATTEMPTS", "2".to_owned()));
    variables.push(("AWS_REGION", "eu-west-1".to_owned()));
    Example::new(name, variables)
}

/// Returns the value of a Python expression, in which `client(SERVICE)` talks to the mock.
#[track_caller]
fn ask(example: &Example, expression: &str) -> String {
    let program = format!(
        "import boto3\n\
         def client(service, region='eu-west-1'): return boto3.client(service, region)\n\
         print({expression})"
    );
    let python = std::env::var("PRAVO_TEST_PYTHON").unwrap();
    example.run(0, &python, &["-c", &program]).trim().to_owned()
}

#[test]
#[ignore = "needs a mock of AWS; `.ci/clouds aws` runs it"]
fn the_example_is_created_edited_repaired_and_destroyed() {
    let example = example("aws");
    has(&example.pravo(0, "test"), "2 passed");
    create(&example);
    edit(&example);
    repair(&example);
    import(&example);
    example.pravo(0, &format!("destroy -auto-approve {EDITED}"));
    let roles = "client('iam').list_roles()['Roles']";
    let left = ask(&example, &format!("{VPCS} + {LOG_GROUPS} + {roles}"));
    assert_eq!(left, "[]");
}

/// Runs the trial with the programs in `bin` first on the path, and another workspace selected.
#[track_caller]
fn trial(example: &Example, code: i32, peer: &str) -> String {
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/docs/examples/trial/trial.sh");
    let line = format!(
        "mkdir -p tmp bin; chmod -R +x bin; echo yes | \
         PATH=$PWD/bin:$PATH TMPDIR=$PWD/tmp TF_WORKSPACE=prod bash '{script}' {peer}"
    );
    example.run(code, "sh", &["-c", &line])
}

/// Returns a script that runs a program, except for one of its commands.
fn stand_in(program: &str, command: &str, instead: &str) -> String {
    format!("#!/bin/sh\n[ $1 = {command} ] || exec '{program}' \"$@\"\n{instead}\n")
}

#[test]
#[ignore = "needs a mock of AWS; `.ci/clouds aws` runs it"]
fn the_trial_passes_only_if_nothing_is_left() {
    let example = example("trial");
    let named = "Filters=[{'Name': 'tag:Name', 'Values': ['pravo-trial-*']}]";
    let vpcs = format!("client('ec2').describe_vpcs({named})['Vpcs']");
    let left = format!("{vpcs} + client('s3').list_buckets()['Buckets']");

    let tofu = provided("PRAVO_TEST_TOFU");
    let printed = trial(&example, 0, &tofu);
    assert_eq!(printed.matches("changes agree").count(), 2, "{printed}");
    has(&printed, "1 added, 1 changed, 1 destroyed");
    has(&printed, "is safe to lock");
    assert_eq!(ask(&example, &left), "[]");

    let (_, report) = printed.split_once("=== The report").unwrap();
    assert_eq!(report.matches("passed: ").count(), 8, "{report}");
    has(report, "The trial has passed.");

    // This peer fails its first plan, with the number of the account. Its destroy only forgets.
    let forgetful = format!("'{tofu}' state rm -lock=false $('{tofu}' state list)");
    example
        .world
        .write("bin/forgetful", stand_in(&tofu, "destroy", &forgetful));
    let failing = "echo denied for arn:aws:sts::123456789012:user/ann in 123456789012 >&2; exit 1";
    example
        .world
        .write("bin/failing", stand_in("forgetful", "plan", failing));

    let printed = trial(&example, 1, "failing");
    let (_, report) = printed.split_once("=== The report").unwrap();
    has(report, "failed: 2.");
    has(report, "denied for YOUR-ARN in ACCOUNT");
    has(report, "AWS still has: vpc-");
}

fn create(example: &Example) {
    let plan = example.pravo(0, "plan -out first.plan");
    has(
        &plan,
        "# subnets.\"eu-west-1c\" (aws_subnet) will be created",
    );
    has(&plan, "Plan: 14 to add, 0 to change, 0 to destroy.");
    has(&example.pravo(0, "apply first.plan"), "14 added");
    let in_vpc = format!("[{{'Name': 'vpc-id', 'Values': [{VPCS}[0]['VpcId']]}}]");
    let subnets = format!("len(client('ec2').describe_subnets(Filters={in_vpc})['Subnets'])");
    assert_eq!(ask(example, &subnets), "3");
    let config = "client('ssm', 'us-east-2').get_parameter(Name='/shop/shop-america/config')";
    let config = ask(example, &format!("{config}['Parameter']['Value']"));
    has(&config, "service = shop-america\nrole = arn:aws:iam::");
    let policy = "client('iam').get_role_policy(RoleName='shop-europe', PolicyName='write-logs')";
    has(&ask(example, policy), "log-group:/shop/shop-europe:*");
    has(&example.pravo(0, "plan -detailed-exitcode"), "No changes.");
}

/// Changes an input of the module, and the `default_tags` of the providers.
fn edit(example: &Example) {
    let applied = example.pravo(0, &format!("apply -auto-approve {EDITED}"));
    has(&applied, "14 -> 30");
    has(&applied, "0 added");
    has(&applied, "0 destroyed");
    let found = ask(example, &format!("{LOG_GROUPS}, {VPCS}[0]['Tags']"));
    has(&found, "'retentionInDays': 30");
    has(&found, "{'Key': 'Team', 'Value': 'platform'}");
}

fn repair(example: &Example) {
    let group = "logGroupName='/shop/shop-europe'";
    let change = format!("client('logs').put_retention_policy({group}, retentionInDays=1)");
    ask(example, &change);
    let drift = example.pravo(2, &format!("drift {EDITED}"));
    has(&drift, "services.europe.logs");
    let applied = example.pravo(0, &format!("apply -auto-approve {EDITED}"));
    has(&applied, "0 added, 1 changed, 0 destroyed");
    has(&ask(example, LOG_GROUPS), "'retentionInDays': 30");
}

/// Generates the configuration of a subnet, whose zone has two attributes that conflict.
fn import(example: &Example) {
    let arguments = format!("VpcId={VPCS}[0]['VpcId'], CidrBlock='10.20.99.0/24'");
    let subnet = format!("client('ec2').create_subnet({arguments})['Subnet']['SubnetId']");
    let id = ask(example, &subnet);
    let declared = "package shop\n\nold: $europe.#Resource.aws_subnet\n";
    example.world.write("old.cue", declared);
    example.pravo(0, &format!("import old {id} -generate found.cue {EDITED}"));
    let found = example.world.read("found.cue");
    has(&found, "\"10.20.99.0/24\"");
    has(&found, "availability_zone:");
    assert!(!found.contains("availability_zone_id"), "{found}");
    example.pravo(0, &format!("apply -auto-approve {EDITED}"));
}
