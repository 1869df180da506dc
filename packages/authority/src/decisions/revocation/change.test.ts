import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Digest } from '@idunn/kernel';
import type { ReleaseRecord } from '../../records/release.ts';
import { NEW, NOW, OLD } from '../../testing/samples.ts';
import { releaseRecordOf, SECURITY } from '../testing/revocation.ts';
import { changeBuildStatus } from './change.ts';

const serves = (replacement: Digest | null) => [
  { target: 'web', role: 'serves', plan: NEW.subject.plan, replacement } as const,
];

function after(record: ReleaseRecord, verb: 'revoke' | 'retire', inUse?: 'stop' | 'replace', uses = serves(null)) {
  const next = changeBuildStatus(
    record,
    { ...SECURITY, build: '', verb, inUse },
    { uses, now: NOW, operation: 'op-1' },
  );
  if (!next.ok) return next.refusal.code;
  return next.value === record ? 'unchanged' : [next.value.state, next.value.replacing?.operation].join(' ').trim();
}

test('a build that serves is revoked only with --stop, or with --replace where another can take over', () => {
  const admitted = releaseRecordOf(NEW, 'admitted');
  assert.equal(after(admitted, 'revoke', undefined, []), 'revoked');
  assert.equal(after(admitted, 'revoke'), 'release-in-use');
  assert.equal(after(admitted, 'revoke', 'stop'), 'revoked');
  assert.equal(after(admitted, 'revoke', 'replace'), 'release-not-replaced');
  assert.equal(after(admitted, 'revoke', 'replace', serves(OLD.subject.build)), 'retired op-1');
});

test('a repeat changes nothing, --stop overtakes a --replace, and retire takes no revocation back', () => {
  const replacing = { ...releaseRecordOf(NEW, 'retired'), replacing: { operation: 'op-0' } };
  assert.deepEqual(
    [after(replacing, 'revoke', 'replace'), after(replacing, 'revoke', 'stop')],
    ['unchanged', 'revoked'],
  );
  const revoked = releaseRecordOf(NEW, 'revoked');
  assert.deepEqual([after(revoked, 'revoke'), after(revoked, 'retire')], ['unchanged', 'release-revoked']);
});

test('the operator’s repeat of a tenant’s command becomes the operator’s, so the tenant cannot take it back', () => {
  const replacing = { ...releaseRecordOf(NEW, 'retired'), replacing: { operation: 'op-0' } };
  const cases = [
    [releaseRecordOf(NEW, 'revoked'), 'revoke'],
    [releaseRecordOf(NEW, 'retired'), 'retire'],
    [replacing, 'revoke'],
  ] as const;
  const fresh = { uses: serves(OLD.subject.build), now: NOW, operation: 'op-1' };
  for (const [before, verb] of cases) {
    const record = { ...before, actor: 'socket:ci', tenant: 'acme' };
    const by = (tenant: string) =>
      changeBuildStatus(record, { ...SECURITY, tenant, build: '', verb, inUse: 'replace' }, fresh);
    assert.deepEqual(by('acme'), { ok: true, value: record });
    assert.deepEqual(by('local'), { ok: true, value: { ...record, ...SECURITY, tenant: 'local', at: NOW } });
  }
});
