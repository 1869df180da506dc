import assert from 'node:assert/strict';
import { test } from 'node:test';
import { refusal } from '@idunn/kernel';
import { aClaim, aPeer } from './testing/peers.ts';
import { memberTroubles, type TroubleFacts } from './troubles.ts';
import { machineView, serviceView } from './view.ts';

function factsOf(silentMs: number, { answers = false, claims = [aClaim('shop', 'web2')] } = {}): TroubleFacts {
  const peers = [aPeer('web1'), aPeer('web2', { silentMs })];
  const facts = { peers, claims, ends: [], unread: new Set<string>(), routerAnswers: new Map([['web2', answers]]) };
  const view = {
    name: 'fra',
    machine: 'web1',
    standing: 'present',
    bucket: { answerMs: 30, awayForMs: null, problem: null },
    headroomBytes: 0,
    machines: peers.map((peer) => machineView(peer, facts)),
    services: claims.map((claim) => serviceView(claim, facts)),
  } as const;
  return { view, displaced: null, refusals: [null], unreadable: [], faults: [null], endFailures: new Map() };
}

test('a silence is a trouble after 30 s, when a service waits for it', () => {
  assert.deepEqual(memberTroubles(factsOf(29_000)), []);
  assert.deepEqual(memberTroubles(factsOf(60_000, { claims: [] })), []);
  const endFailures = new Map([['web2', { because: 'i-1 is stopped' }]]);
  const detail =
    'web2 is silent but not confirmed off, so nobody takes shop. The end driver proved nothing: i-1 is stopped.';
  assert.deepEqual(memberTroubles({ ...factsOf(30_000), endFailures }), [
    { subject: 'web2', code: 'machine-silent', detail },
  ]);
  assert.match(memberTroubles(factsOf(30_000, { answers: true }))[0]?.detail ?? '', /its router answers/);
});

test('whatever keeps this machine from its part is a trouble', () => {
  const facts = factsOf(0);
  const troubles = memberTroubles({
    ...facts,
    view: { ...facts.view, bucket: { answerMs: null, awayForMs: 30_000, problem: 'timeout' } },
    displaced: 'Declared ended.',
    refusals: [refusal('copied-machine', 'A copy.')],
    unreadable: ['members/web9'],
    faults: ['TypeError'],
  });
  assert.deepEqual(
    troubles.map(({ code }) => code),
    ['machine-displaced', 'copied-machine', 'engine-fault', 'bucket-unreachable', 'region-format'],
  );
});
