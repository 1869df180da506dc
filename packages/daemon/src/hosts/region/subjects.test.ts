import assert from 'node:assert/strict';
import { test } from 'node:test';
import { subjectsOf } from './subjects.ts';

test('a request is about the service or id that its handler reads', () => {
  const stop = { target: 'shop', state: 'clear' };
  for (const [name, given, subjects] of [
    ['push', { params: { target: 'shop' } }, ['shop']],
    ['inspect', { params: { id: 'shop@sha256:00' } }, ['shop']],
    ['getHistory', { query: { subject: 'shop' } }, ['shop']],
    ['followEvents', { query: { transaction: 'tx-1', target: 'shop' } }, ['tx-1']],
    ['command', { body: { kind: 'cancel', operationId: 'op', transaction: 'tx-1' } }, ['tx-1']],
    ['askRegion', { body: { action: 'back-up', service: 'shop', at: '2027-01-01T00:00:00.000Z' } }, ['shop']],
    ['setStop', { body: { ...stop, kind: 'hold' } }, ['shop']],
    ['setStop', { body: { ...stop, kind: 'freeze' } }, []],
    ['askRegion', { body: { action: 'dismiss', service: 'shop' } }, []],
    ['makeLink', { body: { roles: ['view'], target: 'shop' } }, []],
    ['getDoctor', { query: { target: 'shop' } }, []],
    ['getHistory', { query: { target: 'shop' } }, []],
    ['endFleet', { body: { removed: false, target: 'shop' } }, []],
  ] as const) {
    assert.deepEqual(subjectsOf(name, { params: {}, query: {}, body: undefined, ...given }), subjects, name);
  }
});
