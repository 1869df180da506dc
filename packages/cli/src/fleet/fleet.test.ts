import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import type { BatchRequest } from '@idunn/client';
import { run } from '../run.ts';
import { refuseWith, stage } from '../testing/stage.ts';

/** The batches of a `fleet remove`, for this kind of link to the worker and this refusal of the server’s preview. */
async function batchesOf(t: TestContext, kind: string, code: string): Promise<readonly string[]> {
  const targets = [
    { target: 'db', admitted: {} },
    { target: 'shop', admitted: {}, dependencies: [{ kind, provider: 'worker' }] },
    { target: 'worker', admitted: {} },
  ];
  const { environment, asked } = await stage(t, {
    'GET /v1/status': { fleet: 'test', targets },
    'GET /v1/targets/db/removal?deleteState=false': refuseWith({ code, reason: 'It stays.', remedy: 'Wait.' }),
    'GET /v1/targets/shop/removal?deleteState=false': { leaves: [] },
    'GET /v1/targets/worker/removal?deleteState=false': { leaves: [] },
    'POST /v1/batches': { id: 'batch:1', state: 'ended', targets: [], reused: [] },
  });
  await run(environment(['fleet', 'remove', '--confirm', 'test', '--json']));
  const batches = asked.flatMap(({ what, body }) => (what === 'POST /v1/batches' ? (body as BatchRequest) : []));
  return batches.map((batch) => [batch.kind, ...batch.targets.map(({ target }) => target)].join(' '));
}

test('fleet remove removes a server after the services whose databases it holds', async (t) => {
  assert.deepEqual(await batchesOf(t, 'bootstrap', 'provider-in-use'), ['remove shop worker', 'remove db']);
  assert.deepEqual(await batchesOf(t, 'bootstrap', 'removal-frozen'), []);
});

test('fleet remove first stops the services if a link gives no order', async (t) => {
  const expected = ['down shop worker', 'remove shop worker', 'remove db'];
  assert.deepEqual(await batchesOf(t, 'optional', 'provider-in-use'), expected);
});
