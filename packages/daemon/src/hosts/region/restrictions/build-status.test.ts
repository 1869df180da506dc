import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ok } from '@idunn/kernel';
import type { BuildStatusApi } from '../../../access/api/build-status.ts';
import { memberStatusApi } from './build-status.ts';
import type { RegionAsker } from './confirm.ts';

async function namesShownTo(tenant: string): Promise<readonly (string | null)[]> {
  const status = { sealedFor: 'api', uses: [{ target: 'api' }], unseen: [{ target: 'api' }] };
  const here = { list: async () => ({ builds: [status] }), show: async () => ok(status) } as unknown as BuildStatusApi;
  const bindings = new Map([['api', { binding: { tenant: 'acme' } }]]);
  const asking = {
    by: { actor: 'ada', tenant },
    settings: { machine: 'web2' },
    context: { fleet: { last: { fleet: { bindings } } }, machine: { timers: { after: () => () => undefined } } },
    region: { syncRestrictions: async () => ok({}), members: () => [] },
  } as unknown as RegionAsker;
  const buildStatusApi = memberStatusApi(asking, here);
  const shown = await buildStatusApi.show('bad', 0);
  assert.ok(shown.ok);
  assert.deepEqual((await buildStatusApi.list()).builds, [shown.value]);
  const { sealedFor, uses, unseen } = shown.value;
  return [...new Set([sealedFor, ...[...uses, ...unseen].map(({ target }) => target)])];
}

test("another owner's service on another member does not pass for the tenant's service of that name", async () => {
  assert.deepEqual(await namesShownTo('globex'), ['api@web2']);
  assert.deepEqual(await namesShownTo('acme'), ['api']);
  assert.deepEqual(await namesShownTo('local'), ['api']);
});
