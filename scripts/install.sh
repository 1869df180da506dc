#!/bin/sh
# Installs the command idunn from an archive, which it can download. It needs no Node, npm or Git, and installs no system packages.
# A fleet runs from its own copy of Idunn, so it notices nothing until you run idunn upgrade.
set -eu
umask 022
unset CDPATH TAR_OPTIONS GZIP

# The release workflow writes SERVER/OWNER/REPOSITORY/releases/download/vVERSION into the copy that it publishes.
RELEASE=''

USAGE='Usage: sh install.sh [--prefix DIRECTORY] [--no-provenance] [ARCHIVE]
       sh install.sh [--prefix DIRECTORY] --uninstall

Installs DIRECTORY/bin/idunn (default: /usr/local), or replaces it.
ARCHIVE is a file or an https:// address, and ARCHIVE.sha256 must lie beside it.
Without ARCHIVE, it takes the one for this machine that lies beside install.sh.

The install.sh of a published release downloads the archive of that release, unless it lies beside install.sh.
If gh is installed, it also verifies the signed provenance of that download. --no-provenance skips this.'

say() { printf '%s\n' "$@"; }
fail() { say "install.sh: $1" "$2" >&2 && exit 1; }
misused() { say "install.sh: $1" "$USAGE" >&2 && exit 2; }

read_arguments() {
  prefix=/usr/local archive='' action=install_archive provenance=verify
  while [ $# -gt 0 ]; do
    case $1 in
      --prefix) prefix=${2-} && { [ $# = 1 ] || shift; } ;;
      --prefix=*) prefix=${1#*=} ;;
      --no-provenance) provenance=skip ;;
      --uninstall) action=uninstall ;;
      -h | --help) say "$USAGE" && exit ;;
      -*) misused "there is no option $1." ;;
      *) [ -z "$archive" ] || misused 'name only one archive.'; archive=$1 ;;
    esac
    shift
  done
  case $prefix in '' | -*) misused '--prefix needs a directory.' ;; esac
  [ "$action" = install_archive ] || [ -z "$archive" ] || misused '--uninstall takes no archive.'
  case $prefix in /*) ;; *) prefix=$PWD/$prefix ;; esac
  # These are the places of npm install --global, so that either way of installing replaces the other.
  prefix=${prefix%/} && link=$prefix/bin/idunn modules=$prefix/lib/node_modules
}

check_machine() {
  case $(uname -sm) in
    'Linux x86_64') architecture=x64 ;;
    'Linux aarch64' | 'Linux arm64') architecture=arm64 ;;
    *) fail "this machine is $(uname -sm)." 'The archives are for Linux on x64 or arm64. On macOS, install Idunn with npm.' ;;
  esac
  libc=$(getconf GNU_LIBC_VERSION 2>/dev/null) || libc='another C library'
  case $libc in
    'glibc 2.'? | 'glibc 2.1'? | 'glibc 2.2'[0-7] | another*)
      fail "Idunn needs glibc 2.28 or newer, and this machine has $libc." 'Use a current Debian or Ubuntu.' ;;
  esac
  for program in tar gzip sha256sum; do
    command -v "$program" >/dev/null || fail "this machine lacks $program." 'Install it, and run this again.'
  done
}

# Sets archive to a file or an address.
choose_archive() {
  if [ -z "$archive" ] && [ -n "$RELEASE" ]; then
    name=idunn-${RELEASE##*/v}-linux-$architecture.tar.gz && archive=$(dirname -- "$0")/$name
    # A script that comes from a pipe has no directory, and the working directory may be one that others can write to.
    { [ "${0##*/}" = install.sh ] && [ -f "$archive" ]; } || archive=$RELEASE/$name
  elif [ -z "$archive" ]; then
    set -- "$(dirname -- "$0")"/idunn-*-linux-"$architecture".tar.gz
    [ $# = 1 ] || fail "several archives for $architecture lie beside install.sh." 'Name one: sh install.sh ARCHIVE'
    archive=$1
  fi
  case $archive in
    https://* | http://127.0.0.1[:/]* | http://localhost[:/]*) address=$archive && return ;;
    *://*) fail "$archive is no https:// address, so anyone on the way could replace the archive." 'Use https://, or download both files yourself.' ;;
  esac
  address=''
  [ -f "$archive" ] || fail "there is no file $archive." "Name the archive for linux-$architecture. npm run archive makes it, in a clone of Idunn."
  [ -f "$archive.sha256" ] || fail "there is no file $archive.sha256." 'Copy it here together with the archive.'
}

# Makes sure that this user may change the installation, and that no other installer does.
enter_prefix() {
  { mkdir -p "$prefix/bin" "$modules" && [ -w "$prefix/bin" ] && [ -w "$modules" ]; } 2>/dev/null ||
    fail "you may not write to $prefix." 'Run this with sudo, or add: --prefix ~/.local'
  [ -L "$link" ] || [ ! -e "$link" ] || fail "$link is a file that no installer of Idunn made." 'Move it away, or choose another --prefix.'
  exec 9<"$modules"
  ! command -v flock >/dev/null || flock 9
}

# The work directory lies in the prefix, so that its files reach their place by a rename.
begin_work() {
  work=$(mktemp -d "$modules/.idunn-install.XXXXXX") && new=$work/package
  trap 'rm -rf "$work"' EXIT
  trap 'exit 1' HUP INT TERM
}

# download ADDRESS FILE
download() {
  if command -v curl >/dev/null; then
    curl --fail --silent --show-error --location --proto-redir "=https,${1%%:*}" --connect-timeout 60 --speed-time 60 --output "$2" "$1"
  elif command -v wget >/dev/null; then
    output=$(wget --no-verbose --tries=1 --timeout=60 --output-document="$2" "$1" 2>&1) || { say "$output" >&2 && false; }
  else
    fail 'this machine has neither curl nor wget.' 'Install one of them, or copy the archive and its .sha256 file here.'
  fi || fail "$1 could not be downloaded." 'Check the address, the network and the free space, and run this again.'
}

download_archive() {
  say "Downloading $address"
  archive=$work/idunn.tar.gz
  download "$address.sha256" "$archive.sha256"
  download "$address" "$archive"
}

verify_checksum() {
  [ "$(sha256sum <"$archive" | cut -c1-64)" = "$(cut -c1-64 <"$archive.sha256")" ] ||
    fail "${address:-$archive} does not match its checksum." 'Fetch both files again.'
}

# The checksum comes from the same place as the archive, so it detects only damage. The provenance shows that the
# release workflow built the archive at this tag. With --bundle, gh needs no login.
verify_provenance() {
  if [ -z "$RELEASE" ] || [ "${address%/*}" != "$RELEASE" ] || [ "$provenance" = skip ]; then
    say 'The checksum is right. The provenance was not verified.' && return
  fi
  if ! gh attestation verify --help >/dev/null 2>&1; then
    say 'The checksum is right. The provenance was not verified, because that needs a current gh.' && return
  fi
  download "$RELEASE/provenance.sigstore.json" "$work/provenance.json"
  repository=${RELEASE%/releases/download/*}
  signer=$repository/.github/workflows/release.yml@refs/tags/${RELEASE##*/}
  # Some versions of gh exit with 0 if the bundle holds no provenance, but they print a result only after a success.
  result=$(gh attestation verify "$archive" --bundle "$work/provenance.json" --repo "${repository#*://*/}" \
    --cert-identity "$signer" --format json </dev/null) || result=''
  [ -n "$result" ] || fail "gh could not verify that $signer built this archive." \
    'If gh is old or cannot reach Sigstore, mend that, or add --no-provenance. Otherwise do not trust this download.'
  say "The checksum is right, and the archive was built by $signer."
}

unpack() {
  needed=$(($(wc -c <"$archive") * 4 / 1048576 + 1)) free=$(df -Pm "$modules" | sed -n '2s/.* \([0-9][0-9]*\)  *[0-9-]*%* \/.*/\1/p')
  [ "${free:-$needed}" -ge "$needed" ] || fail "$modules has $free MB free, and Idunn needs $needed MB." 'Make room, or choose another --prefix.'
  origin=${address:-$archive}
  tar -xz --no-same-owner --no-same-permissions -C "$work" <"$archive" || fail "$origin could not be unpacked." 'Check the free space, or make the archive again.'
  { [ -f "$new/bin/idunn" ] && [ -f "$new/dist/idunn.js" ]; } || fail "$origin is no archive of Idunn." 'npm run archive makes one, in a clone of Idunn.'
  node=$new/dist/node_modules/node-linux-$architecture/bin/node
  [ -f "$node" ] || fail "$origin is for another kind of machine." "Take the archive for linux-$architecture."
  chmod -R u+w,a+rX,go-w "$work" && chmod 755 "$new/bin/idunn" "$node"
  output=$("$new/bin/idunn" --version 2>&1) || case $output in
    *libatomic*) say "$output" >&2 ;;
    *) fail "the new command does not run here: $output" 'The earlier installation, if any, is unchanged.' ;;
  esac
  find "$new" -exec sync {} +
}

point() { ln -sfn "../lib/node_modules/$1/bin/idunn" "$link.new" && mv -fT "$link.new" "$link"; }

# Two directories cannot change places in one step. Meanwhile the link leads to a twin of the new one, so the command
# is whole at every moment, even if this script is killed.
switch() {
  cp -al "$new" "$work/twin" 2>/dev/null || { rm -rf "$work/twin" && cp -a "$new" "$work/twin"; }
  trap '' HUP INT TERM
  trap - EXIT
  point "${work##*/}/twin"
  if [ -e "$modules/idunn" ] || [ -L "$modules/idunn" ]; then mv "$modules/idunn" "$work/old"; fi
  mv "$new" "$modules/idunn"
  point idunn
  sync "$modules" "$prefix/bin"
  rm -rf "$modules"/.idunn-install.*
}

install_archive() {
  check_machine
  choose_archive
  enter_prefix
  begin_work
  [ -z "$address" ] || download_archive
  verify_checksum
  [ -z "$address" ] || verify_provenance
  unpack
  switch
  say "Installed Idunn $(sed 's/.*"version":"\([^"]*\)".*/\1/' "$modules/idunn/dist/version.json") as $link."
  found=$(command -v idunn) || { say "Add $prefix/bin to your PATH." && return; }
  [ "$(readlink -f "$found")" = "$(readlink -f "$link")" ] || say "Your PATH leads to another idunn: $found."
}

uninstall() {
  [ -e "$modules/idunn" ] || [ -L "$link" ] || { say "Idunn is not installed in $prefix." && return; }
  enter_prefix
  case $(readlink "$link") in *lib/node_modules/idunn/* | *lib/node_modules/.idunn-install.*) rm "$link" ;; esac
  rm -rf "$modules/idunn" "$modules"/.idunn-install.*
  say "Removed Idunn from $prefix. Fleets and their data stay, and running services go on."
}

read_arguments "$@"
"$action"
