//! Modules from a registry, from archives and from git, all on this machine.

use super::server::{Reply, Server};
use super::shop::{Root, archive};
use crate::Installer;
use crate::modules::{LOCK_FILE, ModuleRequest, Modules, VersionChoice};
use serde_json::json;
use std::fs;
use std::process::Command;
use std::sync::{Arc, Mutex};

const NET: &str = "modules.localhost/acme/net/aws";

impl Root {
    fn modules(&self) -> Modules {
        Modules::read(
            &Default::default(),
            &self.path("root"),
            ".terraform",
            VersionChoice::Locked,
        )
        .unwrap()
    }

    /// Installs a module as `init` would, and returns the text of its `main.tf`.
    fn get(&self, source: &str, version: Option<&str>) -> Result<String, String> {
        let installer = Installer::new(self.options.clone(), &|_| {}).unwrap();
        let directory = self.modules().install(&installer, call(source, version));
        let directory = directory.map_err(|error| error.to_string())?;
        Ok(fs::read_to_string(self.path(&format!("root/{directory}/main.tf"))).unwrap())
    }

    /// Leaves only what a new checkout has.
    fn remove_copies(&self) {
        fs::remove_dir_all(self.path("root/.terraform")).unwrap();
    }

    /// Runs a script in a repository, commits the result, and moves the tag `v1` there.
    fn commit(&self, script: &str) -> String {
        let directory = self.path("repository");
        fs::create_dir_all(&directory).unwrap();

        let commit = "git -c user.name=test -c user.email=test@example.com commit -m change";
        let output = Command::new("sh")
            .arg("-ec")
            .arg(format!(
                "git init; {script}; git add .; {commit}; git tag -f v1"
            ))
            .current_dir(&directory)
            .env_clear()
            .output()
            .unwrap();
        assert!(output.status.success(), "{output:?}");

        format!("git::file://{}", directory.display())
    }
}

fn call<'a>(source: &'a str, version: Option<&'a str>) -> ModuleRequest<'a> {
    ModuleRequest {
        key: "net",
        source,
        version,
    }
}

/// Starts a registry. Each module has its version and then `suffix` as its text.
fn registry(suffix: Arc<Mutex<&'static str>>) -> (Server, Root) {
    let server = Server::start(None, move |request| {
        match Vec::from_iter(request.path.split('/'))[1..] {
            ["m", "acme", "net", "aws", "versions"] => {
                let versions =
                    ["1.0.0", "1.1.0", "2.0.0", "3.0.0-rc1"].map(|it| json!({"version": it}));
                Reply::good(json!({"modules": [{"versions": versions}]}).to_string())
            }
            ["m", .., "2.0.0", "download"] => {
                Reply::good(json!({"location": "/2.0.0/a.zip//top"}).to_string())
            }
            ["m", .., version, "download"] => {
                Reply::status(204).with("x-terraform-get", format!("/{version}/a.zip//*"))
            }
            [version, "a.zip"] => {
                let text = format!("{version}{}", suffix.lock().unwrap());
                Reply::good(archive(&[
                    ("top/main.tf", &text),
                    ("top/part/main.tf", "part"),
                ]))
            }
            ["page?terraform-get=1"] => {
                Reply::good(r#"<meta content="./header" name="terraform-get" />"#)
            }
            ["header?terraform-get=1"] => {
                Reply::status(204).with("x-terraform-get", "/9/a.zip//t*")
            }
            ["loop?terraform-get=1"] => Reply::status(204).with("x-terraform-get", "/loop"),
            ["local?terraform-get=1"] => Reply::status(204).with("x-terraform-get", "file:///etc"),
            ["outside.zip"] => Reply::good(archive(&[("../main.tf", "")])),
            _ => Reply::status(404),
        }
    });

    let host =
        r#"host "modules.localhost" { services = { "modules.v1" = "http://127.0.0.1:PORT/m" } }"#;
    let root = Root::new(server.port, host);
    (server, root)
}

#[test]
fn a_locked_version_stays_until_an_upgrade_or_an_edit() {
    let (_, mut root) = registry(Arc::default());
    assert_eq!(root.get(NET, Some("1.0.0")).unwrap(), "1.0.0");

    root.remove_copies();
    assert_eq!(root.get(NET, Some("~> 1.0")).unwrap(), "1.0.0");

    root.options.upgrade = true;
    assert_eq!(root.get(NET, Some("~> 1.0")).unwrap(), "1.1.0");

    root.options.upgrade = false;
    assert!(
        root.modules()
            .find(call(NET, Some(">= 2")), &Default::default())
            .is_err()
    );
    assert_eq!(root.get(NET, Some(">= 2")).unwrap(), "2.0.0");
    assert_eq!(root.get(&format!("{NET}//part"), None).unwrap(), "part");
}

#[test]
fn an_installed_module_needs_no_network() {
    let (server, root) = registry(Arc::default());
    root.get(NET, None).unwrap();
    let requests = server.asked().len();

    root.get(NET, None).unwrap();
    assert_eq!(
        root.modules()
            .find(call(NET, None), &Default::default())
            .unwrap(),
        ".terraform/modules/net/top"
    );
    assert_eq!(server.asked().len(), requests);
}

#[test]
fn one_init_asks_the_registry_each_question_once() {
    let (server, root) = registry(Arc::default());
    let installer = Installer::new(root.options.clone(), &|_| {}).unwrap();
    let mut modules = root.modules();
    for key in ["one", "two", "three"] {
        let request = ModuleRequest {
            key,
            ..call(NET, None)
        };
        modules.install(&installer, request).unwrap();
    }

    let paths = Vec::from_iter(server.asked().into_iter().map(|it| it.path));
    assert_eq!(paths.len(), 3, "{paths:?}");
}

#[test]
fn a_release_whose_files_have_changed_is_refused() {
    let suffix = Arc::default();
    let (_, root) = registry(Arc::clone(&suffix));
    root.get(NET, None).unwrap();

    *suffix.lock().unwrap() = " changed";
    root.remove_copies();
    assert!(root.get(NET, None).unwrap_err().contains("files differ"));
    assert!(!root.path("root/.terraform/modules/net").exists());
}

#[test]
fn a_wrong_source_is_refused_with_its_cause() {
    let (server, root) = registry(Arc::default());
    for (source, version, cause) in [
        (NET, Some("> 5"), "no version that meets"),
        ("modules/net", None, "begins with ./"),
        ("SERVER/1/a.zip", Some("1"), "only a module from a registry"),
        ("SERVER/1/a.zip//../..", None, "leaves the package"),
        ("SERVER/1/a.zip//other", None, "no directory other"),
        ("SERVER/1/a.zip?checksum=sha256:00", None, "checksum"),
        ("SERVER/outside.zip", None, "../main.tf"),
        ("SERVER/loop", None, "more than 10 pages"),
        ("SERVER/local", None, "a file of this machine"),
        ("hg::SERVER/net", None, "can't download from hg"),
    ] {
        let source = source.replace("SERVER", &format!("http://127.0.0.1:{}", server.port));
        let error = root.get(&source, version).unwrap_err();
        assert!(error.contains(cause), "{source}: {error}");
    }
}

#[test]
fn pages_lead_to_a_package() {
    let (server, root) = registry(Arc::default());
    let source = format!("http://127.0.0.1:{}/page", server.port);
    assert_eq!(root.get(&source, None).unwrap(), "9");
    assert_eq!(root.get(&format!("{source}//part"), None).unwrap(), "part");
}

#[test]
fn each_login_goes_only_where_it_is_for() {
    let files = Server::start(None, |_| Reply::good(archive(&[("main.tf", "private")])));
    let location = format!("http://localhost:{}/a.zip", files.port);
    let service = Server::start(None, move |request| match request.path.rsplit('/').next() {
        Some("versions") => Reply::good(r#"{"modules": [{"versions": [{"version": "1.0.0"}]}]}"#),
        _ => Reply::status(204).with("x-terraform-get", &location),
    });

    let config = r#"
        host "modules.localhost" { services = { "modules.v1" = "http://127.0.0.1:PORT/m" } }
        credentials "modules.localhost" { token = "sesame" }
    "#;
    let mut root = Root::new(service.port, config);
    let netrc = "machine localhost login me password pw\ndefault login all password any";
    fs::write(root.path("netrc"), netrc).unwrap();
    let variable = ("NETRC".into(), root.path("netrc").into());
    root.options.environment.push(variable);
    assert_eq!(root.get(NET, None).unwrap(), "private");

    let logins = |server: &Server| {
        let asked = server.asked();
        Vec::from_iter(
            asked
                .iter()
                .map(|it| it.header("authorization").unwrap_or("").to_owned()),
        )
    };
    assert_eq!(logins(&service), ["Bearer sesame", "Bearer sesame"]);
    assert_eq!(logins(&files), ["Basic bWU6cHc="]);
}

#[test]
fn a_tar_archive_may_have_odd_entries() {
    let mut builder =
        tar::Builder::new(bzip2::write::BzEncoder::new(Vec::new(), Default::default()));
    for (name, kind, content) in [
        ("other.tf", tar::EntryType::Regular, "old"),
        ("other.tf", tar::EntryType::Regular, "text"),
        ("main.tf", tar::EntryType::Link, "other.tf"),
        ("local.tfvars", tar::EntryType::Symlink, "../ignored"),
        ("pipe", tar::EntryType::Fifo, ""),
    ] {
        let mut header = tar::Header::new_gnu();
        header.set_entry_type(kind);
        if kind.is_symlink() || kind.is_hard_link() {
            header.set_size(0);
            builder.append_link(&mut header, name, content).unwrap();
        } else {
            header.set_size(content.len() as u64);
            builder
                .append_data(&mut header, name, content.as_bytes())
                .unwrap();
        }
    }

    let root = Root::new(0, "");
    let packed = builder.into_inner().unwrap().finish().unwrap();
    fs::write(root.path("a.tar.bz2"), &packed).unwrap();
    let source = format!(
        "file://{}?checksum=md5:{}",
        root.path("a.tar.bz2").display(),
        pravo_model::hash::hex(&<md5::Md5 as md5::Digest>::digest(&packed))
    );
    assert_eq!(root.get(&source, None).unwrap(), "text");
}

#[test]
fn a_copy_of_terraform_is_found_under_its_normal_form() {
    for (written, recorded) in [
        (
            "git@host:a/net.git?ref=n/v1&depth=1",
            "git::ssh://git@host/a/net.git?depth=1&ref=n%2Fv1",
        ),
        (
            "b.s3-eu-west-1.amazonaws.com/net.zip",
            "s3::https://s3-eu-west-1.amazonaws.com/b/net.zip",
        ),
        (
            "www.googleapis.com/storage/v1/b/net.zip",
            "gcs::https://www.googleapis.com/storage/v1/b/net.zip",
        ),
        (
            "git::codecommit::eu-west-1://net",
            "git::codecommit::eu-west-1://net",
        ),
    ] {
        let root = Root::new(0, "");
        let copy = json!({"Key": "net", "Source": recorded, "Dir": ".terraform/modules"});
        fs::create_dir_all(root.path("root/.terraform/modules")).unwrap();
        let manifest = json!({"Modules": [copy]}).to_string();
        fs::write(root.path("root/.terraform/modules/modules.json"), manifest).unwrap();
        root.modules()
            .find(call(written, None), &Default::default())
            .expect(written);
    }
}

#[test]
fn credentials_in_a_source_are_not_written_down() {
    let (server, root) = registry(Arc::default());
    let source = format!("http://me:zq7731@127.0.0.1:{}/1/a.zip//top", server.port);
    root.get(&source, None).unwrap();

    for name in [LOCK_FILE, ".terraform/modules/modules.json"] {
        let text = fs::read_to_string(root.path("root").join(name)).unwrap();
        assert!(!text.contains("zq7731"), "{text}");
    }
}

#[test]
fn an_edit_to_a_masked_parameter_asks_for_another_download() {
    let server = Server::start(None, |request| {
        let (_, key) = request.path.split_once("key=").unwrap();
        Reply::good(archive(&[("main.tf", key)]))
    });
    let root = Root::new(server.port, "");
    let source = |key| {
        format!(
            "http://127.0.0.1:{}/a.zip?auth=zq7730&key={key}",
            server.port
        )
    };
    assert_eq!(root.get(&source("zq7731"), None).unwrap(), "zq7731");

    assert!(
        root.modules()
            .find(call(&source("zq7732"), None), &Default::default())
            .is_err()
    );
    assert_eq!(root.get(&source("zq7732"), None).unwrap(), "zq7732");

    let lock = fs::read_to_string(root.path("root").join(LOCK_FILE)).unwrap();
    assert!(!lock.contains("zq773"), "{lock}");
}

#[test]
#[ignore = "needs git"]
fn git_refuses_a_moved_tag() {
    let mut root = Root::new(0, "");
    let source = root.commit("printf one > main.tf") + "?ref=v1";
    assert_eq!(root.get(&source, None).unwrap(), "one");

    root.commit("printf two > main.tf");
    root.remove_copies();
    assert!(
        root.get(&source, None)
            .unwrap_err()
            .contains("the tag v1 has moved")
    );

    root.options.upgrade = true;
    assert_eq!(root.get(&source, None).unwrap(), "two");
}

#[test]
#[ignore = "needs git"]
fn git_keeps_a_branch_at_its_locked_commit() {
    let root = Root::new(0, "");
    let source = root.commit("mkdir net; printf one > net/main.tf") + "//net";
    root.get(&source, None).unwrap();

    root.commit("printf two > net/main.tf");
    root.remove_copies();
    assert_eq!(root.get(&source, None).unwrap(), "one");
}

#[test]
#[ignore = "needs git"]
fn git_cuts_a_link_that_leaves_the_package() {
    let root = Root::new(0, "");
    let outside = root.path("rc");
    let source = root.commit(&format!(
        "printf one > main.tf; ln -s {} more.tf",
        outside.display()
    ));
    assert_eq!(root.get(&source, None).unwrap(), "one");

    let link = root.path("root/.terraform/modules/net/more.tf");
    assert!(outside.exists() && link.is_symlink() && !link.exists());
}

#[test]
#[ignore = "needs git"]
fn git_finds_a_locked_commit_beyond_its_depth() {
    let root = Root::new(0, "");
    let source = root.commit("printf one > main.tf") + "?depth=1&ref=";
    assert_eq!(root.get(&source, None).unwrap(), "one");

    root.commit("printf two > main.tf");
    root.remove_copies();
    assert_eq!(root.get(&source, None).unwrap(), "one");
}
