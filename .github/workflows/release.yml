name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

# Raise the version of Rust together with that of ci.yml.
jobs:
  ci:
    uses: ./.github/workflows/ci.yml
  archive:
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm, macos-15-intel, macos-15]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 90
    env:
      RUSTUP_TOOLCHAIN: 1.100.1
    steps:
      - uses: actions/checkout@v7
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
      - if: runner.os == 'Linux'
        run: sudo apt-get update -q && sudo apt-get install -qy musl-tools
      - run: .ci/release
      - name: Check that the tag is the version
        run: set -- target/*/dist/pravo && test "v$("$1" version | cut -d ' ' -f 2)" = "$GITHUB_REF_NAME"
      - name: Install the archive, and apply a folder with it
        run: |
          release=$RUNNER_TEMP/releases/latest/download
          mkdir -p "$release"
          cp target/pravo-*.tar.gz "$release"
          cat target/pravo-*.sha256 > "$release/SHA256SUMS"
          sh .github/actions/setup-pravo/install.sh -r "file://$RUNNER_TEMP" -d "$RUNNER_TEMP/smoke"
          cd "$RUNNER_TEMP/smoke"
          echo 'resource "random_pet" "a" {}' > main.tf
          ./pravo init
          ./pravo apply -auto-approve
      - name: Apply a folder in an empty root directory
        if: runner.os == 'Linux'
        run: sudo .ci/alone target/*/dist/pravo
      - uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.runner }}
          path: target/pravo-*.tar.gz*
          if-no-files-found: error

  publish:
    needs: [ci, archive]
    runs-on: ubuntu-latest
    timeout-minutes: 30
    permissions:
      contents: write
      packages: write
    steps:
      - uses: actions/checkout@v7
      - uses: actions/download-artifact@v8
        with:
          path: archives
          merge-multiple: true
      - name: Check the archives, and unpack those for the image
        working-directory: archives
        run: |
          cat ./*.sha256 > SHA256SUMS
          sha256sum --check SHA256SUMS
          mkdir -p ../image/amd64 ../image/arm64
          tar -xzf pravo-*-x86_64-unknown-linux-musl.tar.gz -C ../image/amd64 --strip-components 1
          tar -xzf pravo-*-aarch64-unknown-linux-musl.tar.gz -C ../image/arm64 --strip-components 1
      - uses: docker/setup-qemu-action@v4
      - uses: docker/setup-buildx-action@v4
      - uses: docker/login-action@v4
        with:
          registry: ghcr.io
          username: ${{ github.actor }}
          password: ${{ github.token }}
      - id: names
        uses: docker/metadata-action@v6
        with:
          images: ghcr.io/${{ github.repository }}
          tags: type=semver,pattern={{version}}
      - uses: docker/build-push-action@v7
        with:
          context: image
          file: .ci/Dockerfile
          platforms: linux/amd64,linux/arm64
          push: true
          tags: ${{ steps.names.outputs.tags }}
          labels: ${{ steps.names.outputs.labels }}
      - run: gh release create "$GITHUB_REF_NAME" --verify-tag --generate-notes archives/*.tar.gz archives/SHA256SUMS
        env:
          GH_TOKEN: ${{ github.token }}
