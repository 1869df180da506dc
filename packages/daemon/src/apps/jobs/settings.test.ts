import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseBinding } from '@idunn/config';
import { ok, refusal, refused } from '@idunn/kernel';
import type { SettingsDeps } from '../settings/save.ts';
import { changeJob, listJobSettings } from './settings.ts';

const START = `schema = "idunn.binding/v1"
target = "shop"
[source]
push = true
minimum_revision = "${'a'.repeat(40)}"
[state]
root = "/srv/shop"
`;
const ADD = { job: 'sweep', settings: { service: 'web', schedule: '@daily', command: 'true' } };
const BY = { actor: 'ada', tenant: 'local' };
/** The last check before the edit is the machine's. Its refusal shows that a request has passed the others. */
const REFUSING = { acceptsBound: async () => refused(refusal('agent-not-granted', 'No.')) };

function depsFor(text: string, jobs: object = REFUSING): SettingsDeps {
  const bound = parseBinding(text, '/fleet/bindings/shop.toml');
  assert.ok(bound.ok, JSON.stringify(bound));
  const fleet = { readFor: async () => ok({ fleet: { bindings: new Map([['shop', bound.value]]) } }) };
  const context = { fleet, store: { get: async () => null } };
  return { context, hosts: { on: () => ({ jobs }) }, parts: {} } as unknown as SettingsDeps;
}

async function codeOf(deps: SettingsDeps, isOnPage: boolean): Promise<string | null> {
  const changed = await changeJob(deps, 'shop', ADD, { by: BY, isOnPage });
  return changed.ok ? null : changed.refusal.code;
}

test('I11: the page sets no job in a project that reaches the machine, and says so beforehand', async () => {
  const reaching = depsFor(`${START}[compose]\ngrants = ["root", "host-path:/etc"]`);
  const plain = depsFor(`${START}[compose]\ngrants = ["root"]`);
  assert.deepEqual(
    [await codeOf(reaching, true), await codeOf(reaching, false), await codeOf(plain, true)],
    ['role-insufficient', 'agent-not-granted', 'agent-not-granted'],
  );
  const listed = await listJobSettings(reaching, 'shop');
  assert.match(listed.ok ? (listed.value.lockedOnPage ?? '') : '', /host-path:\/etc.*idunn job add shop/);
});

test('an older agent and a service with a recipe get no job in their binding', async () => {
  assert.equal(await codeOf(depsFor(`${START}[compose]`, {}), false), 'agent-too-old');
  assert.equal(await codeOf(depsFor(START), false), 'request-invalid');
});
