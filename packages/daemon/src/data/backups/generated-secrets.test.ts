import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { ReplaceRequest, RestorePort } from '@idunn/authority';
import { must } from '@idunn/authority/testing';
import type { HostBackups } from '@idunn/host';
import { type Outcome, ok, openRecordStore, questionsOf, systemClock } from '@idunn/kernel';
import { SECRET_LIMIT_BYTES } from '@idunn/kernel/text';
import { createSecretStore, SECRET_KINDS } from '@idunn/system';
import type { DaemonContext } from '../../core/context.ts';
import { generatedSecretsOf, type SecretsField } from './generated-secrets.ts';
import { withGeneratedSecrets } from './restore-secrets.ts';

const binding = { source: {}, secret: { KEY: { generate: true }, PEM: { generate: true }, OWN: {} } };
const fleet = { last: { fleet: { bindings: new Map(['shop', 'blog'].map((name) => [name, { binding }])) } } };

const RANDOM = randomBytes(32).toString('hex');
const clock = systemClock();
const port = { verify: async () => ok({}), replace: async () => ok({ keptIn: [] }) } as unknown as RestorePort;
const backupsWith = (backup: SecretsField) => ({ secretsIn: async () => ok(backup) }) as unknown as HostBackups;
const consentsOf = (outcome: Outcome<unknown>): readonly string[] =>
  outcome.ok ? [] : questionsOf(outcome.refusal).map(({ consent }) => consent);

/** `record` is that of each service. */
async function machine(t: TestContext, record: object = { stranded: null, admitted: {} }) {
  const directory = await mkdtempDisposable(join(tmpdir(), 'idunn-generated-'));
  const records = await openRecordStore({ file: join(directory.path, 'records.sqlite'), kinds: SECRET_KINDS, clock });
  t.after(() => records.close().then(() => directory.remove()));
  const secrets = createSecretStore({ records, keyFile: join(directory.path, 'secrets.key'), clock });
  const context = { fleet, secrets, store: { get: async () => ({ value: record }) } } as unknown as DaemonContext;
  const set = (name: string, value: string, actor = 'idunn') =>
    secrets.set('shop', [{ name, bytes: Buffer.from(value) }], { actor, tenant: 'local' });
  const key = async (): Promise<string> => String(must(await secrets.read('shop', 'KEY')));
  const restoring =
    (step: keyof RestorePort) =>
    (backup: SecretsField, more = {}): Promise<Outcome<{ readonly warnings?: readonly string[] }>> => {
      const request = { plan: { target: 'shop' }, file: '/backup', ...more } as ReplaceRequest;
      return withGeneratedSecrets(port, { backups: backupsWith(backup) }, context)[step](request, t.signal);
    };
  const backUp = () => generatedSecretsOf(context, 'shop', backupsWith({}));
  return { secrets, set, key, backUp, verify: restoring('verify'), replace: restoring('replace') };
}

test('a backup’s generated secret fills a gap and replaces a generated value, but not an operator’s', async (t) => {
  const { secrets, set, key, backUp, verify, replace } = await machine(t);
  await set('KEY', 'first');
  await set('OWN', 'typed', 'ada');
  const backup = await backUp();
  assert.deepEqual(Object.keys(backup.generatedSecrets ?? {}), ['KEY']);

  await secrets.remove('shop', 'KEY', { actor: 'ada', tenant: 'local' });
  assert.deepEqual([await verify(backup), await key()], [ok({}), 'first']);
  for (const [actor, expected] of [
    ['idunn', 'first'],
    ['ada', 'second'],
  ] as const) {
    await set('KEY', 'second', actor);
    must(await verify(backup));
    assert.equal(await key(), 'second');
    must(await replace(backup));
    assert.equal(await key(), expected);
  }
});

test('a backup holds the largest possible secret, and a restore asks about one that did not fit', async (t) => {
  const { secrets, set, key, backUp, verify } = await machine(t);
  const large = 'k'.repeat(SECRET_LIMIT_BYTES - 1);
  await set('KEY', large, 'ada');
  await set('PEM', `${large}p`, 'ada');
  const backup = await backUp();
  await secrets.remove('shop', 'KEY', { actor: 'ada', tenant: 'local' });
  assert.deepEqual([await verify(backup), await key()], [ok({}), large]);
  await set('PEM', 'another');
  assert.deepEqual(consentsOf(await verify(backup)), ['no-restore:PEM']);
});

test('a restore asks about a secret of another key or service, unless today’s value is the same', async (t) => {
  const [here, there] = [await machine(t), await machine(t)];
  await here.set('KEY', RANDOM);
  const backup = await here.backUp();
  assert.deepEqual(consentsOf(await here.verify(backup, { plan: { target: 'blog' } })), ['no-restore:KEY']);
  assert.deepEqual(await here.secrets.list('blog'), []);

  for (const actor of ['idunn', 'ada']) {
    await there.set('KEY', `of ${actor}`, actor);
    assert.deepEqual(consentsOf(await there.verify(backup)), ['no-restore:KEY']);
  }
  must(await there.verify(backup, { accept: ['no-restore:KEY'] }));
  await there.set('KEY', RANDOM, 'ada');
  assert.deepEqual(await there.verify(backup), ok({}));

  must(await here.secrets.rotateKey({ actor: 'ada', tenant: 'local' }));
  assert.deepEqual(await here.verify(backup), ok({}));
});

test('a backup has no hash of a value that could be guessed', async (t) => {
  const [here, there] = [await machine(t), await machine(t)];
  for (const one of [here, there]) await one.set('KEY', 'hunter2', 'ada');
  const backup = await here.backUp();
  assert.deepEqual(await here.verify(backup), ok({}));
  assert.deepEqual(consentsOf(await there.verify(backup)), ['no-restore:KEY']);
});

test('no question keeps down a service that has never served', async (t) => {
  const [here, fresh] = [await machine(t), await machine(t, { stranded: null, admitted: null })];
  await here.set('KEY', 'first');
  assert.match(must(await fresh.verify(await here.backUp())).warnings?.join() ?? '', /written with another KEY/);
});
