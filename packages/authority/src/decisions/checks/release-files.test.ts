import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DEFAULT_CAPABILITIES } from '../../ports/capabilities.ts';
import { answered, evidence, INCUMBENT, laterBy, OLD } from '../../testing/samples.ts';
import { act } from '../steps/decision.ts';
import type { DeployEvidence } from '../steps/evidence.ts';
import { decideBy } from '../steps/steps.ts';
import { refusedWith } from '../testing/follow.ts';
import { checkFiles, RELEASE_CHECK_MS } from './release-files.ts';

const effect = { kind: 'check-release', release: INCUMBENT.release, added: 'move', round: 'first' } as const;
const capabilities = { ...DEFAULT_CAPABILITIES, checksReleases: true };
const check = (more: Partial<DeployEvidence>, round = 'first') =>
  decideBy(checkFiles(evidence({ capabilities, ...more }), INCUMBENT, OLD.plan, round));

test('I2: no start relies on the check of an earlier one, or on an old answer', () => {
  const answers = answered([effect, { setAside: null }]);
  assert.deepEqual(check({ answers }), { ok: true, value: {} });
  assert.deepEqual(check({ answers }, 'second'), act({ ...effect, round: 'second' }));
  assert.deepEqual(check({ answers, now: laterBy(RELEASE_CHECK_MS) }), act(effect));
});

test('I2, I9: only a difference that was seen keeps a release from starting', () => {
  assert.match(
    JSON.stringify(check({ answers: refusedWith(effect, 'release-altered') })),
    /"ok":false.*idunn down app/,
  );
  assert.match(JSON.stringify(check({ answers: refusedWith(effect, 'agent-too-old') })), /"ok":true.*not compared/);
});

test('added files stay while other replicas run from the release, and the warning says what to do', () => {
  const leaving = { ...effect, added: 'leave' } as const;
  const replicated = (more: Partial<DeployEvidence>) =>
    decideBy(checkFiles(evidence({ capabilities, ...more }), INCUMBENT, { ...OLD.plan, replicas: 2 }, 'first'));
  assert.deepEqual(replicated({}), act(leaving));
  const answers = answered([leaving, { setAside: null, left: 'upload was added' }]);
  assert.match(JSON.stringify(replicated({ answers })), /"ok":true.*upload was added.*idunn down app/);
});
