//! The `pravo` binary.

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> std::process::ExitCode {
    std::process::ExitCode::from(pravo_cli::main(option_env!("SOURCE_COMMIT")))
}
