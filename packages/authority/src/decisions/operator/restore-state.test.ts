import assert from 'node:assert/strict';
import { test } from 'node:test';
import { absent, seen, unknown } from '@idunn/kernel';
import { DEFAULT_CAPABILITIES } from '../../ports/capabilities.ts';
import { noContinuity } from '../../records/continuity.ts';
import { evidence, NOW, OLD, rows, TARGET, transaction } from '../../testing/samples.ts';
import { decide } from '../decide.ts';
import { recordOfAdmission } from '../restart/continuity.ts';
import { follow, refusedWith, written } from '../testing/follow.ts';

const { plan } = OLD.subject;
const request = { kind: 'restore', file: '/backups/app.tar.gz' } as const;
const planned = transaction({ phase: 'planned', plan }, { request });
const backup = { digest: 'sha256:b', takenAt: 'noon', stateSchema: 'events-v1', epoch: 2 };
const restore = { digest: backup.digest, stateSchema: backup.stateSchema, epoch: 9, over: null };
const gone = transaction({ phase: 'stopping', plan, gone: true, restore }, { request });

test('I5: the intent names an epoch above records, rows and backup, also where the rows are unreadable', () => {
  for (const [read, inBackup, epoch] of [
    [seen(rows(20, 'act-old')), 2, 21],
    [seen(rows(4, 'act-old')), 70, 71],
    [unknown('the database is malformed'), 2, TARGET.highestEpoch + 1],
  ] as const) {
    const { state, target } = written(
      planned,
      { rows: read, claim: absent },
      { 'verify-backup': { ...backup, epoch: inBackup } },
    );
    assert.deepEqual(state, { phase: 'stopping', plan, gone: false, restore: { ...restore, epoch } });
    assert.deepEqual(target, { takenBy: planned.id, highestEpoch: epoch });
  }
});

test('F20: a state that another fleet claims is not replaced', () => {
  const claim = {
    schema: 'idunn.owner-claim/v1',
    fleet: 'other',
    target: 'app',
    stateId: 'app',
    highestEpoch: 3,
  } as const;
  const { asked, decision } = follow(planned, { claim: seen(claim) });
  assert.ok(decision.kind === 'persist');
  assert.deepEqual([asked, decision.result?.refusal?.code], [[], 'foreign-claim']);
});

test('I7: no process is stopped for a restore if its release could not start again', () => {
  const given = { claim: absent, capabilities: { ...DEFAULT_CAPABILITIES, checksReleases: true } };
  const verifying = decide(planned, evidence(given));
  assert.ok(verifying.kind === 'act' && verifying.effect.kind === 'verify-backup' && verifying.effect.restarts);
  const checking = { kind: 'check-release', release: OLD.subject.release, added: 'leave', round: planned.id } as const;
  const answers = refusedWith(checking, 'release-altered');
  const { result } = written(planned, { ...given, answers }, { 'verify-backup': backup });
  assert.deepEqual([result?.outcome, result?.refusal?.code], ['rejected', 'release-altered']);
});

test('I10: the target is given back only when the state is known to be whole', () => {
  const asked = decide(gone, evidence({}));
  assert.ok(asked.kind === 'act');
  for (const code of ['restore-unfinished', 'driver-fault'] as const) {
    const decision = decide(gone, evidence({ answers: refusedWith(asked.effect, code) }));
    assert.equal(decision.kind === 'wait' && decision.incident, 'restore-unfinished');
  }
  assert.equal(written(gone, { answers: refusedWith(asked.effect, 'backup-no-space') }).result?.outcome, 'aborted');
});

test('I9: a service that kept dying on its old state is restarted without its back-off', () => {
  const { target, entered } = written(gone, {}, { 'replace-state': { keptIn: ['/backups/old.tar.gz'] } });
  assert.match(entered[0]?.note ?? '', /\/backups\/old\.tar\.gz/);
  const dying = { ...noContinuity('app'), streak: 9, anchor: { ...NOW, monotonicMs: NOW.monotonicMs - 1 } };
  const before = { ...TARGET, admitted: null };
  assert.equal(recordOfAdmission(dying, before, NOW).streak, 9);
  assert.equal(recordOfAdmission(dying, { ...before, ...target }, NOW).streak, 0);
});

test('the warnings of a backup become those of its restore', () => {
  const warnings = ['app.db has an odd index'];
  assert.deepEqual(
    written(planned, { claim: absent }, { 'verify-backup': { ...backup, warnings } }).warnings,
    warnings,
  );
});
