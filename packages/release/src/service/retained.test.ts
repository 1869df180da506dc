import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Binding, HostFacts } from '@idunn/config';
import { binding, examplePlan, fleetOf, hostFacts } from '@idunn/config/testing';
import { digestBytes, ok, refusal, refused, seen } from '@idunn/kernel';
import type { ReleaseServicePorts } from './ports.ts';
import { checkRetained } from './retained.ts';

const plan = examplePlan();

/** What the check comes to while the origin refuses every commit. */
async function checked(source: Partial<Binding['source']>, host: Partial<HostFacts> = {}): Promise<string> {
  const sealed = binding();
  const bound = { ...sealed, binding: { ...sealed.binding, source: { ...sealed.binding.source, ...source } } };
  const ports = {
    machine: 'local',
    fleet: () => fleetOf(bound),
    host: { look: () => Promise.resolve(hostFacts(host)) },
    served: () => Promise.resolve(null),
    releases: { verify: () => Promise.resolve(ok({})) },
  } as unknown as ReleaseServicePorts;
  const origin = () => Promise.resolve(refused(refusal('source-commit-missing', 'It is not there.')));
  const outcome = await checkRetained(
    ports,
    { plan, release: digestBytes('release') },
    new AbortController().signal,
    origin,
  );
  return outcome.ok ? 'ok' : outcome.refusal.code;
}

test('the origin is asked only if the binding’s origin, ref or minimum revision has moved', async () => {
  assert.equal(await checked({}), 'ok');
  assert.equal(await checked({ minimum_revision: plan.source.commit }), 'ok');
  for (const moved of [{ minimum_revision: '9'.repeat(40) }, { ref: 'refs/heads/next' }, { origin: '/srv/other' }]) {
    assert.equal(await checked(moved), 'source-commit-missing');
  }
});

test('I2: a release comes back neither under another interpreter nor with a signer that was replaced', async () => {
  const interpreters = { '/usr/bin/node': seen(digestBytes('a newer node')) };
  assert.equal(await checked({}, { interpreters }), 'interpreter-changed');
  assert.equal(await checked({}, { signer: seen({ keyId: 'ed25519:01', publicKey: 'AA==' }) }), 'grant-withdrawn');
});
