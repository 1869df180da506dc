import assert from 'node:assert/strict';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { parseBinding } from '@idunn/config';
import { openRecordStore, systemClock } from '@idunn/kernel';
import { createSecretStore, SECRET_KINDS, type SecretStore } from '@idunn/system';
import type { DaemonContext } from '../../core/context.ts';
import { copySharedCredentials, readWithSharedCredentials } from './git.ts';
import { storeShared } from './store.ts';

const BY = { actor: 'ada', tenant: 'local' };
const BINDING = `schema = "idunn.binding/v1"
target = "shop"
[source]
origin = "https://git.example.org/acme/shop"
ref = "refs/heads/main"
token = { shared = "git.example.org/acme" }
minimum_revision = "${'a'.repeat(40)}"
`;

async function secretStore(t: TestContext): Promise<SecretStore> {
  const [directory, clock] = [mkdtempDisposableSync(join(tmpdir(), 'idunn-shared-')), systemClock()];
  const records = await openRecordStore({ file: join(directory.path, 'records.sqlite'), kinds: SECRET_KINDS, clock });
  t.after(() => records.close().then(() => directory.remove()));
  return createSecretStore({ records, keyFile: join(directory.path, 'secrets.key'), clock });
}

test('a service from another fleet brings its shared token, until this fleet has one', async (t) => {
  const [old, secrets, bound] = [await secretStore(t), await secretStore(t), parseBinding(BINDING, 'shop.toml')];
  assert.ok(bound.ok, JSON.stringify(bound));
  const { binding } = bound.value;
  const share = (store: SecretStore, scope: string, value: string) =>
    storeShared(store, 'token', new Map([[scope, { value }]]), BY);
  const fleet = {
    last: { fleet: { bindings: new Map([['shop', bound.value]]) } },
  } as unknown as DaemonContext['fleet'];
  async function token(): Promise<string> {
    const read = await readWithSharedCredentials({ secrets, fleet })('shop', binding.source.token?.secret ?? '');
    return read.ok ? String(read.value) : read.refusal.code;
  }

  await share(old, 'git.example.org/acme', 'old');
  await share(old, 'git.example.org/other', 'unused');
  assert.equal(await token(), 'shared-not-set');
  await copySharedCredentials(old, secrets, binding, BY);
  assert.deepEqual([await token(), (await secrets.list()).length], ['old', 1]);
  await share(secrets, 'git.example.org/acme', 'new');
  assert.equal(await token(), 'new');
});
