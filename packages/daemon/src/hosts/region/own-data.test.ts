import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ok, questionsOf } from '@idunn/kernel';
import type { RegionDeps } from './membership.ts';
import { checkOwnData } from './own-data.ts';

type Request = Parameters<typeof checkOwnData>[2];

/** The consents that web1 asks for, while shop runs on web2 and has uploads in its container. */
async function asked(request: Request, state = 'alive'): Promise<readonly string[]> {
  const member = {
    settings: { machine: 'web1' },
    region: {
      claims: () => [{ service: 'shop', wanted: 'running', home: { member: 'web2' }, needs: {} }],
      view: () => ({ machines: [{ name: 'web2', state }] }),
      rebalance: async () => ok([{ service: 'shop' }]),
    },
    peers: { call: async () => ok({ questions: [{ consent: 'leave:/srv/uploads', danger: 'It stays.' }] }) },
  } as unknown as Parameters<typeof checkOwnData>[1];
  const checked = await checkOwnData({} as RegionDeps, member, request);
  return checked.ok ? [] : questionsOf(checked.refusal).map(({ consent }) => consent);
}

const drain = { action: 'drain', machine: 'web2' } as const;
const move = { action: 'move', service: 'shop', to: null } as const;
const rebalance = { action: 'rebalance', dryRun: false } as const;

test('a move, a drain and a rebalance ask about a container’s data', async () => {
  for (const request of [drain, move, rebalance]) {
    assert.deepEqual(await asked(request), ['leave:/srv/uploads']);
    assert.deepEqual(await asked({ ...request, accept: ['leave:/srv/uploads'] }), []);
  }
});

test('nothing is asked about a service that stays, or whose machine is silent', async () => {
  assert.deepEqual(await asked({ ...drain, machine: 'web1' }), []);
  assert.deepEqual(await asked({ ...move, to: 'web2' }), []);
  assert.deepEqual(await asked({ ...rebalance, dryRun: true }), []);
  assert.deepEqual(await asked(drain, 'silent'), []);
});
