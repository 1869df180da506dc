import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compilePlan, type HostFacts, parseRecipe, sealedArtifact, wayToState } from '@idunn/config';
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
import { sealRelease } from '../seal/seal.ts';

const WORKER = '\n[[process]]\nid = "worker"\npath = "worker.js"\ninterpreter = "node"\n';

function compiled(process: string, bound = '', host: Partial<HostFacts> = {}) {
  const [asked, granted] = [recipe(docsExample('recipe') + process), binding(docsExample('binding') + bound)];
  const inputs = { machine: 'local', binding: granted, recipe: asked, facts: factsFor(asked) };
  return compilePlan({ ...inputs, fleet: fleetOf(granted), hostFacts: hostFacts(host) });
}

test('I1: a companion compares no row, so the end of every process becomes the fence', () => {
  const [alone, plan] = [valueOf(compiled('')), valueOf(compiled(WORKER))];
  assert.deepEqual([alone.state?.fence, plan.state?.fence], ['epoch-raised', 'tree-empty']);
  assert.equal('companions' in alone.launch, false);
  assert.deepEqual(
    plan.launch.companions?.map(({ name, onExit }) => [name, onExit]),
    [['worker', 'restart-process']],
  );
});

test('the binding says what an end restarts, and the plan shows a name that no process has', () => {
  const bound = '\n[process.worker]\non_exit = "restart-target"\n[process.wroker]\non_exit = "restart-target"\n';
  const plan = valueOf(compiled(WORKER, bound));
  assert.deepEqual([plan.launch.companions?.[0]?.onExit, plan.unasked], ['restart-target', ['process.wroker']]);
});

test('I1, I11: without control groups, or with an interpreter that is not admitted, planning refuses', () => {
  assert.equal(refusalOf(compiled(WORKER, '', { endsProvable: false })).code, 'join-needs-control-group');
  assert.match(faultLines(compiled(WORKER.replace('"node"', '"perl"'))).join(), /has no interpreter "perl"/);
});

test('every fault of a [[process]] is named', () => {
  const faults = (text: string): string =>
    faultLines(parseRecipe(docsExample('recipe') + text, 'recipe.toml')).join('\n');
  assert.match(faults(WORKER + WORKER), /id "worker" is used twice/);
  assert.match(faults(WORKER.replace('"worker"', '"main"')), /"main" is the name of the process of \[service\]/);
  assert.match(
    faults('\n[[process]]\nid = "w"\nargs = ["{state-path:no}"]'),
    /process\[0\]\.path is missing[^]*state-path:no/,
  );
});

test('I2: a release without the companion’s file is not sealed', () => {
  const plan = valueOf(compiled(WORKER));
  const { artifact, path } = plan.launch.program.kind === 'interpreter' ? plan.launch.program.entry : assert.fail();
  const sealed = (...paths: string[]) => {
    const files = paths.map((one) => ({ path: one, digest: digestBytes(one), bytes: 1, executable: false }));
    return sealRelease(plan, [sealedArtifact(artifact, 'directory', files)], '', 'key');
  };
  assert.match(refusalOf(sealed(path)).reason, /worker\.js is not a regular file/);
  assert.ok(sealed(path, 'worker.js').ok);
});

test('I7: without a sandbox, a companion too must be told of the copy', () => {
  const { launch, state } = valueOf(compiled(WORKER));
  const told = { ...launch, environment: {}, args: [{ slot: 'state-root' }] };
  assert.match(wayToState(told, state ?? assert.fail()) ?? '', /^for its process worker, no slot tells it/);
});
