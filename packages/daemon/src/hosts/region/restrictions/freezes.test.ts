import assert from 'node:assert/strict';
import { chown, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { createStops, uidOf } from '@idunn/authority';
import type { DaemonContext } from '../../../core/context.ts';
import { freezeEntries } from './freezes.ts';

async function member(t: TestContext) {
  const state = await mkdtemp(join(tmpdir(), 'idunn-freezes-'));
  t.after(() => rm(state, { recursive: true }));
  await mkdir(join(state, 'freezes'));
  const { uid, username } = userInfo();
  const steward = { user: uid === 0 ? 'nobody' : username, store: join(state, 'steward.json') };
  const account = await uidOf(steward.user);
  assert.ok(account.kind === 'seen');
  const context = {
    directories: { state },
    machine: { user: { uid } },
    store: { get: async () => null },
    fleet: { last: { fleet: { bindings: new Map([['shop', { binding: { steward } }]]) } } },
  } as unknown as DaemonContext;
  return {
    context,
    entry: async () => (await freezeEntries(context, ['shop'], {}))[0] ?? assert.fail(),
    reading: async () => (await createStops({ state, uid, uidOf }).read('shop', steward)).kind,
    async stewardSets(to: 'engaged' | 'clear') {
      const words = { by: 'ada', reason: 'audit', since: '2026-01-01T00:00:00Z', sequence: 1 };
      await writeFile(
        steward.store,
        JSON.stringify({ schema: 'idunn.freeze/v1', target: 'shop', state: to, ...words }),
      );
      await chown(steward.store, account.value, -1);
    },
  };
}

test("a steward's freeze holds on another member, until the steward clears it there", async (t) => {
  const [web1, web2] = [await member(t), await member(t)];
  await web1.stewardSets('engaged');
  const { found } = await web1.entry();
  assert.ok(found.kind === 'seen');
  assert.equal(await web2.reading(), 'absent');
  assert.ok(await (await web2.entry()).replace(found.value.text));
  assert.deepEqual([await web2.reading(), (await web2.entry()).found], ['seen', found]);
  await web2.stewardSets('clear');
  assert.equal(await web2.reading(), 'absent');
  assert.partialDeepStrictEqual((await web2.entry()).found, { value: { strictness: 0 } });
});

test("I9: the fleet's freeze does not reach a machine before its observer runs", async (t) => {
  const { context } = await member(t);
  assert.deepEqual(await freezeEntries(context, [], { 'freeze/_fleet': { text: '', strictness: 1 } }), []);
});
