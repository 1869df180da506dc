import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SAMPLE_BUILD } from '@idunn/authority/testing';
import { untriedSecretsWarning } from './untried-secrets.ts';

const DEPLOYED = { admittedAt: { wallMs: 1_000 } };
const DOWN = { admitted: null, stranded: null, admissions: [DEPLOYED] };

/** The warning for a service that gets `KEY` and `TOKEN`. `changes` says when each stored secret changed. */
function warningFor(record: object, changes: Readonly<Record<string, number>>): Promise<string | null> {
  const secrets = ['KEY', 'TOKEN'].map((name) => ({ name, storedFor: 'shop' }));
  const plan = { ...SAMPLE_BUILD.plan, target: 'shop', launch: { ...SAMPLE_BUILD.plan.launch, secrets } };
  const list = async () => Object.entries(changes).map(([name, changedAtMs]) => ({ name, changedAtMs }));
  const context = { store: { get: async () => ({ value: record }) }, secrets: { list } };
  return untriedSecretsWarning(context as unknown as Parameters<typeof untriedSecretsWarning>[0], plan);
}

test('a service that is down is told which of its secrets changed after its last deployment', async () => {
  const warning = await warningFor(DOWN, { KEY: 2_000, TOKEN: 500, UNUSED: 2_000 });
  assert.match(warning ?? '', /^the value of KEY has changed .* idunn secret set shop KEY, and then idunn up shop\.$/);
});

test('no secret is blamed if none changed, the service runs, or it never ran', async () => {
  const warnings = await Promise.all([
    warningFor(DOWN, { KEY: 500 }),
    warningFor({ ...DOWN, admitted: DEPLOYED }, { KEY: 2_000 }),
    warningFor({ ...DOWN, admissions: [] }, { KEY: 2_000 }),
  ]);
  assert.deepEqual(warnings, [null, null, null]);
});
