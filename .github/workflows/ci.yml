name: CI

on:
  pull_request:
  push:
    branches: [main]
  schedule:
    # New advisories and lints appear without a commit.
    - cron: "23 4 * * 1"
  workflow_call:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

# Pushes and releases use a fixed version of Rust, so that a new lint can't fail them. The weekly run tries the newest.
jobs:
  linux:
    name: ${{ matrix.part }}
    strategy:
      fail-fast: false
      matrix:
        part: [lints, tests, stores, clients]
    runs-on: ubuntu-latest
    timeout-minutes: 75
    env:
      RUSTUP_TOOLCHAIN: ${{ github.event_name == 'schedule' && 'stable' || '1.100.1' }}
    steps:
      - uses: actions/checkout@v7
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --component clippy,rustfmt
      - uses: Swatinem/rust-cache@v2
        with:
          key: ${{ matrix.part }}
      - uses: mamba-org/setup-micromamba@v2
      - uses: actions/setup-python@v6
        with:
          python-version: "3.15"
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: .ci/run ${{ matrix.part }}

  stories:
    if: github.event_name == 'schedule'
    runs-on: ubuntu-latest
    timeout-minutes: 75
    env:
      RUSTUP_TOOLCHAIN: stable
      CARGO_PROFILE_DEV_OPT_LEVEL: 1
    steps:
      - uses: actions/checkout@v7
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
      - uses: Swatinem/rust-cache@v2
      - name: Play random stories with new seeds
        run: |
          cargo build --workspace --locked --example test-provider
          export PRAVO_SEEDS="${GITHUB_RUN_NUMBER}0000-${GITHUB_RUN_NUMBER}1999"
          cargo test --workspace --locked --test suite -- --ignored --nocapture stories::random

  rust-version:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - name: Select the oldest supported compiler
        run: rustup default "$(awk -F '"' '/^rust-version =/ { print $2 }' Cargo.toml)"
      - uses: Swatinem/rust-cache@v2
      - run: cargo check --workspace --locked

  doc:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    env:
      RUSTUP_TOOLCHAIN: ${{ github.event_name == 'schedule' && 'stable' || '1.100.1' }}
    steps:
      - uses: actions/checkout@v7
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
      - uses: Swatinem/rust-cache@v2
      - run: cargo doc --workspace --lib --no-deps --locked
        env:
          RUSTDOCFLAGS: -D warnings

  macos:
    # A release needs only the smoke test of its archive on macOS.
    if: github.ref_type != 'tag'
    runs-on: macos-latest
    timeout-minutes: 90
    env:
      RUSTUP_TOOLCHAIN: ${{ github.event_name == 'schedule' && 'stable' || '1.100.1' }}
    steps:
      - uses: actions/checkout@v7
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
      - uses: Swatinem/rust-cache@v2
      - run: cargo test --workspace --locked --no-fail-fast

  advisories:
    runs-on: ubuntu-latest
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v7
      - uses: EmbarkStudios/cargo-deny-action@v2
        with:
          command: check advisories
