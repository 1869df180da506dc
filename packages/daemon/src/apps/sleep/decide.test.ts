import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decideSleep, type ServiceAtLook, type SleepEvidence, type SleepRelations } from './decide.ts';

const GIB = 1_024 ** 3;
const LIMIT_MS = 900_000;
const AWAKE = { phase: null, idleMs: 0, isInUse: false, isHeld: true, isStopped: false, isStalled: false } as const;
const ASLEEP = { phase: 'asleep', isStopped: true } as const;

function decide(fleet: Record<string, Partial<ServiceAtLook & SleepRelations>>, more: Partial<SleepEvidence> = {}) {
  const all = Object.entries(fleet).map(([target, given]) => {
    return { target, ...AWAKE, providers: [], family: [target], sleepAfterMs: LIMIT_MS, isPreview: false, ...given };
  });
  const relations = new Map(all.map((one) => [one.target, one]));
  return decideSleep({ services: all, relations, pinned: [], memory: null, ...more });
}
const free = (share: number) => ({ memory: { totalBytes: 4 * GIB, availableBytes: 4 * GIB * share } });

test('a part sleeps after its app, unless another service that is awake uses it', () => {
  const app = { providers: ['db'], family: ['app', 'db'], idleMs: LIMIT_MS };
  const db = { family: [], idleMs: LIMIT_MS };
  assert.deepEqual(decide({ app, db }).changes, [['app', 'drowsy']]);
  assert.deepEqual(decide({ app: { ...app, ...ASLEEP }, db }).changes, [['db', 'drowsy']]);
  const other = { providers: ['db'], sleepAfterMs: null };
  assert.deepEqual(decide({ app: { ...app, ...ASLEEP }, db, other }).changes, []);
});

test('a connection to a part wakes only the part, and a request to the app wakes the part first', () => {
  const app = { providers: ['db'], family: ['app', 'db'], ...ASLEEP };
  const db = { family: [], ...ASLEEP };
  assert.deepEqual(decide({ app, db: { ...db, isInUse: true } }).changes, [['db', 'waking']]);
  assert.deepEqual(decide({ app: { ...app, isInUse: true }, db }).changes, [['db', 'waking']]);
  assert.deepEqual(decide({ app, db: { family: [] } }, { pinned: ['app'] }).changes, [['app', 'waking']]);
});

test('services that need each other wake together, and one that lost its setting wakes', () => {
  const { changes } = decide({
    a: { ...ASLEEP, providers: ['b'], sleepAfterMs: null },
    b: { ...ASLEEP, providers: ['a'] },
  });
  assert.deepEqual(Object.fromEntries(changes), { a: 'waking', b: 'waking' });
});

test('nothing stops before the router holds its requests', () => {
  assert.deepEqual(decide({ app: { phase: 'drowsy', idleMs: LIMIT_MS, isHeld: false } }).changes, []);
});

test('when memory is short, the preview that was used least recently goes, and nothing else', () => {
  const fleet = {
    production: { idleMs: 800_000 },
    busy: { isPreview: true, idleMs: 700_000, isInUse: true },
    old: { isPreview: true, idleMs: 600_000, family: ['old', 'db'] },
    db: { isPreview: true, idleMs: 650_000, family: [] },
    young: { isPreview: true, idleMs: 60_000 },
    fresh: { isPreview: true, idleMs: 1_000 },
  };
  assert.deepEqual(decide(fleet, free(0.5)).evicted, []);
  assert.deepEqual(decide(fleet, free(0.05)).evicted, ['old', 'db']);
  assert.deepEqual(decide(fleet, { ...free(0.05), pinned: ['old'] }).evicted, ['young']);
  assert.deepEqual(decide({ ...fleet, old: { ...fleet.old, idleMs: Infinity } }, free(0.05)).evicted, []);
  const { production, busy, fresh } = fleet;
  assert.deepEqual(decide({ production, busy, fresh }, free(0.05)), { changes: [], evicted: [], awaitsRoom: false });
});

test('a preview waits for room only while another one can make it', () => {
  const wanted = { isPreview: true, ...ASLEEP, isInUse: true };
  const old = { isPreview: true, idleMs: 60_000 };
  assert.deepEqual(decide({ old }, free(0.12)).evicted, []);
  assert.deepEqual(decide({ wanted, old }, free(0.12)), { changes: [], evicted: ['old'], awaitsRoom: true });
  assert.deepEqual(decide({ wanted, old: { ...old, phase: 'asleep' } }, free(0.12)).changes, []);
  assert.deepEqual(decide({ wanted, old: { ...old, ...ASLEEP } }, free(0.12)).changes, [['wanted', 'waking']]);
});
