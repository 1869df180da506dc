import assert from 'node:assert/strict';
import { test } from 'node:test';
import { systemTimers } from '@idunn/kernel';
import { OwnTroubles } from './troubles.ts';

test('a server that misses two saves in a row is reported, until it saves again', () => {
  const own = new OwnTroubles({
    bucket: {},
    traffic: {},
    offsite: { troubles: () => [] },
    timers: systemTimers,
  } as never);
  const notes = ['it may lack the latest writes to redis: no password fits'];
  const codesAfter = (unsaved: readonly string[]) => {
    own.noteUnsaved('shop', unsaved);
    return own.all().map(({ code }) => code);
  };
  assert.deepEqual([notes, notes, []].map(codesAfter), [[], ['copy-unsaved'], []]);
});
