import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PastSilence } from '../../model/machine-evidence.ts';
import { evidence, INCUMBENT, NOW, TARGET } from '../../testing/samples.ts';
import { awaitClusterProxies } from './cluster-proxies.ts';

const NOW_MS = 1_000_000;

const outage = (lengthMs: number, agoMs = 0): PastSilence => ({
  fromMs: NOW_MS - agoMs - lengthMs,
  untilMs: NOW_MS - agoMs,
  isNew: true,
});

function keptMs(silences: readonly PastSilence[], kind: { isCluster?: true } = { isCluster: true }): number {
  const link = { name: 'east', standing: 'attached', sinceMs: 0, bootId: 'cluster', attachedAtMs: 0 } as const;
  const now = { ...NOW, monotonicMs: NOW_MS };
  const e = evidence({ machine: { ...link, ...kind, silences }, now, target: { ...TARGET, queue: [] } });
  const decision = awaitClusterProxies(e, INCUMBENT).next().value;
  return decision?.kind === 'wait' ? Number(decision.untilMs) - NOW_MS : 0;
}

test('old pods stay for six times the outage, counted from its end, and for at most two minutes', () => {
  assert.equal(keptMs([outage(5_000)]), 30_000);
  assert.equal(keptMs([outage(5_000, 20_000)]), 10_000);
  assert.equal(keptMs([outage(5_000, 30_000)]), 0);
  assert.equal(keptMs([outage(600_000)]), 120_000);
});

test('outages add up, unless the proxies have reset their back-off between them', () => {
  assert.equal(keptMs([outage(3_000, 60_000), outage(5_000)]), 48_000);
  assert.equal(keptMs([outage(3_000, 200_000), outage(5_000)]), 30_000);
});

test('nothing is kept after the daemon’s start, a slow answer or an agent’s outage', () => {
  assert.equal(keptMs([outage(NOW_MS)]), 0);
  assert.equal(keptMs([{ ...outage(5_000), isNew: false }]), 0);
  assert.equal(keptMs([outage(5_000)], {}), 0);
});
