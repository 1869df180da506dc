#!/bin/sh
# A checker for WIT directories: check-wit.sh WASM-TOOLS {both}. Exits 0 if the new world can stand in for the old one,
# 1 if it cannot, and 2 if wasm-tools could not tell.
set -u
tools=$1
cd "$2" || exit 2

# semver-check wants both versions of the package in one tree, under two version numbers.
mkdir -p deps && echo 'package idunn:check;' > check.wit || exit 2
world() {
  [ ! -d "$1/deps" ] || cp -R "$1/deps/." deps || exit 2
  mkdir "deps/$1" || exit 2
  for file in "$1"/*.wit; do sed "s/^package \([^@;]*\)[^;]*;/package \1@$2;/" "$file" > "deps/$file"; done
  echo "$(sed -n 's/^package \([^@]*\)@.*/\1/p' "deps/$1"/*.wit | head -n 1)/$(sed -n 's/^world \([^ {]*\).*/\1/p' "deps/$1"/*.wit)@$2"
}
old=$(world old 1.0.0) && new=$(world new 2.0.0) || exit 2

# The tool asks whether a component of --prev fits a host of --new. A service needs the reverse: the new component must
# fit where the old one stood.
said=$("$tools" component semver-check . --prev "$new" --new "$old" 2>&1) && exit 0
echo "$said" | sed '/new world is not semver-compatible/d; /^Caused by:/d'
case $said in *'not semver-compatible'*) exit 1 ;; *) exit 2 ;; esac
