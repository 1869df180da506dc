import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SAMPLE_BUILD } from '@idunn/authority/testing';
import { ok } from '@idunn/kernel';
import { keptSecretsWarning, saveValuesInUse, untriedSecretsWarning } from './previous.ts';

const [LIVE, DOWN] = [{}, null].map((admitted) => ({ admitted, stranded: null }));

/** The warning for a service with a variable and a file. `inUse` has the secrets with a previous value. */
function warningFor(
  record: unknown,
  inUse: Readonly<Record<string, boolean>>,
  endsRestore = false,
): Promise<string | null> {
  const secrets = [
    { name: 'key', storedFor: 'shop', variables: ['KEY'] },
    { name: 'tls.key', storedFor: 'shop' },
  ];
  const plan = { ...SAMPLE_BUILD.plan, target: 'shop', launch: { ...SAMPLE_BUILD.plan.launch, secrets } };
  const values = async () => Object.entries(inUse).map(([name, isInUse]) => ({ name, isInUse }));
  const context = { store: { get: async () => ({ value: record }) }, secrets: { previous: { values } } };
  return untriedSecretsWarning(context as unknown as Parameters<typeof untriedSecretsWarning>[0], plan, {
    endsRestore,
  });
}

test('a failure names the way back from the new value of a variable or a file', async () => {
  assert.match((await warningFor(DOWN, { key: false, unused: true })) ?? '', /: idunn env set shop KEY --previous$/);
  assert.match((await warningFor(LIVE, { 'tls.key': true })) ?? '', /: idunn secret set shop tls.key --previous$/);
});

test('a variable and a file that changed together both go back, with one deployment', async () => {
  assert.match(
    (await warningFor(LIVE, { key: true, 'tls.key': true })) ?? '',
    /of KEY, tls.key\. .*: idunn secret set shop tls.key --previous && idunn env set shop KEY --previous$/,
  );
});

test('a failure after a restore names the way to the saved value, which it did not get', async () => {
  assert.match((await warningFor(DOWN, { key: true }, true)) ?? '', /KEY that ran last.*: idunn up shop --ref \w+$/);
  assert.equal(await warningFor(DOWN, { key: false }, true), null);
});

test('a rollback by hand says which new secret it keeps', async () => {
  const plan = { target: 'shop', launch: { secrets: [{ name: 'tls.key' }, { name: 'other' }] } };
  const warningWith = (...names: string[]) => {
    const context = { secrets: { previous: { values: async () => names.map((name) => ({ name })) } } };
    return keptSecretsWarning(context as never, plan as never);
  };
  assert.match(
    (await warningWith('tls.key')) ?? '',
    /: idunn secret set shop tls.key --previous && idunn restart shop$/,
  );
  assert.equal(await warningWith(), null);
});

test('no secret is blamed if none changed, or the service runs with the new value', async () => {
  assert.deepEqual([await warningFor(DOWN, {}), await warningFor(LIVE, { key: false })], [null, null]);
});

test('a rollback puts back the secrets that the version got, and neither a later value nor a Git token', async () => {
  const stored = Object.entries({ key: 1, token: 1, later: 3 }).map(([name, changedAtMs]) => ({ name, changedAtMs }));
  const saved: string[] = [];
  const secrets = {
    list: async () => stored,
    previous: { values: async () => stored.map(({ name }) => ({ name, isInUse: true })) },
    set: async (_target: string, values: typeof stored) => ok(saved.push(...values.map(({ name }) => name))),
  };
  const plan = { target: 'shop', launch: { secrets: [{ name: 'key', variables: ['KEY'] }, { name: 'later' }] } };
  const by = { actor: 'watch', tenant: 'local' };
  assert.deepEqual(await saveValuesInUse({ secrets } as never, plan as never, 2, by), ok(['KEY']));
  assert.deepEqual(saved, ['key']);
});
