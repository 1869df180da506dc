import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseRecipe } from '../recipe/parse.ts';
import {
  binding,
  change,
  docsExample,
  faultLine,
  faultLines,
  fleetOf,
  hostFacts,
  recipe,
} from '../testing/documents.ts';
import { hostQuestions } from './host-facts.ts';
import { checkWritableHere, compileWritable } from './writable.ts';

const RECIPE = `schema = "idunn.recipe/v1"
target = "ghostlight"
artifact = [{ id = "app", path = ".", kind = "directory" }]
[service]
artifact = "app"
path = "bin/server"
protocol = "http"
scratch = ["tmp", ".next/cache"]
[health]
kind = "tcp"
[state]
schema = "notes/1"
store = [{ id = "db", kind = "sqlite", path = "data/notes.db", mount = "db.sqlite3" }]
`;

test('relative paths are planned, and a recipe without any plans none', () => {
  assert.deepEqual(compileWritable(recipe(RECIPE).recipe), {
    writable: { artifact: 'app', scratch: ['tmp', '.next/cache'], mounts: [{ path: 'db.sqlite3', store: 'db' }] },
  });
  assert.deepEqual(compileWritable(recipe().recipe), {});
});

test('a path that cannot be made writable is named', () => {
  const faults = (from: string, to: string): string =>
    faultLines(parseRecipe(change(RECIPE, from, to), 'recipe.toml')).join('\n');
  assert.match(faults('"tmp"', '"/tmp"'), /scratch\[0\]: only a service with an image has absolute paths/);
  assert.match(faults('"tmp"', '"../tmp"'), /a path without "\.\."/);
  assert.match(faults('"tmp"', '"bin"'), /"bin" holds "bin\/server", which must stay as it was built/);
  assert.match(faults('"db.sqlite3"', '"tmp/db"'), /mount: "tmp\/db" overlaps "tmp" of service\.scratch\[0\]/);
  assert.match(faults('"directory"', '"file"'), /the artifact "app" is one file/);
  const image = `image = "notes@sha256:${'0'.repeat(64)}"`;
  assert.match(faults('artifact = "app"\npath = "bin/server"', image), /absolute, such as "\/app\/tmp"/);
});

test('planning refuses them where no mount namespace can be made', () => {
  const unconfined = { reason: 'Bubblewrap is not installed.', remedy: 'Install it.' };
  const faults = (bound = binding(), host = hostFacts()): string =>
    checkWritableHere(recipe(RECIPE), bound, host).map(faultLine).join('\n');
  assert.equal(faults(), '');
  assert.match(faults(binding(), hostFacts({ unconfined })), /writable-paths-unavailable.*not installed\. Install it/);
  const managed = docsExample('binding').replace(/^\[workload\]\n(?:[^[\n].*\n)*/m, '');
  const under = (driver: string) => binding(`${managed}\n[workload]\ndriver = "${driver}"\n`);
  assert.equal(faults(under('systemd'), hostFacts({ unconfined })), '');
  assert.equal(faults(under('nomad')), '');
  assert.match(faults(under('nomad'), hostFacts({ unconfined })), /needs bubblewrap/);
});

test('planning asks for bubblewrap also where the target keeps no state', () => {
  const bound = binding(docsExample('binding').replace(/^\[state\]\n(?:[^[\n].*\n)*/m, ''));
  assert.deepEqual([bound.binding.state, hostQuestions(fleetOf(bound), bound).sandbox], [undefined, true]);
});
