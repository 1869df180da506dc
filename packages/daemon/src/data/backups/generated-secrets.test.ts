import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { must } from '@idunn/authority/testing';
import { ok, openRecordStore, systemClock } from '@idunn/kernel';
import { createSecretStore, SECRET_KINDS } from '@idunn/system';
import type { DaemonContext } from '../../core/context.ts';
import { addMissingSecrets, generatedSecretsOf, replaceRegeneratedSecrets } from './generated-secrets.ts';

const binding = { source: {}, secret: { KEY: { generate: true }, OWN: {} } };
const fleet = { last: { fleet: { bindings: new Map(['shop', 'blog'].map((name) => [name, { binding }])) } } };

const clock = systemClock();

async function machine(t: TestContext) {
  const directory = await mkdtempDisposable(join(tmpdir(), 'idunn-generated-'));
  const records = await openRecordStore({ file: join(directory.path, 'records.sqlite'), kinds: SECRET_KINDS, clock });
  t.after(() => records.close().then(() => directory.remove()));
  const secrets = createSecretStore({ records, keyFile: join(directory.path, 'secrets.key'), clock });
  const set = (name: string, value: string, actor: string) =>
    secrets.set('shop', [{ name, bytes: Buffer.from(value) }], { actor, tenant: 'local' });
  const key = async (): Promise<string> => String(must(await secrets.read('shop', 'KEY')));
  return { context: { fleet, secrets } as unknown as DaemonContext, secrets, set, key };
}

test('a backup’s generated secret fills a gap and replaces a generated value, but not an operator’s', async (t) => {
  const { context, secrets, set, key } = await machine(t);
  await set('KEY', 'first', 'idunn');
  await set('OWN', 'typed', 'ada');
  const backup = await generatedSecretsOf(context, 'shop');
  assert.deepEqual(Object.keys(backup.generatedSecrets ?? {}), ['KEY']);

  await secrets.remove('shop', 'KEY', { actor: 'ada', tenant: 'local' });
  assert.deepEqual([await addMissingSecrets(context, 'shop', backup), await key()], [ok([]), 'first']);
  for (const [actor, expected] of [
    ['idunn', 'first'],
    ['ada', 'second'],
  ] as const) {
    await set('KEY', 'second', actor);
    await addMissingSecrets(context, 'shop', backup);
    assert.equal(await key(), 'second');
    await replaceRegeneratedSecrets(context, 'shop', backup);
    assert.equal(await key(), expected);
  }
});

test('neither another service nor another machine gets the secret, and the restore says so', async (t) => {
  const [here, there] = [await machine(t), await machine(t)];
  await here.set('KEY', 'first', 'idunn');
  const backup = await generatedSecretsOf(here.context, 'shop');
  await addMissingSecrets(here.context, 'blog', backup);
  assert.deepEqual(await here.secrets.list('blog'), []);
  await there.set('KEY', 'other', 'idunn');
  assert.match(must(await addMissingSecrets(there.context, 'shop', backup)).join(), /holds KEY encrypted with another/);
});
