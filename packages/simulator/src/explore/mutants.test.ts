import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Checked } from '../checkers/types.ts';
import { MUTANTS } from '../mutants/all.ts';
import { explore } from './graph.ts';
import { deployment, restart, type Small } from './kinds.ts';

/** Broken variants of runs that a small world shows too; what never ends there shows as one that cannot settle here. */
const SHOWN: readonly { readonly mutant: string; readonly of?: Checked; readonly small: Small }[] = [
  { mutant: 'overlooks a freeze', small: deployment('stateful, routed', { freeze: 1 }) },
  { mutant: 'grants an epoch twice', small: deployment('stateful, routed', {}) },
  { mutant: 'takes the route for granted', small: deployment('stateful, routed', {}) },
  { mutant: 'makes up Ready', small: deployment('stateful, routed', {}) },
  { mutant: 'fences without an echo', small: deployment('stateful, routed', {}, { incumbent: 'own-database' }) },
  { mutant: 'believes any executable', small: deployment('stateful, routed', {}, { candidate: 'other-binary' }) },
  { mutant: 'never brings back', of: 'ends', small: restart('stateful, routed', { death: 1 }) },
  { mutant: 'reuses a dead lease', small: restart('stateful, routed', { death: 1 }) },
  { mutant: 'runs it beside its predecessor', small: deployment('behind a gate', {}) },
  { mutant: 'starts it beside what it excludes', small: deployment('stop-then-start', {}) },
];

for (const { mutant: name, of, small } of SHOWN) {
  const mutant = MUTANTS.find((one) => one.name === name);
  assert.ok(mutant !== undefined, name);
  const breaks = of ?? mutant.breaks;
  test(`${mutant.breaks}: a variant that ${name} is caught in the graph, and whole decisions pass`, async () => {
    const { decide, decideContinuity } = mutant;
    const { findings } = await explore({ ...small, decide, decideContinuity });
    assert.ok(
      findings.some((finding) => finding.of === breaks),
      `found instead: ${JSON.stringify(findings.map((finding) => [finding.of, finding.detail]))}`,
    );
    const whole = await explore(small);
    assert.deepEqual(whole.findings, []);
    assert.ok(whole.whole);
  });
}
