import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Fleet, makeFleet } from './lib/fleet.ts';
import { until } from './lib/until.ts';
import { json, type VersionAnswer, writers } from './lib/world.ts';

const signers = async (fleet: Fleet): Promise<readonly string[]> => {
  const keys = await fleet.client.keys();
  assert.ok(keys.ok);
  return keys.value.keys.flatMap(({ name, keyId }) => (name.startsWith('ghostlight') ? [keyId] : []));
};

const statusOf = async (fleet: Fleet) => {
  const status = await fleet.client.status();
  return status.ok ? status.value.targets.find(({ target }) => target === 'ghostlight') : undefined;
};

/** Kills the daemon as soon as the target's deployment is in a phase. */
async function killIn(fleet: Fleet, pid: number, phase: string): Promise<void> {
  const stop = new AbortController();
  for await (const followed of fleet.client.events({ target: 'ghostlight', signal: stop.signal })) {
    if (followed.kind !== 'event' || followed.event.event !== 'phase' || followed.event.phase !== phase) continue;
    process.kill(pid, 'SIGKILL');
    stop.abort();
  }
}

test('the signer of a running service is replaced, whenever the daemon dies in between', async (t) => {
  const fleet = await makeFleet(t);
  let daemon = await fleet.daemon();
  assert.equal((await fleet.up('ghostlight')).code, 0);
  const [old] = await signers(fleet);
  const before = await json<VersionAnswer>(fleet.url, '/version');

  await t.test('I9: a new signer that is not in service yet keeps nothing from being restarted', async () => {
    const made = await fleet.client.rotateKey('ghostlight');
    assert.ok(made.ok);
    assert.notEqual(made.value.keyId, old);
    process.kill(daemon, 'SIGKILL');
    daemon = await fleet.daemon();
    process.kill(before.pid, 'SIGKILL');
    await until(
      () => statusOf(fleet),
      (now) => now?.health === 'healthy' && now.admitted?.processes[0]?.pid !== before.pid && now.transaction === null,
    );
    const again = await fleet.client.rotateKey('ghostlight');
    assert.deepEqual(again, made, 'the one that waits is answered again');
  });

  await t.test('the deployment of the same commit brings it into service; nobody notices', async () => {
    const load = writers(fleet.url, 2, 20);
    const killed = killIn(fleet, daemon, 'warming').then(async () => void (daemon = await fleet.daemon()));
    const ran = await fleet.idunn('key', 'rotate', 'ghostlight', '--json');
    await killed;
    const { failed } = await load.stop();
    assert.equal(ran.code, 0, ran.out + ran.err);
    assert.match(ran.out.trimEnd().split('\n').at(-1) ?? '', /"outcome":"admitted"/);
    assert.deepEqual(failed.slice(0, 5), []);
    const after = await json<VersionAnswer>(fleet.url, '/version');
    assert.equal(after.revision, before.revision);
    assert.notEqual(after.incarnation, before.incarnation);
    const left = await until(
      () => signers(fleet),
      ({ length }) => length === 1,
    );
    assert.notEqual(left[0], old);
    assert.match((await fleet.idunn('history', 'ghostlight', '-n', '500')).out, /signer .* rotated/);
  });
});
