import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { LiveMessage, TargetStatus } from '@idunn/client';
import { LiveStore } from './store.ts';

const WHY = { code: 'daemon-unreachable', reason: 'gone', remedy: 'Start it.' };
const named = (...names: string[]) => names.map((target) => ({ target }) as TargetStatus);
const message = (fields: Partial<LiveMessage>): LiveMessage => ({
  schema: 'idunn.live/v1',
  at: 'first',
  targets: [],
  removed: [],
  complete: true,
  ...fields,
});

function storeOf(...names: string[]): LiveStore {
  const store = new LiveStore();
  store.apply(message({ reset: true, targets: named(...names) }));
  return store;
}

test('a change replaces its own target alone, and a beat replaces nothing', () => {
  const store = storeOf('b', 'a');
  const { names, targets, connection } = store;
  store.apply(message({}));
  assert.equal(store.targets, targets);
  assert.equal(store.connection, connection);
  store.apply(message({ targets: named('b') }));
  assert.equal(store.names, names);
  assert.equal(store.target('a'), targets[0]);
  assert.notEqual(store.target('b'), targets[1]);
  store.apply(message({ targets: named('c'), removed: ['a'] }));
  assert.deepEqual(store.names, ['b', 'c']);
});

test('the old copy stays, and stays stale, until a new one is whole', () => {
  const store = storeOf('a', 'b');
  store.lose(WHY);
  store.apply(message({ at: 'later', reset: true, targets: named('c'), complete: false }));
  assert.deepEqual(store.names, ['a', 'b']);
  assert.deepEqual(store.connection, { state: 'stale', since: 'first', why: WHY });
  store.apply(message({ targets: named('a') }));
  assert.deepEqual(store.names, ['a', 'c']);
  assert.equal(store.connection.state, 'live');
});

test('half a copy is dropped with its connection', () => {
  const store = storeOf('a');
  store.apply(message({ reset: true, targets: named('c'), complete: false }));
  store.lose(WHY);
  store.apply(message({}));
  assert.deepEqual(store.names, ['a']);
});
