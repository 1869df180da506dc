#!/bin/sh
# A checker for WIT directories: check-wit.sh WASM-TOOLS {both}. Exits 0 if the new world can stand in for the old one,
# 1 if it cannot, and 2 if wasm-tools could not tell.
set -u
tools=$1
cd "$2" || exit 2
no_verdict() { echo "$1" >&2; exit 2; }

# semver-check wants both versions of the package in one tree, under two version numbers.
mkdir -p deps && echo 'package idunn:check;' > check.wit || exit 2
world() {
  # As the tool prints it, a document has one file for each package, and neither comments nor a layout of its own.
  "$tools" component wit "$1" --no-docs --out-dir "printed-$1" > /dev/null || exit 2
  for file in "printed-$1"/deps/*.wit; do
    [ -e "$file" ] || continue
    name=$(sed -n 's/^package \(.*\);/\1/p' "$file")
    [ ! -e "deps/$name.wit" ] || cmp -s "$file" "deps/$name.wit" || no_verdict "$name differs under the same version"
    cp "$file" "deps/$name.wit" || exit 2
  done
  sed "s/^package \([^@;]*\).*/package \1@$2;/" "printed-$1"/*.wit > "deps/$1.wit" || exit 2
  [ "$(grep -c '^world ' "deps/$1.wit")" = 1 ] || no_verdict "the $1 package must have exactly one world"
  echo "$(sed -n 's/^package \([^@]*\)@.*/\1/p' "deps/$1.wit")/$(sed -n 's/^world \([^ {]*\).*/\1/p' "deps/$1.wit")@$2"
}
old=$(world old 1.0.0) && new=$(world new 2.0.0) || exit 2

# The tool asks whether a component of --prev fits a host of --new. A service needs the reverse: the new component must
# fit where the old one stood.
said=$("$tools" component semver-check . --prev "$new" --new "$old" 2>&1) && exit 0
echo "$said" | sed '/new world is not semver-compatible/d; /^Caused by:/d'
case $said in *'not semver-compatible'*) exit 1 ;; *) exit 2 ;; esac
