import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ok, refused } from '@idunn/kernel';
import { notAttached } from '../machines/refusals.ts';
import { type ForwardingRecord, forwardingUses } from './forwarding-record.ts';
import { stopForwarding } from './traffic.ts';

const FROM_OLD: ForwardingRecord = {
  schema: 'idunn.service-forwarding-record/v1',
  target: 'shop',
  to: 'new',
  machines: [{ machine: 'old', untilMs: 2 }],
  visitors: [],
};

/** Stops the forwarding of `shop`, which has moved from `old` to `new`. */
async function stopWith(stored: ForwardingRecord | undefined, silent: readonly string[]) {
  let record = stored;
  const ended: string[] = [];
  const forwardingOn = (machine: string) => ({
    end: async (_: string, part: string) =>
      silent.includes(machine) ? refused(notAttached(machine)) : ok(ended.push(`${machine} ${part}`)),
  });
  const update = async (_: string, change: (now: typeof record) => typeof record) => (record = change(record));
  const deps = {
    context: { machine: { clock: { wallMs: () => 1 } }, machines: { entry: () => null } },
    engine: { machineOf: () => 'new' },
    drivers: {
      hosts: { on: (machine: string) => ({ forwarding: forwardingOn(machine) }) },
      moves: { forwardings: { get: () => record, update } },
    },
  };
  const outcome = await stopForwarding(deps as never, 'shop', ['old', 'new']);
  return { outcome, ended, record };
}

test('the new machine revokes the key, so a silent old machine is no obstacle', async () => {
  const { outcome, ended, record } = await stopWith(FROM_OLD, ['old']);
  assert.deepEqual([outcome, ended.includes('new incoming'), record], [ok(['old']), true, undefined]);
});

test('if neither machine answers, the forwarding is still on record', async () => {
  const { outcome, record } = await stopWith(FROM_OLD, ['old', 'new']);
  assert.deepEqual([outcome, record], [refused(notAttached('old')), FROM_OLD]);
});

test('it also ends a hold that the move could not end', async () => {
  const { outcome, ended } = await stopWith(undefined, []);
  assert.deepEqual([outcome, ended.includes('old outgoing')], [ok([]), true]);
});

test('a forwarding prevents the return to a release without it, until its time is over', () => {
  assert.match(forwardingUses([FROM_OLD], 1)[0]?.remedy ?? '', /idunn move shop --stop-forwarding/);
  assert.deepEqual(forwardingUses([FROM_OLD], 2), []);
});
