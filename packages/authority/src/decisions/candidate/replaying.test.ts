import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pinnedRef } from '@idunn/config';
import { keepingUnchanged } from '@idunn/config/testing';
import { DEFAULT_CAPABILITIES } from '../../ports/capabilities.ts';
import type { TargetRecord } from '../../records/target.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { answered, evidence, NEW, NOW, OLD, TARGET, transaction } from '../../testing/samples.ts';
import { decide } from '../decide.ts';
import type { DeployEvidence } from '../steps/evidence.ts';
import { MIGRATION } from '../testing/migration.ts';
import { replayRequests } from './replaying.ts';

const sealed = transaction({ phase: 'sealed', plan: NEW.subject.plan, subject: NEW.subject });

function stepFor(request: TransactionRecord['request']): string | undefined {
  const decision = decide(
    { ...sealed, request },
    evidence({ capabilities: { ...DEFAULT_CAPABILITIES, replays: true } }),
  );
  return decision.kind === 'act' ? decision.effect.kind : decision.kind === 'persist' ? decision.entered[0]?.note : '';
}

test('only a new build on the same data is tried with real requests', () => {
  assert.equal(stepFor({ kind: 'up', ref: null }), 'replay');
  assert.equal(stepFor({ kind: 'up', ref: pinnedRef(OLD.plan) }), 'replay', 'a restart with new settings');
  assert.equal(stepFor({ kind: 'rollback', to: null }), undefined);
  assert.match(stepFor({ kind: 'up', ref: null, newState: true }) ?? '', /not tried/);
});

const live = { plan: OLD.subject.plan, release: OLD.subject.release };
const REPLAY = { kind: 'replay', subject: NEW.subject, live, migrations: [], from: undefined } as const;
const REHEARSE = { kind: 'rehearse', subject: NEW.subject } as const;

function withRehearsal(
  more: Partial<DeployEvidence>,
  request: TransactionRecord['request'] = { kind: 'up', ref: null },
) {
  const plan = { ...NEW.plan, rehearsal: { timeoutMs: 30_000, copyLimitBytes: 1 } };
  const plans = { ...evidence().plans, [NEW.subject.plan]: plan };
  const capabilities = { ...DEFAULT_CAPABILITIES, replays: true };
  const decision = decide({ ...sealed, request }, evidence({ capabilities, plans, ...more }));
  if (decision.kind === 'act') return decision.effect;
  return decision.kind === 'wait' ? decision.what : decision.kind;
}

test('the rehearsal may send the requests, and the replay then judges the answers', () => {
  assert.partialDeepStrictEqual(withRehearsal({}), { ...REHEARSE, replay: REPLAY });
  const rehearsed = answered([REHEARSE, { tookMs: 1 }]);
  assert.deepEqual(withRehearsal({ answers: rehearsed }), REPLAY);
  assert.equal(withRehearsal({ running: ['replay'], answers: rehearsed }), 'real requests on a copy');
  const replayed = answered([REPLAY, { note: 'tried', warnings: [] }]);
  assert.equal(withRehearsal({ answers: { ...replayed, ...rehearsed } }), 'persist');
});

test('the rehearsal of a rollback sends no requests', () => {
  const effect = withRehearsal({}, { kind: 'rollback', to: null });
  assert.partialDeepStrictEqual(effect, REHEARSE);
  assert.equal(Object.hasOwn(Object(effect), 'replay'), false);
});

test('a rollback past the previous release is replayed, unless the watch asks for it', () => {
  const between = { ...NEW.subject, release: 'sha256:0', revision: 'between' } as const;
  const rollback = { kind: 'rollback', to: NEW.subject.revision } as const;
  function isReplayed(subjects: readonly (typeof NEW.subject)[], actor = 'ada', base: TargetRecord = TARGET): boolean {
    const admissions = subjects.map((subject) => ({ ...subject, transaction: 'tx-1', admittedAt: NOW }));
    const e = evidence({ target: { ...base, admissions }, capabilities: { ...DEFAULT_CAPABILITIES, replays: true } });
    return replayRequests({ ...sealed, request: rollback, actor }, e, NEW.subject).next().done !== true;
  }
  const far = [OLD.subject, between, NEW.subject];
  assert.deepEqual([isReplayed(far), isReplayed(far, 'ada', DOWN)], [true, true]);
  assert.deepEqual([isReplayed([OLD.subject, NEW.subject]), isReplayed(far, 'watch')], [false, false]);
});

test('a release that only scales gets no copy for a replay', () => {
  const plan = { ...NEW.plan, state: keepingUnchanged(NEW.plan.state ?? assert.fail()) };
  const e = evidence({
    capabilities: { ...DEFAULT_CAPABILITIES, replays: true },
    plans: { ...evidence().plans, [NEW.subject.plan]: plan },
  });
  const containers = { replaced: [], notes: [], hasOldSurvived: false };
  const unchanged = { copiedBytes: 0, leftOut: [], migrationMs: 0, changesState: false, changes: [] };
  function isReplayed(copyMs: number): boolean {
    const migration = { ...MIGRATION, database: { ...unchanged, breaksOld: [], breaksNew: [], copyMs, containers } };
    const tx: TransactionRecord = { ...sealed, request: { kind: 'up', ref: pinnedRef(OLD.plan) }, migration };
    return replayRequests(tx, e, NEW.subject).next().done !== true;
  }
  assert.deepEqual([isReplayed(0), isReplayed(20)], [false, true]);
});

const DOWN = {
  ...TARGET,
  admitted: null,
  admissions: [{ ...OLD.subject, transaction: 'tx-last', admittedAt: NOW }],
  down: { last: OLD.subject, actor: 'ada', tenant: 'local', at: NOW },
};

test('a new version of a service that is down is compared with the one that served last', () => {
  const rehearsal = withRehearsal({ target: DOWN });
  assert.partialDeepStrictEqual(rehearsal, { ...REHEARSE, replay: { ...REPLAY, wasDown: true } });
});

test('new code on restored data is judged without the last version, also on a machine where none has served', () => {
  const alone = { ...REPLAY, live: { plan: NEW.subject.plan, release: NEW.subject.release }, isAlone: true };
  for (const before of [DOWN, { ...TARGET, admitted: null, admissions: [] }]) {
    const target = { ...before, restoredAt: NOW };
    assert.partialDeepStrictEqual(withRehearsal({ target }), { ...REHEARSE, replay: alone });
    assert.deepEqual(withRehearsal({ target, answers: answered([REHEARSE, { tookMs: 1 }]) }), alone);
  }
});

test('a start on a part of the data asks, also without a migration', () => {
  const capabilities = { ...DEFAULT_CAPABILITIES, replays: true };
  const plans = {
    ...evidence().plans,
    [NEW.subject.plan]: { ...NEW.plan, rehearsal: { timeoutMs: 1, copyLimitBytes: 1 } },
  };
  const answers = answered([REHEARSE, { tookMs: 1, isPartial: true }]);
  assert.match(
    JSON.stringify(decide(sealed, evidence({ capabilities, plans, answers }))),
    /"consent":"unrehearsed:data\/"/,
  );
});

test('nothing is compared for whoever has stopped a service to go back', () => {
  function warningsOf(target: TargetRecord): readonly string[] {
    const capabilities = { ...DEFAULT_CAPABILITIES, replays: true };
    const { done, value } = replayRequests(sealed, evidence({ target, capabilities }), NEW.subject).next();
    return done === true ? (value?.warnings ?? []) : assert.fail('it was compared');
  }
  const admissions = [...DOWN.admissions, { ...NEW.subject, transaction: 'tx-earlier', admittedAt: NOW }];
  assert.deepEqual(warningsOf({ ...DOWN, admissions }), []);
  assert.deepEqual(warningsOf({ ...DOWN, down: { ...DOWN.down, last: NEW.subject } }), []);
  assert.deepEqual(warningsOf({ ...DOWN, down: { ...DOWN.down, last: null } }), []);
  assert.deepEqual(warningsOf({ ...DOWN, restoredAt: NOW, down: { ...DOWN.down, last: NEW.subject } }), []);
  assert.match(warningsOf({ ...DOWN, admissions: [] }).join(), /not compared with the old one/);
});
