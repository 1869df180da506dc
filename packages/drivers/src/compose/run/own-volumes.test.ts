import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ModelService } from '../model.ts';
import { bySlot, freeSlots } from './own-volumes.ts';
import { RUN_LABEL } from './services.ts';

const service: ModelService = {
  scale: 3,
  volumes: [1, 2, 3].map((slot) => ({ type: 'volume', target: '/spool', 'x-idunn-slot': slot })),
};
const container = (name: string, slot?: number) => ({ name, labels: slot ? { [RUN_LABEL.slot]: String(slot) } : {} });
const [a, b, c] = [container('a'), container('b'), container('c')];
const namesBySlot = (replaced: (typeof a)[], remaining: (typeof a)[]): string =>
  [...bySlot(service, replaced, remaining)].map(([slot, one]) => `${slot}${one?.name}`).join();

test('a container without a slot that is replaced alone passes its volume to its successor’s slot', () => {
  assert.deepEqual(freeSlots(service, [b, c]), [3]);
  assert.equal(namesBySlot([a], [b, c]), '3a');
  assert.equal(namesBySlot([c], [container('a', 3), b]), '2c');
});

test('if all are replaced, each keeps the slot that it has, and the others share the rest in order', () => {
  assert.equal(namesBySlot([a, b, c], []), '1a,2b,3c');
  assert.equal(namesBySlot([container('a', 3), b, c], []), '1b,2c,3a');
});
