import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seen } from '@idunn/kernel';
import type { DeployState } from '../../records/transaction.ts';
import { laterBy, NEW, NOW, rows, TARGET, transaction } from '../../testing/samples.ts';
import type { DeployEvidence } from '../steps/evidence.ts';
import { abortOf, follow, refusedWith, written } from '../testing/follow.ts';
import { withDatabase } from '../testing/migration.ts';
import { HOMES, REGIONAL as plans } from '../testing/region.ts';

const { subject } = NEW;
const arrival = (state: DeployState) =>
  transaction(state, { request: { kind: 'arrive', stamp: 3, subject, withinMs: 900 } });
const planned = arrival({ phase: 'planned', plan: subject.plan });
const publishing = arrival({ phase: 'expected-published', subject });
const empty = { ...TARGET, admitted: null, move: planned.id };
const at = (more: Partial<DeployEvidence> = {}) => ({
  plans,
  home: HOMES.moving,
  target: empty,
  others: seen([]),
  ...more,
});
const adopted = { 'adopt-lease': rows(3_000_007, null) };

test('I1: an arrival first stops whatever is on duty or runs unrecorded', () => {
  const phases = [{}, { target: { ...TARGET, move: planned.id } }, { others: seen([{ activation: 'act-x', pid: 7 }]) }];
  assert.deepEqual(
    phases.map((more) => written(planned, at(more)).state.phase),
    ['expected-published', 'stopping', 'stopping'],
  );
});

test('a repeat finds the arrival of its stamp done', () => {
  const target = { ...TARGET, move: planned.id, arrival: { transaction: 'tx-0', stamp: 3, at: NOW } };
  assert.equal(written(planned, at({ target })).result?.outcome, 'unchanged');
});

test('I5: the rows are taken over before the launch, and the records learn their epoch', () => {
  const { state, target } = written(publishing, at(), adopted);
  assert.deepEqual([state.phase, target?.highestEpoch], ['activation-issued', 3_000_007]);
});

test('data of a schema that the release does not accept starts nothing', () => {
  const newer = { journal: { ...rows(3_000_000, null)['journal'], stateSchema: 'events-v9' } };
  assert.equal(abortOf(publishing, at(), { 'adopt-lease': newer }), 'aborted: state-moved-on');
});

test('R1: an arrival ends without its stamp, at its deadline, and for a later move', () => {
  const causes = [
    [{ home: HOMES.elsewhere }, 'service-elsewhere'],
    [{ home: HOMES.unclaimed }, 'home-unknown'],
    [{ home: { kind: 'here', stamp: 4 } }, 'move-interrupted'],
    [{ target: { ...empty, move: 'tx-leave' } }, 'move-interrupted'],
    [{ now: laterBy(900) }, 'arrival-overdue'],
  ] as const;
  for (const [more, code] of causes) assert.equal(abortOf(publishing, at(more)), `aborted: ${code}`);
});

test('only the first deployment of a service that moved while it was down takes its rows over', () => {
  const deploying = transaction({ phase: 'expected-published', subject });
  const adopts = (more: Partial<DeployEvidence>) =>
    follow(deploying, at({ home: HOMES.here, ...more }), adopted).asked.includes('adopt-lease');
  const cases = [
    {},
    { target: { ...empty, highestEpoch: 3_000_001 } },
    { target: TARGET },
    { others: seen([{ activation: 'act-x', pid: 7 }]) },
  ];
  assert.deepEqual(cases.map(adopts), [true, false, false, false]);
});

test('I15: that deployment ends if a server’s database cannot be adopted, and goes on with other stores', () => {
  const deploying = transaction({ phase: 'expected-published', subject });
  const answers = refusedWith({ kind: 'adopt-lease', plan: subject.plan, epoch: 3_000_000 }, 'store-missing');
  const e = at({ home: HOMES.here, answers });
  assert.equal(written(deploying, e).state.phase, 'activation-issued');
  const inServer = { ...plans, [subject.plan]: withDatabase(plans[subject.plan] ?? assert.fail()) };
  assert.match(abortOf(deploying, { ...e, plans: inServer }), /store-missing/);
});
