// The off-site backups of a project whose data is large for its disk.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { globSync, statSync } from 'node:fs';
import { mkdir, readdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { endFleet } from '../../scripts/lib/end-fleet.mjs';
import { docker, enterComposeHost, hostFile } from './lib/compose-host.ts';
import { projectAt, removeContainers } from './lib/compose-project.ts';
import { liveGuestbook, shown, sign } from './lib/guestbook.ts';
import { addAwkwardFiles, NO_RESTIC, putResticOnPath, treeOf } from './lib/restic.ts';

const skip = (await enterComposeHost()) || NO_RESTIC;
putResticOnPath();

const DATA_MB = 240;
const SIZES = /needs (about )?\d+ MiB in .*; \d+ MiB are free/;
/** No second build gives the same image. */
const STAMPED = `FROM busybox
COPY www /www
RUN head -c 16 /dev/urandom | md5sum > /www/stamp
CMD ["httpd", "-f", "-h", "/www"]
`;

/** Leaves out the number of links, which each backup of a large folder raises. */
const contentOf = (directory: string): string[] => treeOf(directory).map((line) => line.replace(/(:\d+) \d+ /, '$1 '));

test('a project that fills 60 % of its disk comes back from the bucket, with its image', { skip }, async (t) => {
  const mounted = new Set<string>();
  const unmount = (directory: string) => mounted.delete(directory) && execFileSync('umount', ['--lazy', directory]);
  t.after(() => void [...mounted].map(unmount));
  async function mountDisk(directory: string, megabytes: number): Promise<void> {
    await mkdir(directory, { recursive: true });
    execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${megabytes}m,mode=0755`, 'tmpfs', directory]);
    mounted.add(directory);
  }

  const old = await liveGuestbook(t, { 'web/Dockerfile': STAMPED });
  const { fleet } = old;
  const project = projectAt(fleet, 'guestbook', fleet.work);
  const stamp = async () => (await fetch(`${await project.url()}/stamp`)).text();
  async function fails(...words: string[]): Promise<string> {
    const { code, out, err } = await project.idunn(...words);
    assert.notEqual(code, 0, out);
    return err + out;
  }
  // After a restore without code, the data belongs to another commit than the one that a new server deploys.
  const earlier = hostFile('earlier.tar.gz');
  await old.must('backup', 'guestbook', '--to', earlier);
  await old.commit({ 'web/NOTES': 'a later commit' });
  await old.must('up', 'guestbook');
  await old.must('restore', 'guestbook', '--from', earlier);
  const [root, key] = [await old.stateRoot(), hostFile('offsite.key')];
  const [photos, access] = [join(root, 'data/volumes/entries/photos'), [hostFile('bucket'), '--key', key]];
  await addAwkwardFiles(photos, { isExact: true });
  for (let at = 0; at < DATA_MB / 10; at++) await writeFile(join(photos, `${at}.jpg`), randomBytes(10 * 2 ** 20));
  const [tree, builtStamp] = [contentOf(photos), await stamp()];
  assert.match(builtStamp, /^[0-9a-f]{32}/);
  await old.must('offsite', 'init', ...access);

  const events = await fleet.client.followOffsiteBackup({});
  assert.equal(events.ok && (await Array.fromAsync(events.value)).at(-1)?.schema, 'idunn.offsite/v1');

  await t.test('without room for a second copy, a test restore reads the snapshot, and a restore refuses', async () => {
    const file = hostFile('guestbook.tar.gz');
    await old.must('backup', 'guestbook');
    await old.must('backup', 'guestbook', '--to', file);
    const [scratch = ''] = globSync([join(fleet.work, '{*,*/*,*/*/*}/.copies')]);
    await mountDisk(scratch, 60);
    const tried = await fails('backup', 'guestbook', '--try');
    assert.match(tried, SIZES);
    assert.match(tried, /restic read all \d+ MiB of guestbook_\S+ back, and every hash matches/);
    for (const words of [
      ['restore', 'guestbook', '--from', file],
      ['offsite', 'fetch', 'guestbook', '--key', key, '--to', scratch],
    ]) {
      const refusal = await fails(...words);
      assert.match(refusal, SIZES);
      assert.match(refusal, /--path/);
    }
    assert.deepEqual([await readdir(scratch), await shown(old)], [[], 'one: first']);
    unmount(scratch);
    await rm(file);
  });

  await endFleet({ fleet: fleet.directory, runtime: fleet.runtime, graceMs: 0 });
  await removeContainers(fleet);
  await docker('system', 'prune', '--all', '--volumes', '--force');
  execFileSync('chmod', ['-R', 'u+w', fleet.work]);
  for (const name of await readdir(fleet.work)) await rm(join(fleet.work, name), { recursive: true });

  await mountDisk(root, DATA_MB - 20);
  assert.match(await fails('offsite', 'restore', ...access, '--yes', '--no-setup'), SIZES);
  assert.deepEqual(await readdir(root), []);

  execFileSync('mount', ['-o', `remount,size=${DATA_MB / 0.6}m`, root]);
  await project.must('offsite', 'restore', ...access, '--yes', '--no-setup');
  assert.deepEqual(contentOf(photos), tree);
  assert.equal(statSync(join(photos, 'second name')).ino, statSync(join(photos, 'my photo ü.jpg')).ino);
  assert.equal(await stamp(), builtStamp);
  await sign(project, 'second');
  assert.equal(await shown(project), 'one: first second');
  assert.deepEqual(globSync('.idunn-{fetched,images}', { cwd: root }), []);
  await project.must('offsite', 'backup');
});
