// The real decisions and steps over a simulated machine, with crashes around every write and effect.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ok, refusal, refused } from '@idunn/kernel';
import { nextStep } from './decide.ts';
import { type Effects, type PreviewJournal, takeStep } from './lifecycle.ts';
import { NO_PROGRESS, type PreviewMember, type PreviewRecord } from './record.ts';

class Crash extends Error {}

function simulate(seed: number) {
  let state = seed * 7_919;
  const random = () => (state = (state * 48_271) % 2_147_483_647) / 2_147_483_647;
  const machine = { services: new Set<string>(), data: 'none', seeds: 0, serves: '', filledAt: -1 };
  const counts = { crashes: 0, failures: 0, repeats: 0 };
  const operations = new Map<string, string>();
  let [record, isCalm, ids, parts]: [PreviewRecord | undefined, boolean, number, number] = [undefined, false, 0, 1];

  function request(kind: 'push' | 'reset' | 'down'): void {
    const { revision = 0, resets = 0, isRemoved = false, commit = '' } = record?.wish ?? {};
    if (kind === 'down') return void (record &&= { ...record, wish: { ...record.wish, isRemoved: true } });
    const wish = {
      commit: kind === 'push' ? `c${ids++}` : commit,
      revision: revision + 1,
      resets: resets + Number(kind === 'reset' || isRemoved),
      isRemoved: false,
    };
    record = { progress: NO_PROGRESS, ...record, wish } as PreviewRecord;
  }
  /** A moment at which the daemon may die, a request may come, or production may get another part. */
  function moment(): void {
    if (isCalm) return;
    if (random() < 0.04) request((['push', 'push', 'reset', 'down'] as const)[Math.floor(random() * 4)] ?? 'push');
    if (random() < 0.02) parts++;
    if (random() < 0.05) throw new Crash(String(counts.crashes++));
  }
  const fails = () => !isCalm && random() < 0.1 && ++counts.failures > 0;
  const failure = refused(refusal('daemon-failed', 'simulated'));
  function grant({ progress: { members } }: PreviewRecord): void {
    for (const { target } of members) {
      moment();
      assert.ok(
        record?.progress.members.some((one) => one.target === target),
        'I6: a member is recorded first',
      );
      machine.services.add(target);
    }
  }
  const effects: Effects = {
    newOperationId: () => `op${ids++}`,
    members: async () =>
      fails() ? failure : ok(Array.from({ length: parts }, (_, at) => ({ target: `m${at}` }) as PreviewMember)),
    async fill(now) {
      assert.deepEqual([machine.data, machine.services.size], ['none', 0], 'a copy starts from nothing');
      grant(now);
      machine.data = 'half';
      moment();
      if (fails()) return failure;
      Object.assign(machine, { data: 'whole', filledAt: now.wish.resets });
      return ok({ takenAt: '', isScrubbed: true });
    },
    async deploy(now, id) {
      assert.deepEqual([machine.data, machine.filledAt], ['whole', now.wish.resets], 'a branch runs on whole data');
      grant(now);
      counts.repeats += Number(operations.has(id));
      assert.equal(operations.get(id) ?? now.wish.commit, now.wish.commit, 'I12: one id names one commit');
      operations.set(id, now.wish.commit);
      if (fails()) return failure;
      machine.serves = now.wish.commit;
      moment();
      return ok(null);
    },
    async seed(_, begin) {
      await begin();
      assert.equal(machine.seeds++, 0, 'a seed runs once on its data');
      machine.data = 'half';
      moment();
      return fails() ? failure : ok((machine.data = 'whole'));
    },
    async clear({ progress: { members } }) {
      Object.assign(machine, { data: 'half', serves: '' });
      for (const { target } of members) {
        moment();
        if (fails()) return failure;
        machine.services.delete(target);
      }
      return ok(Object.assign(machine, { data: 'none', seeds: 0 }));
    },
  };
  const journalOf = ({ wish }: PreviewRecord): PreviewJournal => ({
    async write(change) {
      moment();
      assert.ok(record);
      const written = (record = { ...record, progress: { ...record.progress, ...change } });
      moment();
      return { ...written, wish };
    },
    async forget() {
      moment();
      if (record?.wish.isRemoved) record = undefined;
    },
  });
  async function settle(limit: number): Promise<void> {
    for (let left = limit; left > 0; left--) {
      const now = record;
      const step = now && nextStep(now);
      if (!now || !step) return;
      await takeStep(step, now, effects, journalOf(now)).catch((error) => assert.ok(error instanceof Crash, error));
    }
  }
  return { machine, counts, request, settle, record: () => record, calm: () => void (isCalm = true) };
}

test('after any crashes, failures and requests, a preview is whole or has left nothing', async () => {
  const totals = { crashes: 0, failures: 0, repeats: 0 };
  for (let seed = 1; seed <= 2_000; seed++) {
    const { machine, counts, request, settle, record, calm } = simulate(seed);
    for (const kind of ['push', 'push', 'reset', 'push'] as const) {
      request(kind);
      await settle(1 + (seed % 7));
    }
    calm();
    await settle(3);
    const left = record();
    assert.equal(left ? nextStep(left) : null, null, `seed ${seed}: three steps settle it`);
    if (left?.progress.failure === null)
      assert.deepEqual([machine.serves, machine.seeds], [left.wish.commit, 1], `seed ${seed}`);
    if (left === undefined || left.progress.stage === 'absent') assert.equal(machine.services.size, 0, `seed ${seed}`);
    request('down');
    await settle(1);
    assert.deepEqual([record(), machine.services.size, machine.data], [undefined, 0, 'none'], `seed ${seed}`);
    for (const name of ['crashes', 'failures', 'repeats'] as const) totals[name] += counts[name];
  }
  assert.ok(
    Object.values(totals).every((count) => count > 100),
    JSON.stringify(totals),
  );
});
