import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { WHOLE_FLEET } from '@idunn/authority';
import { must, SAMPLE_BUILD } from '@idunn/authority/testing';
import type { Plan } from '@idunn/config';
import { PREVIOUS_LIMIT } from './previous.ts';
import { createSecretStore } from './store.ts';
import { ADA, storeBench, valuesOf } from './testing/store.ts';

const planOf = (target: string): Plan => ({
  ...SAMPLE_BUILD.plan,
  target,
  launch: { ...SAMPLE_BUILD.plan.launch, secrets: [{ name: 'password', storedFor: 'shop' }] },
});

/** A shop whose activation `first` runs with the password `right`. */
async function shop(t: TestContext) {
  const live: string[] = [];
  const admissions: string[] = [];
  const names: string[] = [];
  const bench = await storeBench(t);
  const store = createSecretStore({ ...bench, usersOf: async () => ({ names, live, admissions }) });
  const set = async (password: string) => must(await store.set('shop', valuesOf({ password }), ADA));
  async function valueOf(user: string, target = 'shop'): Promise<string> {
    const [secret] = (await store.previous.planFor(planOf(target), user)).launch.secrets;
    assert.ok(secret && 'storedFor' in secret);
    return must(await store.read('shop', secret.storedAs ?? secret.name)).toString();
  }
  await set('right');
  live.push('first');
  admissions.push('deployment');
  names.push('password');
  const previous = async () => (await store.previous.values('shop')).map(({ bytes }) => String(bytes));
  return { bench, store, live, admissions, set, valueOf, previous };
}

test('a running version and its successors keep their value through wrong ones and a new key', async (t) => {
  const { store, live, set, valueOf } = await shop(t);
  await set('wrong');
  await store.previous.passOn('shop', 'first', ['second']);
  live[0] = 'second';
  await set('wrong again');
  must(await store.rotateKey(ADA));
  await store.previous.forgetUnused('shop', async () => 'proven');
  assert.deepEqual([await valueOf('second'), await valueOf('a deployment')], ['right', 'wrong again']);
});

test('a dependent gets the value that its provider runs with', async (t) => {
  const { live, set, valueOf } = await shop(t);
  await set('new');
  assert.equal(await valueOf('any', 'blog'), 'right');
  live[0] = 'deployed';
  assert.equal(await valueOf('any', 'blog'), 'new');
});

test('a rotation forgets the previous values, even if it stores the current one again', async (t) => {
  const { store, set, valueOf } = await shop(t);
  await set('new');
  must(await store.rotate('shop', valuesOf({ password: 'new' }), ADA));
  assert.deepEqual([await valueOf('first'), await store.previous.has('shop')], ['new', false]);
  assert.equal(must(await store.read('shop', 'password@1')).toString(), 'new');
});

test('a previous value goes with a proven version that lacks it, or with its secret', async (t) => {
  const { store, live, set } = await shop(t);
  for (const other of ['a', 'b']) must(await store.set('shop', valuesOf({ other }), ADA));
  assert.equal(await store.previous.has('shop'), false);
  const endings = [
    () => store.previous.forgetUnused('shop', async () => 'proven'),
    () => store.removeAll('shop', ADA),
    () => store.remove('shop', 'password', ADA),
  ];
  for (const [round, end] of endings.entries()) {
    for (const value of ['old', 'new']) await set(`${value} ${round}`);
    live[0] = `activation ${round}`;
    assert.equal(await store.previous.forgetUnused('shop', async () => 'unproven'), true);
    assert.equal(await store.previous.has('shop'), true);
    await end();
    assert.equal(await store.previous.has('shop'), false);
  }
});

test('the value that opens the data outlasts down, a removal and any number of wrong values', async (t) => {
  const { store, live, admissions, set, previous } = await shop(t);
  live.pop();
  for (const value of ['wrong', 'wrong again']) await set(value);
  await store.previous.forgetUnused('shop', async () => 'proven');
  assert.deepEqual(await previous(), ['right']);
  await store.removeAll('shop', ADA, ['password']);
  admissions.pop();
  for (let round = 0; round < 2 * PREVIOUS_LIMIT; round += 1) await set(`guess ${round}`);
  const kept = await previous();
  assert.deepEqual([kept[0], kept.length], ['right', PREVIOUS_LIMIT]);
});

test('the way back leads to the value in use, and then to the last proven one', async (t) => {
  const { live, admissions, set, previous } = await shop(t);
  await set('unproven');
  live[0] = 'second';
  admissions.unshift('next deployment');
  await set('refused');
  assert.deepEqual(await previous(), ['unproven', 'right']);
  await set('unproven');
  assert.deepEqual(await previous(), ['right']);
});

test('after a restart with a new value no rollback gets the old one, but an operator still can', async (t) => {
  const { store, live, admissions, set, valueOf, previous } = await shop(t);
  admissions.push('older deployment');
  await set('new');
  live[0] = 'restarted';
  await store.previous.forgetUnused('shop', async () => 'unsettled');
  assert.equal(await valueOf('deployment'), 'right');
  await store.previous.forgetUnused('shop', async () => 'unproven');
  assert.deepEqual([await valueOf('deployment'), await valueOf('older deployment')], ['new', 'new']);
  assert.deepEqual(await previous(), ['right']);
});

test('the services’ secrets and previous values reach the next daemon of a removed fleet', async (t) => {
  const { bench, store, set } = await shop(t);
  await set('wrong');
  must(await store.set(WHOLE_FLEET, valuesOf({ login: 'to the DNS provider' }), ADA));
  const file = join(bench.directory, 'kept.json');
  assert.deepEqual(must(await store.kept.save(file)), { shop: ['password'] });
  assert.doesNotMatch(readFileSync(file, 'utf8'), /right|wrong/);

  const next = await storeBench(t);
  assert.deepEqual([(await next.store.kept.load(file)).ok, existsSync(file)], [false, true], 'it lacks the key');
  const withKey = createSecretStore({ ...next, keyFile: bench.keyFile });
  must(await withKey.kept.load(file));
  const values = [must(await withKey.read('shop', 'password')), (await withKey.previous.values('shop'))[0]?.bytes];
  assert.deepEqual(
    [values.map(String), (await withKey.list()).length, existsSync(file)],
    [['wrong', 'right'], 1, false],
  );
});
