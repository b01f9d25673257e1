# The tests use a mock of a registry. This job meets the real ones, so it is no part of CI, and can't block a release.
name: Registries

on:
  schedule:
    - cron: "47 4 * * 1"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  init:
    strategy:
      fail-fast: false
      matrix:
        dialect: [opentofu, terraform]
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - run: rustup toolchain install stable --profile minimal
      - uses: Swatinem/rust-cache@v2
      - run: cargo build --locked
      - name: Install a provider and a module, and validate with them
        env:
          DIALECT: ${{ matrix.dialect }}
        run: |
          mkdir "$RUNNER_TEMP/root"
          echo "dialect = \"$DIALECT\"" > "$RUNNER_TEMP/root/pravo.hcl"
          cat > "$RUNNER_TEMP/root/main.tf" << END
          module "vpc" {
            source  = "terraform-aws-modules/vpc/aws"
            version = "~> 6.0"
          }
          END
          target/debug/pravo -C "$RUNNER_TEMP/root" init
          target/debug/pravo -C "$RUNNER_TEMP/root" validate
          grep "registry.$DIALECT" "$RUNNER_TEMP/root/.terraform.lock.hcl"
