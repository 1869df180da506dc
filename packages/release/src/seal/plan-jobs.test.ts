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
import { sealRelease } from '../seal/seal.ts';

const JOB = '\n[[job]]\nid = "sweep"\npath = "sweep.js"\ninterpreter = "node"\nschedule = "@daily"\n';

function compiled(job: string, host: Partial<HostFacts> = {}) {
  const [asked, granted] = [recipe(docsExample('recipe') + job), binding(docsExample('binding'))];
  const inputs = { machine: 'local', binding: granted, recipe: asked, facts: factsFor(asked) };
  return compilePlan({ ...inputs, fleet: fleetOf(granted), hostFacts: hostFacts(host) });
}

test('a job is planned with its defaults, and a plan without one has no trace of jobs', () => {
  const [job] = valueOf(compiled(JOB)).launch.jobs ?? [];
  assert.deepEqual(
    [job?.schedule, job?.overlap, job?.timeoutMs],
    [{ cron: '@daily', timeZone: 'UTC' }, 'skip', 3_600_000],
  );
  assert.equal('jobs' in valueOf(compiled('')).launch, false);
});

test('I1, I11: without control groups, or with an interpreter that is not admitted, a job is refused', () => {
  assert.match(refusalOf(compiled(JOB, { endsProvable: false })).reason, /\[\[job\]\] needs control groups/);
  assert.match(faultLines(compiled(JOB.replace('"node"', '"perl"'))).join(), /has no interpreter "perl"/);
});

test('every fault of a [[job]] is named', () => {
  const faults = (text: string): string => faultLines(parseRecipe(docsExample('recipe') + text, 'recipe.toml')).join();
  assert.match(faults(JOB + JOB), /id "sweep" is used twice/);
  assert.match(faults(`${JOB}[[process]]\nid = "sweep"\npath = "a"\n`), /id "sweep" is used twice/);
  assert.match(
    faults(`${JOB.replace('@daily', '1 2 3')}time_zone = "Oslo"`),
    /job\[0\]\.schedule.*job\[0\]\.time_zone/,
  );
});

test('I2: a release without the job’s file is not sealed', () => {
  const plan = valueOf(compiled(JOB));
  const { artifact, path } = plan.launch.program.kind === 'interpreter' ? plan.launch.program.entry : assert.fail();
  const files = [{ path, digest: digestBytes(path), bytes: 1, executable: false }];
  const sealed = sealRelease(plan, [sealedArtifact(artifact, 'directory', files)], '', 'key');
  assert.match(refusalOf(sealed).reason, /sweep\.js is not a regular file/);
});
