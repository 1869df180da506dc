import assert from 'node:assert/strict';
import { test } from 'node:test';
import { digestBytes } from '@idunn/kernel';
import { parseRecipe } from '../recipe/parse.ts';
import { sealedArtifact } from '../seal/artifact.ts';
import { provenanceStatement } from '../seal/provenance.ts';
import { sealRelease } from '../seal/seal.ts';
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
} from '../testing/documents.ts';
import { compilePlan } from './compile.ts';
import type { HostFacts } from './host-facts.ts';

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
  assert.deepEqual(alone, { kind: 'none', migrations: [standing], everyRelease: 0, permitsIrreversible: false });
  const both = valueOf(compiled(`\n[[migration]]\n${PROGRAM}`, `${PERMIT}backup_on_deploy = true\n`)).transition;
  assert.deepEqual([both?.migrations.length, both?.everyRelease], [1, 0]);
});

test('I11: a migration gets nothing that the binding or the machine does not grant', () => {
  const faults = (...given: Parameters<typeof compiled>): string => faultLines(compiled(...given)).join();
  assert.match(faults('\n[[migration]]\n'), /needs transition = "migrate"/);
  assert.match(faults('\n[[migration]]\nreversible = false\n', PERMIT), /needs irreversible_cut = "permit"/);
  assert.match(faults(step(1, 2, PROGRAM.replace('node', 'perl')), PERMIT), /admits no interpreter "perl"/);
  assert.match(faults(step(1, 2, PROGRAM), PERMIT, { endsProvable: false }), /\[\[migration\]\] needs control groups/);
  assert.match(faults(step(1, 2, PROGRAM), PERMIT, { uid: 0 }), /never runs as root/);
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
