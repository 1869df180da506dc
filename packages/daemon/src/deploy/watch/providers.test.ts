import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ContainerStatus } from '@idunn/client';
import { otherCause } from './obstacles.ts';
import { outageOf } from './providers.ts';

const WATCH = { sinceMs: 100_000, nowMs: 300_000 };
const at = (ms: number): string => new Date(ms).toISOString();

function outageWith(container: Partial<ContainerStatus>, times = WATCH): string | null {
  const db = { name: 'db', state: 'running', trouble: null, isOneOff: false, since: at(0), ...container };
  return outageOf({ target: 'store', project: { containers: [db as ContainerStatus], unprotected: [] } }, times);
}

test('a provider’s container that is down, in trouble or just back explains the errors', () => {
  for (const container of [{ state: 'exited' }, { trouble: 'keeps crashing' }, { since: at(290_000) }] as const) {
    const providerOutage = outageWith(container) ?? undefined;
    const cause = otherCause({ incidents: [], storeDown: null, providerOutage });
    assert.equal(cause, 'db of store, which it needs, had an outage');
  }
});

test('a steady provider, an old restart and a finished one-off excuse nothing', () => {
  for (const container of [{}, { since: at(200_000) }, { state: 'exited', isOneOff: true }] as const)
    assert.equal(outageWith(container), null);
  assert.equal(outageWith({ since: at(99_000) }, { ...WATCH, nowMs: 110_000 }), null, 'it started before the watch');
});
