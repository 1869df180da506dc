import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compilePlan, type HostFacts, parseRecipe, sealedArtifact } from '@idunn/config';
import {
  binding,
  docsExample,
  factsFor,
  faultLines,
  fleetOf,
  hostFacts,
  recipe,
  refusalOf,
  valueOf,
} from '@idunn/config/testing';
import { digestBytes } from '@idunn/kernel';
import { provenanceStatement } from '../seal/provenance.ts';
import { sealRelease } from '../seal/seal.ts';

const PROGRAM = 'path = "up.js"\ninterpreter = "node"\n';
const PERMIT = 'transition = "migrate"\n';
const step = (from: number, to: number, rest = ''): string =>
  `\n[[migration]]\nfrom = ["ghostlight/${from}"]\nto = "ghostlight/${to}"\n${rest}`;

function compiled(migrations: string, state = '', host: Partial<HostFacts> = {}) {
  const asked = recipe(docsExample('recipe') + migrations);
  const granted = binding(docsExample('binding').replace('[state]\n', `[state]\n${state}`));
  const inputs = { machine: 'local', binding: granted, recipe: asked, facts: factsFor(asked) };
  return compilePlan({ ...inputs, fleet: fleetOf(granted), hostFacts: hostFacts(host) });
}

test('a plan tells no migration from one that is not permitted', () => {
  assert.equal('transition' in valueOf(compiled('')), false);
  assert.equal(valueOf(compiled(step(1, 2))).transition?.kind, 'none');
  const { transition } = valueOf(compiled(step(0, 1) + step(1, 2, PROGRAM), PERMIT));
  assert.deepEqual(
    [transition?.kind, transition?.everyRelease, transition?.migrations.map(({ run }) => run?.program.kind ?? null)],
    ['migrate', undefined, [null, 'interpreter']],
  );
});

test('backup_on_deploy is a migration for every release, unless the recipe has one', () => {
  const standing = { from: ['ghostlight/2'], to: 'ghostlight/2', run: null, reversible: true, timeoutMs: 600_000 };
  const alone = valueOf(compiled('', 'backup_on_deploy = true\n')).transition;
  assert.deepEqual(alone, {
    kind: 'none',
    migrations: [standing],
    everyRelease: 0,
    requiresUndo: true,
    permitsIrreversible: false,
  });
  const both = valueOf(compiled(`\n[[migration]]\n${PROGRAM}`, `${PERMIT}backup_on_deploy = true\n`)).transition;
  assert.deepEqual([both?.migrations.length, both?.everyRelease], [1, 0]);
});

test('I11: a migration gets nothing that the binding or the machine does not grant', () => {
  const faults = (...given: Parameters<typeof compiled>): string => faultLines(compiled(...given)).join();
  assert.match(faults('\n[[migration]]\n'), /needs transition = "migrate"/);
  assert.match(faults('\n[[migration]]\nreversible = false\n', PERMIT), /needs irreversible_cut = "permit"/);
  assert.match(faults(step(1, 2, PROGRAM.replace('node', 'perl')), PERMIT), /has no interpreter "perl"/);
  assert.match(faults(step(1, 2, PROGRAM), PERMIT, { endsProvable: false }), /\[\[migration\]\] needs control groups/);
  assert.match(faults(step(1, 2, PROGRAM), PERMIT, { uid: 0 }), /never runs as root/);
});

const COMMAND = `\n[release_command]\n${PROGRAM}`;

test('a release command is the migration for every release, and comes after those between schemas', () => {
  const { transition } = valueOf(compiled(COMMAND + step(1, 2), `${PERMIT}backup_on_deploy = true\n`));
  const older = valueOf(compiled(`${step(1, 2)}\n[[migration]]\n${PROGRAM}`, PERMIT)).transition;
  assert.deepEqual(transition, { ...older, releaseCommand: true });
  assert.equal(older?.everyRelease, 1);
});

test('a state needs no schema name', () => {
  const { state } = recipe(docsExample('recipe').replace(/^schema = "ghostlight\/2".*\n(?=accepts)/m, '')).recipe;
  assert.equal(state?.schema, 'ghostlight/1');
});

test('I11: a release command needs its grant, a user, control groups and a sandbox', () => {
  const faults = (...given: Parameters<typeof compiled>): string => faultLines(compiled(...given)).join();
  assert.match(faults(COMMAND), /\[release_command\] needs transition = "migrate"/);
  assert.match(faults(COMMAND.replace('node', 'perl'), PERMIT), /has no interpreter "perl"/);
  assert.match(faults(COMMAND, PERMIT, { uid: 0 }), /a release command never runs as root/);
  assert.match(faults(COMMAND, PERMIT, { endsProvable: false }), / \[release_command\] needs control groups/);
  const unconfined = { reason: 'Bubblewrap is not installed.', remedy: 'Install it.' };
  assert.match(faults(COMMAND, PERMIT, { unconfined }), /only in a sandbox without a network.*Install it/);
});

test('a release command that could not reach its data is refused by name, with the way out', () => {
  const faults = (text: string): string => faultLines(parseRecipe(text, 'recipe.toml')).join();
  const head = 'schema = "idunn.recipe/v1"\ntarget = "shop"\n[health]\nkind = "tcp"\n[service]\nprotocol = "tcp"\n';
  const packaged = `${head}artifact = "app"\n${PROGRAM}[[artifact]]\nid = "app"\npath = "."\nkind = "directory"\n`;
  const store = (kind: string): string => `[[state.store]]\nid = "db"\nkind = "${kind}"\npath = "db"\n`;
  const inServer = /\[release_command\] is rehearsed on a copy of the stores, and the recipe has none.*start script/;
  assert.match(faults(packaged + COMMAND), inServer);
  const image = `${head}image = "shop@sha256:${'0'.repeat(64)}"\n${store('files')}`;
  assert.match(faults(image + COMMAND), /release_command\.path: the service has an image, so write a command/);
  assert.match(faults(`${image}[release_command]\nargs = []\n`), /release_command\.args is missing/);
  assert.ok(parseRecipe(`${image}[release_command]\nargs = ["migrate"]\n`, 'recipe.toml').ok);
  assert.match(faults(`${packaged}${store('sqlite')}[release_command]\n`), /names no program/);
  assert.match(faults(`${packaged}${store('sqlite')}${COMMAND}[[migration]]\n`), /keep one of them/);
});

test('from every schema there is one way, and it ends at the schema of the build', () => {
  const faults = (text: string): string => faultLines(parseRecipe(docsExample('recipe') + text, 'recipe.toml')).join();
  assert.match(faults(step(1, 2) + step(1, 2)), /another migration starts from "ghostlight\/1"/);
  assert.match(faults(step(0, 1) + step(1, 0)), /a cycle/);
  assert.match(faults(step(0, 1)), /no migration leads on from "ghostlight\/1"/);
  assert.match(faults(step(2, 3)), /which this build writes/);
  assert.match(faults('\n[[migration]]\n[[migration]]\n'), /only one migration can run for every new release/);
  assert.match(faults(step(1, 2, `artifact = "other"\n${PROGRAM}`)), /no \[\[artifact\]\] has the id "other"/);
});

test('I2: a release without the migration’s file is not sealed', () => {
  const plan = valueOf(compiled(step(1, 2, PROGRAM), PERMIT));
  const { artifact, path } = plan.launch.program.kind === 'interpreter' ? plan.launch.program.entry : assert.fail();
  const files = [{ path, digest: digestBytes(path), bytes: 1, executable: false }];
  const sealed = sealRelease(plan, [sealedArtifact(artifact, 'directory', files)], '', 'key');
  assert.match(refusalOf(sealed).reason, /up\.js is not a regular file/);
});

test('I2: the provenance names an interpreter that only a migration uses', () => {
  const plan = valueOf(compiled(step(1, 2, PROGRAM), PERMIT));
  const other = JSON.stringify(plan.transition).replace('/usr/bin/node', '/usr/bin/perl');
  const transition = JSON.parse(other) as NonNullable<typeof plan.transition>;
  const named = (one: typeof plan) => JSON.stringify(provenanceStatement(one, [])).match(/"interpreter"/g)?.length;
  assert.deepEqual([named(plan), named({ ...plan, transition })], [1, 2]);
});

test('a deployment’s backup is in parts if each release gets one, unless the binding says otherwise', () => {
  const uploads = '\n[[state.store]]\nid = "more"\nkind = "files"\npath = "more"\n';
  const isInParts = (asked: string, state: string) => valueOf(compiled(uploads + asked, state)).state?.backupInParts;
  assert.equal(isInParts(step(1, 2), PERMIT), undefined);
  assert.equal(isInParts('', 'backup_on_deploy = true\n'), true);
  assert.equal(isInParts('', 'backup_on_deploy = true\nbackup_in_parts = false\n'), undefined);
  assert.equal(isInParts(COMMAND, PERMIT), true);
  assert.equal(isInParts(COMMAND, `${PERMIT}backup_in_parts = false\n`), undefined);
});
