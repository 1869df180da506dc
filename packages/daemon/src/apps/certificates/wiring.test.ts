import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MachineSilent } from '@idunn/authority';
import type { HistoryDraft } from '@idunn/kernel';
import { FakeTime } from '@idunn/kernel/testing';
import { CertificateKeeper } from './renewer.ts';
import { Wildcards } from './wildcards.ts';
import { wireCertificates } from './wiring.ts';

test('a renewal that is asked for stands in the history of each target of the name, with who asked', async (t) => {
  const name = 'shop.example';
  const kept = { name, targets: ['shop', 'blog'], certificate: null, failure: null, isOrdering: true };
  t.mock.method(CertificateKeeper.prototype, 'look', () => Promise.resolve([kept]));
  t.mock.method(Wildcards.prototype, 'look', () => Promise.resolve([]));
  const entries: HistoryDraft[] = [];
  const commit = ({ history }: { history: HistoryDraft[] }) => (entries.push(...history), { kind: 'committed' });
  const context = {
    fleet: { read: () => ({ faults: [] }) },
    machine: new FakeTime(),
    store: { commit },
    directories: {},
  };
  const [drivers, engine] = [{}, { machineOf: () => 'local' }];
  const certificates = wireCertificates(context as never, drivers as never, engine as never);
  certificates.hear({ event: 'phase', phase: 'removing', target: 'shop' } as never);
  const by = { actor: 'login:ada/page:bo', tenant: 'local' };
  assert.ok((await certificates.renew(name, by)).ok);
  assert.ok(!(await certificates.renew('other.example', by)).ok);
  assert.deepEqual(
    entries.map(({ subject, kind, actor }) => `${subject} ${kind} ${actor}`),
    kept.targets.map((target) => `${target} certificate.asked ${by.actor}`),
  );
});

test('a renewal on a silent machine is not refused as an unknown name', async (t) => {
  t.mock.method(CertificateKeeper.prototype, 'look', () => Promise.reject(new MachineSilent('raven')));
  const context = { fleet: { read: () => ({ faults: [] }) }, machine: new FakeTime(), directories: {} };
  const certificates = wireCertificates(context as never, {} as never, { machineOf: () => 'raven' } as never);
  certificates.hear({ event: 'outcome', outcome: 'admitted', target: 'shop' } as never);
  await assert.rejects(certificates.renew('shop.example', { actor: 'ada', tenant: 'local' }), MachineSilent);
  assert.deepEqual(await certificates.doctor(), []);
});
