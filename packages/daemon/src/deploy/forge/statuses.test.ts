import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import type { EngineApi, TransactionEvent } from '@idunn/authority';
import type { DaemonContext } from '../../core/context.ts';
import { Statuses } from './statuses.ts';

const [LIVE, FIRST, SECOND] = ['a'.repeat(40), 'b'.repeat(40), 'c'.repeat(40)];

/** A service whose transactions are named after their commits. */
function shop(t: TestContext) {
  const target: { admitted: null; down: object; admissions: object[]; waiting?: object } = {
    admitted: null,
    down: { last: { revision: LIVE } },
    admissions: [{ revision: LIVE }],
  };
  const get = async ({ kind }: { kind: string }) => ({
    value: kind === 'target' ? target : { request: { kind: 'up' } },
  });
  const engine = { target: async () => null, transaction: async () => null } as unknown as EngineApi;
  const context = { store: { get } } as unknown as DaemonContext;
  const statuses = new Statuses(context, engine, { of: async (id) => id }, t.signal);
  const reported: string[] = [];
  t.mock.method(statuses, 'report', (...[{ commit, state }, , words = '']: Parameters<Statuses['report']>) => {
    reported.push(`${commit[0]} ${state} ${words}`.trim());
  });
  const end = (transaction: string, outcome: string) =>
    statuses.hear({ event: 'outcome', target: 'shop', transaction, outcome } as TransactionEvent);
  function wait(revision: string) {
    target.waiting = { subject: { revision } };
    return end(revision, 'done');
  }
  return { target, statuses, reported, end, wait };
}

test('a commit that is replaced or discarded while it waits for a look does not stay pending', async (t) => {
  const { target, statuses, reported, wait } = shop(t);
  await wait(FIRST);
  await wait(SECOND);
  delete target.waiting;
  await statuses.hearDiscard('shop');
  assert.deepEqual(reported, [
    'b pending Waiting for a look',
    'b failure Discarded or replaced before it went live',
    'c pending Waiting for a look',
    'c failure Discarded or replaced before it went live',
  ]);
});

test('a commit that goes live after its look only succeeds', async (t) => {
  const { target, reported, end, wait } = shop(t);
  await wait(FIRST);
  delete target.waiting;
  target.down = { last: { revision: FIRST } };
  await end(FIRST, 'admitted');
  assert.deepEqual(reported, ['b pending Waiting for a look', 'b success']);
});
