import assert from 'node:assert/strict';
import { test } from 'node:test';
import { binding, fleetOf } from '@idunn/config/testing';
import { ok } from '@idunn/kernel';
import type { DomainDeps } from '../domains/list.ts';
import { changeLinks } from './change.ts';

const project = (target: string) =>
  binding(`schema = "idunn.binding/v1"
target = "${target}"
source = { push = true, minimum_revision = "${'a'.repeat(40)}" }
state = { root = "/srv/${target}" }
[compose]
`);

test('a link that is refused for a running deployment leaves the other service alone', async () => {
  const last = { fleet: fleetOf(project('shop'), project('cache')) };
  const opened: string[] = [];
  async function readFor(target: string) {
    opened.push(target);
    return ok(last);
  }
  const store = {
    get: async (key: unknown) => (JSON.stringify(key).includes('target') ? { value: { queue: ['tx-1'] } } : null),
  };
  const deps = { context: { fleet: { last, readFor }, store }, parts: {} } as unknown as DomainDeps;
  const changed = await changeLinks(deps, 'shop', { add: [{ service: 'cache' }] }, { actor: 'user:ada' } as never);
  assert.partialDeepStrictEqual(changed, { refusal: { code: 'deployment-under-way' } });
  assert.deepEqual(opened, ['shop']);
});
