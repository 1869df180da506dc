import assert from 'node:assert/strict';
import { test } from 'node:test';
import { must } from '@idunn/authority/testing';
import { ok } from '@idunn/kernel';
import { hiddenClients } from './hidden-clients.ts';

const causes = async (ports: readonly number[], accept: string[] = []): Promise<readonly string[]> =>
  must(await hiddenClients({ target: 'mail', accept, preview_of: undefined }, { hidingPorts: async () => ok(ports) }));

test('ports that hide their clients are reported until the operator accepts that', async () => {
  assert.match((await causes([25, 587])).join(), /port 25, 587.*idunn up mail --accept hidden-clients$/);
  assert.deepEqual(await causes([25], ['hidden-clients']), []);
  assert.deepEqual(await causes([]), []);
});
