#!/bin/sh
# Installs the command idunn from an archive. It needs no Node, npm or Git, and installs no system packages.
# A fleet runs from its own copy of Idunn, so it notices nothing until you run idunn upgrade.
set -eu
umask 022
unset CDPATH TAR_OPTIONS GZIP

USAGE='Usage: sh install.sh [--prefix DIRECTORY] [ARCHIVE]
       sh install.sh [--prefix DIRECTORY] --uninstall

Installs DIRECTORY/bin/idunn (default: /usr/local), or replaces it. ARCHIVE.sha256 must lie beside ARCHIVE.
Without ARCHIVE, it takes the one for this machine that lies beside install.sh.'

say() { printf '%s\n' "$@"; }
fail() { say "install.sh: $1" "$2" >&2 && exit 1; }
misused() { say "install.sh: $1" "$USAGE" >&2 && exit 2; }

read_arguments() {
  prefix=/usr/local archive='' action=install_archive
  while [ $# -gt 0 ]; do
    case $1 in
      --prefix) prefix=${2-} && { [ $# = 1 ] || shift; } ;;
      --prefix=*) prefix=${1#*=} ;;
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

check_archive() {
  if [ -z "$archive" ]; then
    set -- "$(dirname -- "$0")"/idunn-*-linux-"$architecture".tar.gz
    [ $# = 1 ] || fail "several archives for $architecture lie beside install.sh." 'Name one: sh install.sh ARCHIVE'
    archive=$1
  fi
  [ -f "$archive" ] || fail "there is no file $archive." "Name the archive for linux-$architecture. npm run archive makes it, in a clone of Idunn."
  [ -f "$archive.sha256" ] || fail "there is no file $archive.sha256." 'Copy it here together with the archive.'
  [ "$(sha256sum <"$archive" | cut -c1-64)" = "$(cut -c1-64 <"$archive.sha256")" ] ||
    fail "$archive does not match its checksum." 'Copy both files again.'
}

# Makes sure that this user may change the installation, and that no other installer does.
enter_prefix() {
  { mkdir -p "$prefix/bin" "$modules" && [ -w "$prefix/bin" ] && [ -w "$modules" ]; } 2>/dev/null ||
    fail "you may not write to $prefix." 'Run this with sudo, or add: --prefix ~/.local'
  [ -L "$link" ] || [ ! -e "$link" ] || fail "$link is a file that no installer of Idunn made." 'Move it away, or choose another --prefix.'
  exec 9<"$modules"
  ! command -v flock >/dev/null || flock 9
}

unpack() {
  needed=$(($(wc -c <"$archive") * 4 / 1048576 + 1)) free=$(df -Pm "$modules" | sed -n '2s/.* \([0-9][0-9]*\)  *[0-9-]*%* \/.*/\1/p')
  [ "${free:-$needed}" -ge "$needed" ] || fail "$modules has $free MB free, and Idunn needs $needed MB." 'Make room, or choose another --prefix.'
  work=$(mktemp -d "$modules/.idunn-install.XXXXXX") && new=$work/package
  trap 'rm -rf "$work"' EXIT
  trap 'exit 1' HUP INT TERM
  tar -xz --no-same-owner --no-same-permissions -C "$work" <"$archive" || fail "$archive could not be unpacked." 'Check the free space, or make the archive again.'
  { [ -f "$new/bin/idunn" ] && [ -f "$new/dist/idunn.js" ]; } || fail "$archive is no archive of Idunn." 'npm run archive makes one, in a clone of Idunn.'
  node=$new/dist/node_modules/node-linux-$architecture/bin/node
  [ -f "$node" ] || fail "$archive is for another kind of machine." "Take the archive for linux-$architecture."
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
  check_archive
  enter_prefix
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
