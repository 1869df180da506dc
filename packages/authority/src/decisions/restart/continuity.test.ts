import assert from 'node:assert/strict';
import { test } from 'node:test';
import { absent, ok, refusal, seen, unknown } from '@idunn/kernel';
import { noContinuity } from '../../records/continuity.ts';
import {
  CANDIDATE,
  correlation,
  INCUMBENT,
  laterBy,
  NEW,
  NOW,
  OLD,
  rows,
  TARGET,
  transaction,
} from '../../testing/samples.ts';
import { effectKey } from '../steps/effect-keys.ts';
import { NOT_READ } from '../steps/evidence.ts';
import { retryDelayMs } from '../steps/steps.ts';
import { dead, evidence } from '../testing/continuity.ts';
import { decideContinuity } from './continuity.ts';
import type { ContinuityEvidence } from './restart-steps.ts';
import { mintOf } from './spare-activation.ts';

const HEAD = transaction({ phase: 'sealed', plan: NEW.subject.plan, subject: null });

test('I10: a process that cannot be observed is reported, and is neither dead nor restarted', () => {
  const decision = decideContinuity(evidence({ process: unknown('no permission') }));
  assert.ok(decision.kind === 'rest');
  assert.equal(decision.concerns[0]?.code, 'admitted-unjudged');
});

test('I1, I3: an admitted process whose lease names another is reported, and left alone', () => {
  assert.deepEqual(decideContinuity(evidence({ rows: NOT_READ })), { kind: 'look', at: 'rows' });
  for (const astray of [seen(rows(7, 'act-newer')), seen(rows(7, null)), absent]) {
    const decision = decideContinuity(evidence({ rows: astray }));
    assert.ok(decision.kind === 'rest' && decision.wakeAtMs !== null);
    assert.deepEqual(
      decision.concerns.map(({ code }) => code),
      ['lease-row-unexpected'],
    );
  }
});

test('I9: a process whose lease went to a dead launch of ours is ended and restarted', () => {
  const left = { rows: seen(rows(7, 'act-restart')), holder: { issued: true, found: absent } };
  const ending = decideContinuity(evidence(left));
  assert.ok(ending.kind === 'act' && ending.effect.kind === 'end-process', ending.kind);
  const { effect } = ending;
  assert.equal(effect.activation, INCUMBENT.document.activation);
  const outcome = ok({ kind: 'gone', proof: 'tree-empty', forced: false });
  const answers = { [effectKey(effect)]: { effect, outcome, atMs: NOW.monotonicMs, attempts: 1 } };
  const next = decideContinuity(dead({ ...left, answers }));
  assert.ok(next.kind === 'persist' && next.begin !== null);
  assert.deepEqual(next.begin.transaction.request, { kind: 'continuity', cause: 'failed' });
  const found = seen(CANDIDATE.handle);
  const held = decideContinuity(evidence({ ...left, holder: { issued: true, found } }));
  assert.equal(held.kind, 'rest', 'whoever it names may live');
  const frozen = { ...HEAD, clock: { ...HEAD.clock, frozenSince: NOW } };
  assert.deepEqual(decideContinuity(evidence({ firstInQueue: frozen, rows: NOT_READ })), { kind: 'look', at: 'rows' });
});

test('I10: a lease row that cannot be read is told and read again, and is no end of what it named', () => {
  const unread = evidence({ rows: unknown('the disk is busy') });
  const decision = decideContinuity(unread);
  assert.ok(decision.kind === 'rest' && decision.wakeAtMs === NOW.monotonicMs + 500);
  assert.deepEqual(
    decision.concerns.map(({ code }) => code),
    ['lease-row-unreadable'],
  );
  const lost = decideContinuity({ ...unread, correlation: absent });
  assert.ok(lost.kind === 'act' && lost.effect.kind === 'publish-expected', 'the observer is told all the same');
});

test('what waits for its turn again hides nothing that is amiss', () => {
  const spare = { activation: 'act-spare', incarnation: INCUMBENT.incarnation, bootId: NOW.bootId };
  const effect = mintOf(INCUMBENT, 'act-spare');
  const outcome = { ok: false, refusal: refusal('activation-start-unknown', 'not now') } as const;
  const answers = { [effectKey(effect)]: { effect, outcome, atMs: NOW.monotonicMs, attempts: 1 } };
  const charged = Array.from({ length: 6 }, () => NOW);
  const record = { ...noContinuity('app'), spare, charged };
  const decision = decideContinuity(evidence({ record, answers }));
  assert.ok(decision.kind === 'rest' && decision.wakeAtMs === NOW.monotonicMs + 5_000 + retryDelayMs(1));
  assert.deepEqual(
    decision.concerns.map(({ code }) => code),
    ['restarted-too-often'],
  );
});

function routed(activation: string): ContinuityEvidence['route'] {
  const at = { host: '127.0.0.1', port: 1 };
  const members = [{ incarnation: INCUMBENT.incarnation, activation, backend: at }];
  const about = { route: 'app', generation: 1, listen: at, protocol: 'http', names: [], certificates: [] } as const;
  return seen({ ...about, members });
}

test('I9: a running stranded replica is replaced if no route leads to it, and kept if one does', () => {
  const left = { ...TARGET, queue: [], stranded: INCUMBENT };
  const decided = (more: Partial<ContinuityEvidence>) => decideContinuity(evidence({ target: left, ...more }));
  assert.deepEqual(decided({}), { kind: 'look', at: 'route' });
  for (const route of [routed('act-dead'), absent]) {
    const ending = decided({ route });
    assert.ok(ending.kind === 'act' && ending.effect.kind === 'end-process', ending.kind);
  }
  const kept = decided({ route: routed('act-old') });
  assert.ok(kept.kind === 'persist' && kept.begin === null, 'only a spare is kept');
  const frozen = { ...HEAD, clock: { ...HEAD.clock, frozenSince: NOW } };
  const unseen = decided({ route: unknown('no answer'), plan: { ...OLD.plan, state: null }, firstInQueue: frozen });
  assert.ok(unseen.kind === 'rest' && unseen.wakeAtMs === NOW.monotonicMs + 1_000);
  const taking = decided({ route: absent, firstInQueue: HEAD });
  assert.ok(taking.kind === 'rest', 'the deployment at work takes it');
  const alone = { ...OLD.plan, route: null };
  assert.ok(decided({ plan: alone }).kind === 'persist');
});

test('I9, F16: who serves without an admission is led to it as it runs, and who was admitted before it leaves', () => {
  const spare = { activation: 'act-spare', incarnation: INCUMBENT.incarnation, bootId: NOW.bootId };
  const target = { ...TARGET, queue: [], stranded: INCUMBENT };
  const present = { state: 'active' as const, epoch: 4, sequence: 2, observedAtMs: 0, fresh: true };
  const disagreements = [{ code: 'incarnation-mismatch' as const, detail: 'It says that it is another.' }];
  const kept = (more: Partial<ContinuityEvidence>): ContinuityEvidence => {
    const about = { target, record: { ...noContinuity('app'), spare }, route: routed('act-old') };
    const e = evidence({ ...about, correlation: seen(correlation(OLD, 'act-old', { present })), ...more });
    const mint = mintOf(INCUMBENT, 'act-spare');
    const outcome = { ok: true as const, value: CANDIDATE.document };
    return { ...e, answers: { [effectKey(mint)]: { effect: mint, outcome, atMs: 0, attempts: 1 } } };
  };
  for (const plan of [OLD.plan, { ...OLD.plan, route: null }]) {
    const led = decideContinuity(kept({ plan }));
    assert.ok(led.kind === 'persist' && led.begin !== null);
    assert.deepEqual([led.begin.activation, led.begin.target], [null, { takenBy: 'tx-fresh', restart: 'tx-fresh' }]);
    const { state, request } = led.begin.transaction;
    assert.deepEqual(request, { kind: 'continuity', cause: 'stranded' });
    assert.ok(state.phase === 'incumbent-fenced');
    const { direction, successor, predecessors, move } = state.passage;
    assert.deepEqual([direction, successor.launch.id, successor.launch.step], ['back', 'act-old', 'current']);
    assert.deepEqual(move?.to, { epoch: 4, activation: 'act-old' });
    assert.deepEqual(predecessors, [INCUMBENT]);
    assert.equal(led.record.streak, 0, 'nothing was restarted');
  }
  const frozen = { ...HEAD, clock: { ...HEAD.clock, frozenSince: NOW } };
  for (const amiss of [
    { rows: seen(rows(5, 'act-other')) },
    { rows: unknown('it cannot be opened') },
    { now: laterBy(OLD.plan.health.freshnessMs + 1), correlation: unknown('the link is down') },
    { firstInQueue: frozen },
    { target: { ...target, draining: ['tx-0'] } },
    // What serves is not led into a handover that would end it (I7).
    { correlation: seen(correlation(OLD, 'act-old', { present, disagreements })) },
    { correlation: seen(correlation(OLD, 'act-old')) },
  ]) {
    const decision = decideContinuity(kept(amiss));
    assert.ok(decision.kind === 'rest', JSON.stringify(amiss));
  }
});

test('nothing is begun while a transaction owns the target', () => {
  const owned = { ...TARGET, queue: [], takenBy: 'tx-1' };
  assert.equal(decideContinuity(dead({ target: owned })).kind, 'rest');
});

test('I4: a lost Expected is published again while a deployment waits, until that publishes its own', () => {
  const waiting = transaction({ phase: 'sealed', plan: NEW.subject.plan, subject: NEW.subject });
  const free = { ...TARGET, takenBy: null, draining: [] };
  const told = decideContinuity(evidence({ correlation: absent, firstInQueue: waiting, target: free }));
  assert.equal(told.kind === 'act' ? told.effect.kind : told.kind, 'publish-expected');
  const speaking = transaction({ phase: 'expected-published', subject: NEW.subject });
  assert.equal(decideContinuity(evidence({ correlation: absent, firstInQueue: speaking, target: free })).kind, 'rest');
});
