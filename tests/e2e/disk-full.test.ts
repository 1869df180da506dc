import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { type Fleet, makeFleet, refusalOf } from './lib/fleet.ts';
import { until } from './lib/until.ts';
import { IS_ROOT } from './lib/users.ts';

const DISK_BYTES = 48 * 1024 * 1024;

/** A running fleet that has one of its directories on a small disk. */
async function onSmallDisk(t: TestContext, directory: string) {
  let unmount = (): void => {};
  const fleet = await makeFleet({
    get passed() {
      return t.passed;
    },
    diagnostic: (text) => t.diagnostic(text),
    after: (remove) =>
      t.after(async () => {
        await fleet.end();
        unmount();
        await remove();
      }),
  });
  const disk = join(fleet.work, directory);
  await mkdir(disk, { recursive: true });
  execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${DISK_BYTES},mode=0700`, 'tmpfs', disk]);
  unmount = () => void execFileSync('umount', ['--lazy', disk]);
  await fleet.daemon();
  assert.equal((await fleet.up('ghostlight')).code, 0);
  const ballast = join(disk, 'ballast');
  return {
    fleet,
    named: `the disk of ${disk} is full`,
    fill: () => assert.rejects(writeFile(ballast, Buffer.alloc(DISK_BYTES, 1)), /ENOSPC/),
    free: () => rm(ballast),
    incidents: async (): Promise<{ code: string; detail: string }[]> =>
      JSON.parse((await fleet.idunn('incidents', '--json')).out).incidents,
  };
}

test('a build on a full disk is refused with the name of the disk', { skip: !IS_ROOT }, async (t) => {
  const { fleet, named, fill, free, incidents } = await onSmallDisk(t, 'releases');
  await fleet.commit({ 'note.txt': 'two' });
  await fill();
  const { reason, remedy } = refusalOf((await fleet.up('ghostlight')).outcome);
  assert.ok(reason.includes(named), reason);
  assert.match(remedy, /^Free space/);
  await until(incidents, (all) => all.some(({ code, detail }) => code === 'disk-full' && detail === named));
  await free();
  assert.equal((await fleet.up('ghostlight')).code, 0);
  await until(incidents, (all) => all.length === 0);
});

/** `idunn up`, with what it has printed so far. */
function watchUp(fleet: Fleet) {
  const child = spawn(process.execPath, [fleet.command, '--fleet', fleet.directory, 'up', 'ghostlight']);
  const up = { said: '', ended: once(child, 'close') };
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (up.said += text));
  return up;
}

test('if the observer meets the full disk first, the disk is named', { skip: !IS_ROOT }, async (t) => {
  const { fleet, named, fill, free, incidents } = await onSmallDisk(t, 'state/observer');
  await fleet.commit({ 'note.txt': 'two' });
  await fill();
  const up = watchUp(fleet);
  const open = await until(incidents, (all) => all.some(({ detail }) => /full; the observer does not/.test(detail)));
  assert.ok(open.every(({ code }) => code !== 'observer-unreachable'));
  await until(() => up.said.includes(named), Boolean);
  assert.doesNotMatch(up.said, /restart observer/);
  await free();
  await up.ended;
  assert.equal((await fleet.up('ghostlight')).code, 0);
  await until(incidents, (all) => all.length === 0);
});

test('if the daemon meets it in a deployment, up says so and goes on later', { skip: !IS_ROOT }, async (t) => {
  const { fleet, fill, free } = await onSmallDisk(t, 'state');
  await fleet.commit({ 'note.txt': 'two' });
  await fleet.idunn('freeze', 'engage', 'ghostlight', '--reason', 'until the disk is full');
  const up = watchUp(fleet);
  await until(() => up.said.includes('until the disk is full'), Boolean);
  await fill();
  await rm(join(fleet.work, 'state/freezes/ghostlight.json'));
  await until(() => /record store, which is full.*Free space/.test(up.said), Boolean);
  await free();
  assert.deepEqual(await up.ended, [0, null]);
});
