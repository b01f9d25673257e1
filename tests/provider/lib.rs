//! A provider plugin for tests, in a process of its own: it behaves well, or badly as it is told.
//!
//! - `TEST_START` says how it starts and behaves beside its calls.
//! - `TEST_PROTOCOL` says which version it speaks: 5, or 6.
//! - `TEST_CURVE=P-521` gives its certificate the curve that plugins in Go use. The default is
//!   P-256, which is much faster in a development build.
//! - `TEST_RULES` says what its calls do (`Rule`).
//! - `TEST_LOG` names a file where each request is noted.
//! - `TEST_JOURNAL` names a file where each change of an object is noted (`journal.rs`).
//! - `TEST_CLOUD` names a directory that keeps its objects (`cloud.rs`).
//!
//! The example `test-provider` of `pravo-provider` is the program.

#![allow(
    clippy::disallowed_methods,
    clippy::expect_used,
    clippy::print_stdout,
    clippy::print_stderr,
    clippy::unwrap_used,
    reason = "a program of the tests, with an environment and outputs of its own"
)]

mod beside;
mod cloud;
mod journal;
mod kinds;
mod log;
mod rsa;
mod script;
mod service;
mod sets;
mod tls;
mod v5;

use base64::Engine;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use pravo_proto::plugin::grpc_controller_server::GrpcControllerServer;
use pravo_proto::plugin::grpc_stdio_server::GrpcStdioServer;
use pravo_proto::{tfplugin5, tfplugin6};
use std::fs::File;
use std::io::{BufRead, BufReader, Write};
use std::path::PathBuf;
use std::time::Duration;

/// Is the plugin until its host ends it.
pub fn main() {
    let start = std::env::var("TEST_START").unwrap_or_default();
    // An allocator may give back what a large answer has needed, so this stays.
    let _held = std::hint::black_box(vec![1_u8; if start == "large" { 16 << 20 } else { 0 }]);
    if std::env::var("TF_PLUGIN_MAGIC_COOKIE").is_err() {
        eprintln!("this is a plugin; it is started by its host");
        std::process::exit(1);
    }
    match start.as_str() {
        "exit" => {
            eprintln!("no licence found");
            std::process::exit(3);
        }
        "exit-0" => {
            eprintln!(r#"{{"@level":"error","@message":"plugin init error","error":"no room"}}"#);
            std::process::exit(0);
        }
        "slow" => std::thread::sleep(Duration::from_secs(600)),
        "asks" => ask(),
        "stray" => println!("welcome to the plugin"),
        "endless" => loop {
            print!("no line ends here, ");
        },
        "old" => {
            println!("1|4|unix|/nowhere|grpc");
            std::thread::sleep(Duration::from_secs(600));
        }
        "plain" => {
            println!("1|6|unix|/nowhere|grpc|");
            std::thread::sleep(Duration::from_secs(600));
        }
        "nowhere" => {
            let certificate = STANDARD_NO_PAD.encode(tls::identity().certificate);
            println!("1|6|unix|/nowhere|grpc|{certificate}");
            std::thread::sleep(Duration::from_secs(600));
        }
        _ => {}
    }
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(2)
        .enable_all()
        .build();
    runtime.unwrap().block_on(serve(&start));
}

/// Asks for a code on the terminal.
fn ask() {
    let terminal = File::options().read(true).write(true).open("/dev/tty");
    let Ok(mut terminal) = terminal else {
        eprintln!("there is no terminal to ask on");
        std::process::exit(3);
    };
    terminal.write_all(b"code? ").unwrap();
    let mut answer = String::new();
    BufReader::new(terminal).read_line(&mut answer).unwrap();
    assert_eq!(answer, "1234\n");
}

/// Serves until the host asks for the end.
async fn serve(start: &str) {
    let directory = PathBuf::from(std::env::var_os("PLUGIN_UNIX_SOCKET_DIR").unwrap());
    let socket = directory.join(format!("test{}", std::process::id()));
    let listener = tokio::net::UnixListener::bind(&socket).unwrap();
    let identity = tls::identity();
    let announced = match start {
        "wrong-certificate" => tls::identity().certificate,
        "short-rsa" => rsa::certificate(),
        _ => identity.certificate.clone(),
    };
    let config = match start {
        "short-rsa" => rsa::config(),
        _ => tls::config(&identity),
    };
    let incoming = tls::accept(listener, config);
    let newer = std::env::var("TEST_PROTOCOL").is_ok_and(|version| version == "6");
    let version = if newer { 6 } else { 5 };
    let line = format!(
        "1|{version}|unix|{}|grpc|{}\n",
        socket.display(),
        STANDARD_NO_PAD.encode(&announced)
    );
    for piece in line.as_bytes().chunks(line.len() / 3 + 1) {
        std::io::stdout().write_all(piece).unwrap();
        std::io::stdout().flush().unwrap();
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
    let server = tonic::transport::Server::builder()
        .add_service(GrpcStdioServer::new(beside::Prints::default()))
        .add_service(GrpcControllerServer::new(beside::Controller {
            stubborn: start == "stubborn",
        }));
    let service = service::Service::new(newer);
    let served = if newer {
        let provider = tfplugin6::provider_server::ProviderServer::new(service)
            .max_decoding_message_size(usize::MAX);
        server
            .add_service(provider)
            .serve_with_incoming(incoming)
            .await
    } else {
        let provider = tfplugin5::provider_server::ProviderServer::new(v5::Older(service))
            .max_decoding_message_size(usize::MAX);
        server
            .add_service(provider)
            .serve_with_incoming(incoming)
            .await
    };
    served.unwrap();
}
