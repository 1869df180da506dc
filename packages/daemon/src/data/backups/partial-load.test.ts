import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RestoreRequest } from '@idunn/authority';
import { questionsOf } from '@idunn/kernel';
import { MARKS } from '@idunn/kernel/messages';
import { whyPartlyLoaded } from './partial-load.ts';

const LOST = [`${MARKS.objectsNotLoaded}: CREATE EVENT TRIGGER audit.`];

function consentsFor(request: object, warnings = LOST, binding = {}): readonly string[] {
  const restore = { plan: { target: 'shop' }, restarts: true, ...request } as RestoreRequest;
  return questionsOf(whyPartlyLoaded(restore, binding, warnings)).map(({ consent }) => consent);
}

test('the restore of a running service asks about what the load has left out', () => {
  assert.deepEqual(consentsFor({}), ['loss:shop']);
  assert.deepEqual(consentsFor({ accept: ['loss:shop'] }), []);
  assert.deepEqual(consentsFor({}, ['These now belong to shop: TABLE notes (of ada).']), []);
});

test('neither a service that is down nor a copy waits for that consent', () => {
  assert.deepEqual(consentsFor({ restarts: false }), []);
  assert.deepEqual(consentsFor({}, LOST, { staging_of: 'production' }), []);
});
