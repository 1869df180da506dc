import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compilePlan, type HostFacts, parseRecipe } from '@idunn/config';
import {
  binding,
  docsExample,
  factsFor,
  faultLines,
  fleetOf,
  hostFacts,
  recipe,
  stillGrantsManager,
  valueOf,
} from '@idunn/config/testing';
import { absent, seen } from '@idunn/kernel';
import { provenanceStatement } from '../seal/provenance.ts';
import { sealRelease } from '../seal/seal.ts';

const HEX = '9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08';
const RECIPE = `schema = "idunn.recipe/v1"
target = "ghostlight"
[service]
image = "example.org:5000/notes:2@sha256:${HEX}"
protocol = "http"
routed = true
[health]
kind = "http"
path = "/"
[state]
schema = "notes/1"
[[state.store]]
id = "data"
kind = "files"
path = "data"
mount = "/data"
`;

const bound = (lines = '') =>
  binding(
    docsExample('binding')
      .replace(/^\[workload\]\n(?:[^[\n].*\n)*/m, '')
      .concat(`\n[workload]\n${lines}\n`),
  );
const CONTAINER = 'driver = "container"\n';

const HOST: Partial<HostFacts> = {
  devices: { '/dev/fuse': seen('character-device'), '/dev/sda': seen('other') },
  mounts: {
    '/srv/a': seen(['/srv/a', '/']),
    '/srv/ghostlight/data': seen(['data', '/srv/ghostlight', '/']),
    '/': seen(['/']),
    '/missing': absent,
  },
};

function compiled(text: string, lines: string, host: Partial<HostFacts> = {}) {
  const [asked, granted] = [recipe(text), bound(lines)];
  const inputs = { machine: 'local', binding: granted, recipe: asked, facts: factsFor(asked) };
  return compilePlan({ ...inputs, fleet: fleetOf(granted), hostFacts: hostFacts({ ...HOST, ...host }) });
}

test('I2: an image by digest is what is sealed, without any artifact', () => {
  const plan = valueOf(compiled(RECIPE, CONTAINER));
  assert.equal(valueOf(sealRelease(plan, [], '', 'key')).executableDigest, `sha256:${HEX}`);
  assert.deepEqual(provenanceStatement(plan, []).subject, [
    { name: 'example.org:5000/notes:2', digest: { sha256: HEX } },
  ]);
});

test('an image and the container driver need each other, and a port needs the host network', () => {
  assert.match(faultLines(compiled(RECIPE, '')).join(), /an image needs driver = "container"/);
  assert.match(faultLines(compiled(docsExample('recipe'), CONTAINER)).join(), /service\.image is missing/);
  assert.match(faultLines(compiled(RECIPE, `${CONTAINER}network = "none"`)).join(), /a port needs "host"/);
});

test('I11: an image never runs as root', () => {
  assert.match(faultLines(compiled(RECIPE, CONTAINER, { uid: 0 })).join(), /workload\.user is missing/);
  const accounts = { notes: seen({ uid: 901, gid: 901 }) };
  assert.ok(compiled(RECIPE, `${CONTAINER}user = "notes"`, { uid: 0, accounts }).ok);
});

test('I1: a mount must exist and cannot write a state past its lease; a device is no disk', () => {
  const mounted = (source: string, writable: boolean) =>
    compiled(RECIPE, `${CONTAINER}mount = [{ source = "${source}", destination = "/a", writable = ${writable} }]`);
  assert.match(faultLines(mounted('/missing', false)).join(), /\/missing does not exist/);
  assert.match(faultLines(mounted('/srv/ghostlight/data', true)).join(), /is inside the data directory/);
  assert.match(faultLines(mounted('/', true)).join(), /holds the data directory/);
  assert.ok(mounted('/srv/ghostlight/data', false).ok);
  assert.match(faultLines(compiled(RECIPE, `${CONTAINER}devices = ["/dev/sda"]`)).join(), /not a character device/);
});

test('I8: a writable mount cannot cover the directory of a steward', () => {
  const directories = { ...hostFacts().directories, '/srv/a/steward': seen(['steward', '/srv/a', '/']) };
  const mounted = (writable: boolean) =>
    compiled(
      RECIPE,
      `${CONTAINER}mount = [{ source = "/srv/a", destination = "/a", writable = ${writable} }]
[steward]\nuser = "steward"\nstore = "/srv/a/steward/freeze.json"`,
      { directories, users: { steward: seen(1_234) } },
    );
  assert.ok(mounted(false).ok);
  assert.match(faultLines(mounted(true)).join(), /\/srv\/a holds the steward’s directory/);
});

test('I11: an earlier plan keeps no device or mount that the binding has lost', () => {
  const mount = '[[workload.mount]]\nsource = "/srv/a"\ndestination = "/a"\n';
  const all = `${CONTAINER}devices = ["/dev/fuse"]\n${mount}writable = true`;
  const { manager } = valueOf(compiled(RECIPE, all)).launch;
  const others = [all, all.replace('writable = true', ''), all.replace('"/dev/fuse"', '')];
  assert.deepEqual(
    others.map((lines) => stillGrantsManager(manager, bound(lines).binding)),
    [true, false, false],
  );
});

test('a tag, and a field that an image cannot have, are named', () => {
  const faults = (from: string | RegExp, to: string): string =>
    faultLines(parseRecipe(RECIPE.replace(from, to), 'recipe.toml')).join('\n');
  assert.match(faults(`@sha256:${HEX}`, ''), /service\.image: an image by digest/);
  assert.match(faults(/image = .*/, 'image = { artifact = "app" }'), /no \[\[artifact\]\] of kind "file"/);
  assert.match(faults(/image = .*/, ''), /service\.artifact is missing[^]*mount: only a service with an image/);
  assert.match(faults('routed', 'interpreter = "node"\nrouted'), /service\.interpreter: an image brings its own/);
  assert.match(faults('path = "data"', 'path = "a/data"'), /mount: only a store of kind "files" without a slash/);
});
