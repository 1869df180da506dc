import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ok, refusal, refused } from '@idunn/kernel';
import { releaseStrayRouter } from './stray-router.ts';

async function released(isRouterInRegion: boolean, runsHere: boolean) {
  const calls: string[] = [];
  const report = isRouterInRegion ? ok({ stamps: { shop: 1 } }) : refused(refusal('router-without-region', 'None.'));
  const call = async (op: string) => (calls.push(op) === 1 ? report : ok('left'));
  const why = await releaseStrayRouter(
    { call } as unknown as Parameters<typeof releaseStrayRouter>[0],
    async () => runsHere,
  );
  return { hasLeft: calls.includes('region-leave'), said: why?.reason ?? '' };
}

test('the router leaves a region that was deleted from fleet.toml, unless a service of it runs here', async () => {
  assert.deepEqual(await released(false, false), { hasLeft: false, said: '' });
  assert.deepEqual(await released(true, false), { hasLeft: true, said: '' });
  const { hasLeft, said } = await released(true, true);
  assert.equal(hasLeft, false);
  assert.match(said, /no \[region\], but shop runs here/);
});
