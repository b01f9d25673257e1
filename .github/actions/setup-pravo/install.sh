#!/bin/sh
# Downloads a release of pravo, checks its checksum, and installs the binary. It needs curl and tar.
set -eu

usage="usage: install.sh -r REPOSITORY [-v VERSION] [-d DIRECTORY] [-l tofu|terraform]
  -r  OWNER/NAME on GitHub, or the URL of the repository on another server
  -v  a version such as 1.2.3; the default is the latest
  -d  the directory for the binary; the default is ~/.local/bin
  -l  also link the binary under this name"

fail() {
  printf 'Error: %s\n' "$1" >&2
  exit 1
}

repository='' version=latest directory=${HOME:-}/.local/bin link=''
while getopts r:v:d:l: flag; do
  case $flag in
    r) repository=${OPTARG%/} ;;
    v) version=${OPTARG#v} ;;
    d) directory=$OPTARG ;;
    l) link=$OPTARG ;;
    *) fail "$usage" ;;
  esac
done
[ "$OPTIND" -gt $# ] || fail "$usage"

case $link in
  '' | tofu | terraform) ;;
  *) fail "pravo can be linked as tofu or terraform, and not as $link" ;;
esac
if [ -n "$link" ] && [ -e "$directory/$link" ] && [ "$(readlink "$directory/$link")" != pravo ]; then
  fail "$directory/$link is another program; remove it, or choose another directory"
fi

case $repository in
  *://*) ;;
  */*) repository=https://github.com/$repository ;;
  *) fail "name the repository that has pravo's releases; $usage" ;;
esac
case $version in
  '' | latest) release=$repository/releases/latest/download ;;
  *) release=$repository/releases/download/v$version ;;
esac

machine="$(uname -s) $(uname -m)"
case $machine in
  'Linux x86_64') platform=x86_64-unknown-linux-musl ;;
  'Linux aarch64' | 'Linux arm64') platform=aarch64-unknown-linux-musl ;;
  'Darwin x86_64') platform=x86_64-apple-darwin ;;
  'Darwin arm64') platform=aarch64-apple-darwin ;;
  *) fail "pravo has no release for $machine; there are releases for Linux and macOS, on x86_64 and arm64" ;;
esac

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 1' INT TERM

download() {
  curl --fail --silent --show-error --location --retry 3 --output "$work/$1" "$release/$1" ||
    fail "could not download $1; check the repository and the version"
}

sha256() {
  if command -v sha256sum > /dev/null; then sha256sum; else shasum -a 256; fi | cut -d ' ' -f 1
}

# The list of checksums also tells which version the latest release has.
download SHA256SUMS
entry=$(grep -E "^[0-9a-f]{64} [ *]pravo-[^/ ]+-$platform\.tar\.gz$" "$work/SHA256SUMS") ||
  fail "the release has no archive for $platform"
archive=${entry##*[ *]}
expected=${entry%% *}

download "$archive"
found=$(sha256 < "$work/$archive")
[ "$found" = "$expected" ] ||
  fail "$archive has the checksum $found, and the release lists $expected; nothing was installed"

# The last step is a rename, so a pravo that is running or starting never sees half a file.
tar -xzf "$work/$archive" -C "$work"
mkdir -p "$directory"
cp "$work/${archive%.tar.gz}/pravo" "$directory/.pravo.$$"
mv -f "$directory/.pravo.$$" "$directory/pravo"

[ -z "$link" ] || ln -sf pravo "$directory/$link"
echo "Installed ${archive%.tar.gz} as $directory/pravo"
