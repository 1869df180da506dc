import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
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
  const usersOf = async () => ({ names: ['password'], live, admissions: [] });
  const store = createSecretStore({ ...(await storeBench(t)), usersOf });
  const set = async (password: string) => must(await store.set('shop', valuesOf({ password }), ADA));
  async function valueOf(user: string, target = 'shop'): Promise<string> {
    const [secret] = (await store.previous.planFor(planOf(target), user)).launch.secrets;
    assert.ok(secret && 'storedFor' in secret);
    return must(await store.read('shop', secret.storedAs ?? secret.name)).toString();
  }
  await set('right');
  live.push('first');
  return { store, live, set, valueOf };
}

test('a running version and its successors keep their value through wrong ones and a new key', async (t) => {
  const { store, live, set, valueOf } = await shop(t);
  await set('wrong');
  await store.previous.passOn('shop', 'first', ['second']);
  live[0] = 'second';
  await set('wrong again');
  must(await store.rotateKey(ADA));
  await store.previous.forgetUnused('shop', live);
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

test('no value is kept that nobody runs with, and none outlasts a removal', async (t) => {
  const { store, live, set } = await shop(t);
  for (const other of ['a', 'b']) must(await store.set('shop', valuesOf({ other }), ADA));
  assert.equal(await store.previous.has('shop'), false);
  const endings = [
    () => store.previous.forgetUnused('shop', ['another']),
    () => store.removeAll('shop', ADA, ['password']),
    () => store.remove('shop', 'password', ADA),
  ];
  for (const [round, end] of endings.entries()) {
    await set(`value ${round}`);
    assert.equal(await store.previous.has('shop'), true);
    await end();
    assert.equal(await store.previous.has('shop'), false);
  }
  live.pop();
  for (const value of ['down', 'still down']) await set(value);
  assert.equal(await store.previous.has('shop'), false);
});

test('only the latest previous values of a secret are kept', async (t) => {
  const { live, set, valueOf } = await shop(t);
  for (let round = 0; round <= PREVIOUS_LIMIT; round += 1) {
    await set(`value ${round}`);
    live[0] = `activation ${round}`;
  }
  assert.deepEqual([await valueOf('first'), await valueOf('activation 0')], [`value ${PREVIOUS_LIMIT}`, 'value 0']);
});
