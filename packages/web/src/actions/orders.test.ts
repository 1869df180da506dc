import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import type { BatchPlan, PlanAnswer } from '@idunn/client';
import { batchCancelRequest, batchRequest, commandRequest, stopRequest } from '@idunn/schemas';
import { actionsIn } from './action.ts';
import { stateChanges } from './consequences.ts';
import {
  commandLine,
  completed,
  type Order,
  operationIdAt,
  plainOrder,
  rollbackOrder,
  scaleOrder,
  steerOrder,
  stopOrder,
  upOrder,
} from './orders.ts';

const [SHOP, CACHE] = ['a'.repeat(40), 'b'.repeat(40)] as const;
const operationId = operationIdAt(1_800_000_000_000.5, new Uint8Array(16).fill(7));
const sent = (order: Order, reason = ''): unknown => completed(order, operationId, reason).body;
const batchOf = (commits: Record<string, string>): BatchPlan => ({
  schema: 'idunn.batch-plan/v1',
  parallel: 4,
  reused: [],
  targets: Object.entries(commits).map(([target, commit]) => ({ target, commit, after: [], neededBy: [] })),
});

test('a deployment names the commit that was shown, and those of the providers that it brings', () => {
  const alone = commandRequest.parse(sent(upOrder('shop', SHOP, batchOf({ shop: SHOP }), true)));
  assert.deepEqual(alone, { kind: 'up', target: 'shop', ref: SHOP, noCache: true, operationId });
  const several = upOrder('shop', SHOP, batchOf({ cache: CACHE, shop: SHOP }), false);
  assert.equal(several.path, '/v1/batches');
  assert.deepEqual(
    batchRequest.parse(sent(several)).targets.map(({ ref }) => ref),
    [CACHE, SHOP],
  );
  assert.match(operationId, /^op-01a3185c5000-(?:07){16}$/);
});

test('the daemon’s schemas take every other request, with a pasted reason too', () => {
  const reason = ' two\r\nlines\t';
  const commands = [
    rollbackOrder('shop', `sha256:${'c'.repeat(64)}`),
    scaleOrder('shop', 3),
    plainOrder({ kind: 'down', target: 'shop' }),
    plainOrder({ kind: 'expire', target: 'shop', transaction: 'tx-1' }),
  ];
  for (const order of commands) assert.equal(commandRequest.parse(sent(order, reason)).reason, 'two lines');
  assert.deepEqual(batchCancelRequest.parse(sent(plainOrder({ kind: 'cancel-batch', batch: 'batch:1' }), ' ')), {});
  const hold = stopOrder({ kind: 'hold', verb: 'engage', target: null }, null);
  assert.equal(stopRequest.parse(sent(hold, reason)).state, 'engaged');
  assert.equal(commandLine(hold.words), 'idunn hold engage --fleet');
});

test('a shell reads the shown command as the words that were meant', () => {
  const { words } = completed(scaleOrder('shop', 3), operationId, 'Zoë’s "sale" isn\'t $HOME; `echo`');
  const read = execFileSync('sh', ['-c', `printf '%s\\n' ${commandLine(words)}`], { encoding: 'utf8' });
  assert.deepEqual(read.trimEnd().split('\n'), ['idunn', ...words]);
});

test('a remedy gets a button only for what the dialog does exactly', () => {
  const kinds = (remedy: string) => actionsIn(remedy, 'shop', 'tx-1').map(({ kind, target }) => `${kind} ${target}`);
  assert.deepEqual(kinds('Run `idunn up SERVICE`, idunn up shop or idunn cancel TRANSACTION.'), [
    'up shop',
    'cancel shop',
  ]);
  assert.deepEqual(kinds('idunn freeze clear --fleet, and idunn hold clear shop'), ['freeze null', 'hold shop']);
  assert.deepEqual(kinds('idunn up shop --ref COMMIT, or idunn up shop-two'), []);
  assert.deepEqual(kinds('as grace: idunn freeze clear --store /srv/freeze.json --target-id shop'), []);
});

test('a plan names the migrations that the daemon chose and no others, and which cannot be undone', () => {
  const step = (from: string, to: string, reversible = true) => ({ from: [from], to, reversible, run: {} });
  const told = (migrations: number[] | null) =>
    stateChanges({
      transition: { migrations: [step('v1', 'v2', false), step('v2', 'v3'), step('v3', 'v3')], everyRelease: 2 },
      stateChange: { migration: migrations && { kind: 'migrate', migrations } },
    } as unknown as PlanAnswer).map(({ text, isIrreversible }) => `${isIrreversible ? '! ' : ''}${text.split(':')[0]}`);
  assert.deepEqual(told([0, 1]), ['! v1 → v2', 'v2 → v3']);
  assert.deepEqual(told([1, 2]), ['v2 → v3', 'In every deployment']);
  assert.deepEqual(told(null), []);
});

test('a remedy that names several verbs of a rollout gives a button for each, on its own target only', () => {
  const remedy = 'idunn rollout resume|advance [--all]|abort web';
  assert.deepEqual(
    actionsIn(remedy, 'web').map(({ kind }) => kind),
    ['resume', 'advance', 'abort'],
  );
  assert.deepEqual(actionsIn(remedy, 'shop'), []);
});

test('an advance names its revision, and an abort is taken at any', () => {
  const sent = (verb: 'advance' | 'abort') => completed(steerOrder('web', verb, 7, false), 'op-1', '').body;
  assert.deepEqual(sent('advance'), { revision: 7, operationId: 'op-1' });
  assert.deepEqual(sent('abort'), { operationId: 'op-1' });
});
