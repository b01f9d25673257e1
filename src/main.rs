//! The `pravo` binary.

mod allocator;

fn main() -> std::process::ExitCode {
    std::process::ExitCode::from(pravo_cli::main())
}
