import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import type { BatchRequest } from '@idunn/client';
import { run } from '../run.ts';
import { stage } from '../testing/stage.ts';
import { movedLine } from './members.ts';

const COMMIT = 'a'.repeat(40);
const parts = [
  { target: 'shop-redis', server: 'redis' },
  { target: 'shop-postgres', server: 'postgres' },
  { target: 'shop-api', sharesSource: true },
  { target: 'shop-search' },
];

/** What a command asks the daemon to deploy, as `TARGET@REF`, while these services run. */
async function deployedBy(t: TestContext, words: readonly string[], running: readonly string[], own = parts) {
  const views = [{ target: 'shop', parts: own }, ...own.map(({ target }) => ({ target, partOf: 'shop' }))];
  const targets = views.map((one) => ({ ...one, admitted: running.includes(one.target) ? {} : null, static: null }));
  const { environment, asked } = await stage(t, {
    'GET /v1/fleet': { schema: 'idunn.fleet-view/v1', profiles: { shop: views.map(({ target }) => target) } },
    'GET /v1/status': { schema: 'idunn.status/v1', faults: [], targets },
    'GET /v1/status?target=shop': { schema: 'idunn.status/v1', faults: [], targets: targets.slice(0, 1) },
  });
  await run(environment(words));
  const sent = asked.find(({ what }) => what === 'POST /v1/commands' || what === 'POST /v1/batches');
  const body = sent?.body as BatchRequest & BatchRequest['targets'][0];
  return (body.targets ?? [body]).map(({ target, ref }) => (ref === null ? target : `${target}@${ref}`));
}

test('up of an app takes its parts along, and a server only if it does not run', async (t) => {
  for (const subject of ['shop', 'profile:shop']) {
    assert.deepEqual(await deployedBy(t, ['up', subject, '--ref', COMMIT], ['shop-redis', 'shop-search']), [
      `shop@${COMMIT}`,
      'shop-postgres',
      `shop-api@${COMMIT}`,
      'shop-search',
    ]);
  }
  const servers = parts.slice(0, 2);
  assert.deepEqual(await deployedBy(t, ['up', 'shop'], ['shop-redis', 'shop-postgres'], servers), ['shop']);
  assert.deepEqual(await deployedBy(t, ['up', 'shop', 'shop-redis'], ['shop-redis', 'shop-postgres'], servers), [
    'shop',
    'shop-redis',
  ]);
});

test('the last line says which parts moved', () => {
  const ended = [
    { target: 'shop-api', outcome: 'admitted' },
    { target: 'shop-search', outcome: 'unchanged' },
    { target: 'shop', outcome: 'aborted' },
  ] as const;
  assert.equal(
    movedLine(ended, ['shop-redis']),
    'Deployed: shop-api. Left running: shop-search, shop-redis. Not deployed: shop. ' +
      'What was deployed is not rolled back.',
  );
});
