// Today's code uses what scripts/golden-app.ts had each release write. MySQL's tables are in golden-data.test.ts.
import assert from 'node:assert/strict';
import { createPrivateKey } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { loginDigest, loginHash, routeFiles } from '@idunn/drivers';
import { GOLDEN_APP_RELEASES, goldenDirectory } from '@idunn/drivers/testing';
import { ok, ownUser, randomIds, systemClock } from '@idunn/kernel';
import { given } from '@idunn/kernel/testing';
import { passkeys } from '../access/page/passkeys.ts';
import { PeopleStore } from '../access/page/people.ts';
import { SessionStore } from '../access/page/sessions.ts';
import { previewSchema } from '../apps/previews/record.ts';
import { withBuildSecrets } from '../deploy/build-secrets.ts';
import { DeploymentLogs } from '../monitoring/logs/deployment-logs.ts';
import { readChannels } from '../monitoring/notify/channel-file.ts';
import { UsageStore } from '../monitoring/usage/store.ts';
import { goldenFile } from '../testing/golden.ts';
import { contextIn, openGoldenFleet, openGoldenStore } from '../testing/golden-fleet.ts';
import { signWithPasskey } from '../testing/passkey.ts';
import { ALL_KINDS } from './context.ts';
import { openFleet } from './fleet/fleet-source.ts';

const APP_KINDS = `backup-trial build-secrets followed-branches later-incident page-domain page-person person-session
  preview unseen-failure watch`.split(/\s+/);
const HOUR_MS = 3_600_000;

/** The records, and the time of the last entry in their history. */
async function recordsOf(t: TestContext, release: string) {
  const opened = await openGoldenStore(t, release, 'app-records.sqlite', ALL_KINDS);
  const [last = assert.fail()] = await opened.store.history({ newestFirst: true, limit: 1 });
  return { ...opened, writtenMs: last.atMs };
}

for (const release of GOLDEN_APP_RELEASES) {
  const backup = goldenFile(release, 'app-fleet-backup.tar.gz');
  const stateOf = (t: TestContext): string => goldenDirectory(t, goldenFile(release, 'app-state.tar.gz'));
  async function bindingsOf(t: TestContext) {
    const { directory, account } = contextIn(join(goldenDirectory(t, backup), 'state/configuration'));
    return given(await openFleet(directory, account)).last.fleet.bindings;
  }

  test(`an app’s records of ${release} open whole, with a preview that has its bindings and sleeps`, async (t) => {
    const { store, kinds } = await recordsOf(t, release);
    assert.deepEqual(
      kinds.filter((kind) => APP_KINDS.includes(kind)),
      APP_KINDS,
    );
    const { name, ref, progress } = previewSchema.parse((await store.list('journal', 'preview'))[0]?.value);
    assert.deepEqual([ref, progress.stage, progress.data?.isScrubbed], ['refs/heads/coupons', 'ready', true]);
    const bindings = await bindingsOf(t);
    assert.deepEqual(
      progress.members.map(({ target }) => bindings.get(target)?.binding.preview_of),
      ['shop', 'shop'],
    );
    const { replica } = await (await openGoldenFleet(t, backup)).admitted(name);
    const routes = routeFiles({ stateFile: join(stateOf(t), 'router.json'), logFile: '' });
    const sleep = { phase: 'asleep', activations: [replica.document.activation] };
    assert.partialDeepStrictEqual(routes.read(name), { noindex: true, sleep });
  });

  test(`a person of ${release} keeps the session, and logs in with the passkey`, async (t) => {
    const { store, writtenMs } = await recordsOf(t, release);
    const { origin, key, cookie, passkey } = JSON.parse(readFileSync(goldenFile(release, 'browser.json'), 'utf8'));
    const deps = { store, clock: { ...systemClock(), wallMs: () => writtenMs }, ids: randomIds };
    const sessions = new SessionStore(deps);
    const bo = { roles: ['steward:shop'], person: { name: 'Bo', role: 'developer', services: ['shop'] } };
    assert.partialDeepStrictEqual(await sessions.find({ origin, key, cookies: [cookie] }), bo);

    const people = new PeopleStore(deps, sessions);
    const gate = passkeys(deps, people);
    const { challenge } = given(await gate.challenge(origin, undefined)).options as { challenge: string };
    const request = signWithPasskey('laptop', createPrivateKey({ key: passkey, format: 'jwk' }), { challenge, origin });
    assert.partialDeepStrictEqual(given(await gate.logIn(origin, request)).record, bo);
    const invited = await people.inTurn((all) => all.filter((one) => people.describe(one, origin).invitedUntil));
    assert.deepEqual(
      invited.map(({ name, role }) => [name, role]),
      [['Cy', 'admin']],
    );
  });

  test(`a visitor’s password and the mark of a build’s secrets of ${release} still match`, async (t) => {
    const hash = (await bindingsOf(t)).get('shop')?.binding.route?.password?.hash ?? assert.fail();
    assert.equal(await loginHash(loginDigest('guest:open sesame'), hash.split(':')[1] ?? ''), hash);
    const fleet = await openGoldenFleet(t, backup);
    const { store, key } = fleet;
    const { plan } = await fleet.admitted('shop');
    const planWith = async (secret: string) =>
      given(await withBuildSecrets({ store, authority: key }, plan, async () => ok(Buffer.from(secret))));
    assert.equal(await planWith('a-licence'), plan);
    assert.notEqual(await planWith('another'), plan);
  });

  test(`the channels, usage and deployment logs of ${release} are read`, async (t) => {
    const state = stateOf(t);
    assert.deepEqual(given(await readChannels(join(state, 'notify.json'), ownUser().uid)), [
      { name: 'team', kind: 'mattermost', url: 'http://127.0.0.1:9000/hooks/team', to: [], deployments: true },
      { name: 'webhook', kind: 'webhook', url: 'http://127.0.0.1:9000/pager', to: [], deployments: false },
    ]);

    const untilMs = (await recordsOf(t, release)).writtenMs + HOUR_MS;
    const usage = new UsageStore(join(state, 'usage'), assert.ifError);
    // A range of more than a day comes from the file's second ring.
    for (const rangeMs of [2 * HOUR_MS, 48 * HOUR_MS]) {
      const { samples } = await usage.read('shop', { untilMs, rangeMs }, untilMs);
      assert.equal(
        samples.reduce((sum, { requests = 0 }) => sum + requests, 0),
        2,
      );
    }

    const logs = new DeploymentLogs(join(state, 'deployment-logs'), assert.ifError);
    const events = readdirSync(join(state, 'deployment-logs/shop')).flatMap((id) => logs.read('shop', id));
    assert.equal(events.filter((one) => one.event === 'progress' && one.text.includes('all is well')).length, 3);
  });
}
