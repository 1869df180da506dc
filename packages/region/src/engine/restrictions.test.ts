import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seen } from '@idunn/kernel';
import { KEYS } from '../model/keys.ts';
import type { OwnRestrictions } from '../ports/restrictions.ts';
import { RestrictionSync } from './restrictions.ts';
import { MembersBench } from './testing/bench.ts';

/** A machine with one restriction. Every exchange is made by a new daemon. */
function member(bench: MembersBench, name: string, isPolicy: boolean) {
  const machine = bench.machine(name);
  const ports = bench.portsOf(machine);
  const store = { ...ports.store, list: async () => [...machine.records.values()] };
  let text = 'allowed';
  const replace = async (next: string): Promise<boolean> => Boolean((text = next));
  const restrictions: OwnRestrictions = {
    read: async () => [
      { name: 'kind/shop', found: seen({ text, strictness: isPolicy ? null : Number(text === 'forbidden') }), replace },
    ],
    whyNot: async () => null,
  };
  return async (edited = text): Promise<string> => {
    text = edited;
    const read = await new RestrictionSync({ ...ports, store, restrictions }, name, () => undefined).sync();
    assert.ok(read.ok, JSON.stringify(read));
    return [text, ...Array.from(read.value.behind.values(), ({ code }) => code)].join();
  };
}

async function afterDeletion(isPolicy: boolean) {
  const bench = new MembersBench();
  const [current, stale] = [member(bench, 'web1', isPolicy), member(bench, 'web2', isPolicy)];
  await stale();
  await current();
  assert.equal(await current('forbidden'), 'forbidden');
  bench.bucket.objects.delete(KEYS.restrictions);
  await stale();
  return { current, stale };
}

test('a member that was away lifts nothing by sending a deleted record first, and an operator still can', async () => {
  const { current, stale } = await afterDeletion(false);
  assert.deepEqual([await current(), await stale()], ['forbidden', 'forbidden']);
  assert.deepEqual([await stale('allowed'), await current()], ['allowed', 'allowed']);
});

test('its outdated policy replaces no other', async () => {
  assert.equal(await (await afterDeletion(true)).current(), 'forbidden,policy-conflict');
});
