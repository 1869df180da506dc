import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { bootSystemd, whyNoSystemd } from '../../proofs/lib/systemd.ts';
import { makeFleet } from './lib/fleet.ts';
import { until } from './lib/until.ts';

const ROOT = fileURLToPath(new URL('../../', import.meta.url));

test('a unit of systemd: programs have a delegated group of their own, and outlive the daemon there', {
  skip: whyNoSystemd() ?? false,
}, async (t) => {
  const fleet = await makeFleet(t);
  const systemd = await bootSystemd(t, { shared: [fleet.work, ROOT], name: fleet.id, unified: true });
  const daemon = `"${ROOT}node_modules/.bin/node" "${ROOT}packages/cli/bin/idunn.mjs" daemon`;
  const environment = `Environment=IDUNN_FLEET=${fleet.directory} PATH=/usr/local/bin:/usr/bin:/bin`;
  await systemd.start(
    'idunn.service',
    `[Service]\nExecStart=${daemon}\n${environment}\nDelegate=yes\nKillMode=process\n`,
  );
  const first = await until(
    () => fleet.client.version(),
    ({ ok }) => ok,
  );
  const { outcome } = await fleet.up('ghostlight');
  assert.equal(outcome.outcome, 'admitted', JSON.stringify(outcome));
  const scope = `/sys/fs/cgroup/system.slice/idunn-${fleet.id}.scope`;
  const programs = async () => (await systemd.run('sh', '-c', `cat ${scope}/idunn-${fleet.id}/*/cgroup.procs`)).trim();
  const before = await programs();
  assert.equal(before.split('\n').length, 2, 'the observer and ghostlight');
  await assert.rejects(systemd.run('ls', `/sys/fs/cgroup/idunn-${fleet.id}`), 'the root group is left alone');
  // With limits a group shares its controllers out: were it the unit's own, systemd could start no other daemon in it.
  await assert.rejects(systemd.run('sh', '-c', 'ls -d /sys/fs/cgroup/system.slice/idunn.service/*/'));
  await systemd.run('systemctl', 'restart', 'idunn.service');
  await until(
    () => fleet.client.version(),
    (next) => next.ok && first.ok && next.value.pid !== first.value.pid,
  );
  assert.equal(await programs(), before);
});
