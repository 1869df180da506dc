import assert from 'node:assert/strict';
import { test } from 'node:test';
import { digestBytes, ok, refusal, refused } from '@idunn/kernel';
import type { Edge, Traffic } from '../../ports/traffic.ts';
import { EdgeKeeper } from './edge-reconciler.ts';

const anEdge = (stamp: number): Edge => ({
  service: 'shop',
  stamp,
  release: digestBytes('r'),
  home: null,
  moving: true,
});
const NO_ANSWER = refused(refusal('engine-fault', 'No answer.'));

/** `told`: the stamp of each edge that reached the router, or `null` for a removal. */
function bench(): { keeper: EdgeKeeper; router: { told: (number | null)[]; answers: boolean } } {
  const router = { told: [] as (number | null)[], answers: true };
  const traffic: Pick<Traffic, 'setEdge' | 'removeEdge'> = {
    async setEdge({ stamp }) {
      router.told.push(stamp);
      return router.answers ? ok('set') : NO_ANSWER;
    },
    async removeEdge() {
      router.told.push(null);
      return ok('removed');
    },
  };
  return { keeper: new EdgeKeeper(traffic as Traffic, 'shop'), router };
}

test('the router is told of each change once, and of nothing while the edge is not known', async () => {
  const { keeper, router } = bench();
  for (const edge of [undefined, anEdge(1), anEdge(1), undefined, null, null]) await keeper.keep(edge);
  assert.deepEqual(router.told, [1, null]);
});

test('while the router is asked, only the last request waits', async () => {
  const { keeper, router } = bench();
  for (const stamp of [1, 2, 3]) void keeper.keep(anEdge(stamp));
  await keeper.keep(undefined);
  assert.deepEqual(router.told, [1, 3]);
});

test('an edge that was refused is set again at the next call, not in a loop', async () => {
  const { keeper, router } = bench();
  router.answers = false;
  await keeper.keep(anEdge(1));
  assert.deepEqual(router.told, [1]);
  router.answers = true;
  await keeper.keep(undefined);
  assert.deepEqual(router.told, [1, 1]);
});

test('an edge whose answer was lost may stand, so the one before it is set again', async () => {
  const { keeper, router } = bench();
  await keeper.keep(anEdge(1));
  router.answers = false;
  await keeper.keep(anEdge(2));
  await keeper.keep(anEdge(1));
  assert.deepEqual(router.told, [1, 2, 1]);
});
