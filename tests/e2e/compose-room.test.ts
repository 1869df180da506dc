// A project whose data is large for its disk.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, globSync, readFileSync } from 'node:fs';
import { mkdir, readdir, readFile, stat, statfs, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { enterComposeHost } from './lib/compose-host.ts';
import { addProject, composeFleet, type Project } from './lib/compose-project.ts';
import { GUESTBOOK, GUESTBOOK_COMPOSE, guestbookPage, shown, sign, whenShown } from './lib/guestbook.ts';
import { until } from './lib/until.ts';

const skip = await enterComposeHost();

const NO_BACKUP = /took no backup before this deployment/;
const SIZES = /needs \d+ MB in .*; \d+ MB are free/;

const inSidecar = async (project: Project, line: string): Promise<string> => {
  const { code, out, err } = await project.idunn('exec', 'guestbook', 'sidecar', '--', 'sh', '-c', line);
  assert.equal(code, 0, err);
  return out;
};

/** A live guestbook with a photo of `photoMb`, whose data has a disk of `diskMb` to itself. */
async function onSmallDisk(t: TestContext, diskMb: number, photoMb: number, files = {}) {
  let unmount = (): void => {};
  t.after(() => unmount());
  const fleet = await composeFleet(t);
  const disk = join(fleet.directory, 'data');
  await mkdir(disk, { recursive: true });
  execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${diskMb}m,mode=0755`, 'tmpfs', disk]);
  unmount = () => void execFileSync('umount', ['--lazy', disk]);
  const daemon = await fleet.daemon();
  const project = await addProject(fleet, 'guestbook', { ...GUESTBOOK, ...files });
  await project.firstUp();
  const root = await project.stateRoot();
  assert.equal(dirname(root), disk);
  await until(
    () => project.must('backup', 'guestbook', '--list'),
    (listed) => /UTC +scheduled/.test(listed),
    { againMs: 500 },
  );
  await sign(project, 'first');
  await inSidecar(project, `cd /entries; head -c ${photoMb * 1_024 ** 2} /dev/urandom > photo && chown 7:8 photo`);
  const freeMb = async (): Promise<number> => statfs(disk).then(({ bavail, bsize }) => (bavail * bsize) / 1_024 ** 2);
  return { project, daemon, root, freeMb };
}

test('data that fits only once is started, deployed at the operator’s risk, and rolled back', { skip }, async (t) => {
  const { project, freeMb } = await onSmallDisk(t, 200, 80);
  await project.must('down', 'guestbook');
  assert.match(await project.must('up', 'guestbook'), NO_BACKUP);
  assert.equal(await shown(project), 'one: first');

  await project.commit(guestbookPage('two'));
  const { code, err, out } = await project.idunn('up', 'guestbook');
  assert.notEqual(code, 0);
  assert.match(err + out, SIZES);
  assert.match(err + out, /--accept\s+no-undo/);
  assert.equal(await shown(project), 'one: first');

  assert.match(await project.must('up', 'guestbook', '--without-undo'), NO_BACKUP);
  assert.equal(await shown(project), 'two: first');
  assert.match(await project.must('rollback', 'guestbook'), NO_BACKUP);
  assert.equal(await shown(project), 'one: first');

  assert.match((await project.idunn('backup', 'guestbook')).err, SIZES);
  assert.ok((await freeMb()) > 115, 'nothing keeps a part of a copy');
});

/** The old website cannot start on migrated data. The new one starts only on a copy, which has no default route. */
const websiteUnless = (condition: string) => ({
  'web/Dockerfile': `FROM busybox\nCOPY www /www\nCMD ["sh", "-c", "${condition} && exit 3; exec httpd -f -h /www"]\n`,
});
const MIGRATING = GUESTBOOK_COMPOSE.replace(
  '  sidecar:',
  `    depends_on: { migrate: { condition: service_completed_successfully } }
  migrate:
    image: busybox
    command: sh -c "cd /entries; touch migrated; rm -f all; echo new 1<> photo; chown 0 photo"
    volumes: ["entries:/entries"]
  sidecar:`,
);

test('a failed migration is undone without room for a third copy, also if the daemon dies', { skip }, async (t) => {
  const { project, daemon, root } = await onSmallDisk(t, 460, 160, websiteUnless('[ -e /entries/migrated ]'));
  const data = () => inSidecar(project, 'cd /entries; ls; md5sum *; stat -c "%u %g %a" *');
  const before = await data();
  await project.commit({ 'compose.yaml': MIGRATING, ...websiteUnless("grep -q '^eth0.00000000' /proc/net/route") });
  const { code, err, out } = await project.idunn('up', 'guestbook');
  assert.notEqual(code, 0);
  assert.match(err + out, /web exited with code 3/);
  assert.deepEqual([await shown(project), await data()], ['one: first', before]);
  assert.doesNotMatch(await project.must('backup', 'guestbook', '--list'), /replaced/);

  // The undo first deletes what the migration has added, and then compares the photo.
  const isMigrated = () => existsSync(join(root, 'data/volumes/entries/migrated'));
  const again = project.idunn('up', 'guestbook');
  const migrated = until(isMigrated, Boolean, { limitMs: 180_000 });
  assert.equal(await Promise.race([migrated, again]), true);
  await until(isMigrated, (is) => !is, { againMs: 2 });
  process.kill(daemon, 'SIGKILL');
  await project.fleet.daemon();
  await Promise.all([again, whenShown(project, 'one: first')]);
  assert.equal(await data(), before);
});

/** The pid of the program that packs a deployment's backup. This test has a pid namespace of its own. */
function archiver(): number | undefined {
  const isArchiver = (file: string): boolean => {
    try {
      return readFileSync(file, 'latin1').includes('IDUNN_ACTIVATION=pack-guestbook');
    } catch {
      return false;
    }
  };
  const [found] = globSync('/proc/[0-9]*/environ').filter(isArchiver);
  return found === undefined ? undefined : Number(found.split('/')[2]);
}

test('a rollback does not wait for a backup to be packed, and that backup stays whole', { skip }, async (t) => {
  const { project, root } = await onSmallDisk(t, 1_000, 100);
  await project.commit(guestbookPage('two'));
  const packing = until(async () => archiver(), Boolean, { againMs: 20, limitMs: 120_000 });
  const stalled = packing.then((pid) => process.kill(pid ?? assert.fail(), 'SIGSTOP'));
  await Promise.all([project.must('up', 'guestbook'), stalled]);
  const [, file = ''] =
    /"([^"]+_deployment\.parts)"/.exec(await project.must('backup', 'guestbook', '--list', '--json')) ?? [];

  await sign(project, 'second');
  await project.must('rollback', 'guestbook');
  assert.equal(await shown(project), 'one: first second');
  await project.must('restore', 'guestbook', '--from', file);
  assert.equal(await shown(project), 'one: first');
  await until(
    () => readdir(root),
    (names) => !names.some((name) => name.startsWith('.idunn-held-')),
  );
});

test('a daily backup shares the photo with that of a deployment, and restores', { skip }, async (t) => {
  const { project } = await onSmallDisk(t, 1_000, 30);
  await project.commit(guestbookPage('two'));
  await project.must('up', 'guestbook');
  const photo = await inSidecar(project, 'md5sum /entries/photo');
  const binding = join(project.fleet.directory, 'bindings/guestbook.toml');
  await writeFile(binding, (await readFile(binding, 'utf8')).replace('0 3 * * *', '* * * * *'));
  const newestDaily = async (): Promise<{ file: string; bytes: number } | undefined> =>
    JSON.parse(await project.must('backup', 'guestbook', '--list', '--json')).backups.find(
      ({ file }: { file: string }) => file.endsWith('_scheduled.parts'),
    );
  const daily = await until(newestDaily, (one) => (one?.bytes ?? 0) > 30e6, { againMs: 2_000, limitMs: 180_000 });
  const file = daily?.file ?? assert.fail();
  const archives = await Promise.all((await readdir(file)).map((name) => stat(join(file, name))));
  assert.deepEqual(
    archives.filter(({ size }) => size > 1e6).map(({ nlink }) => nlink >= 3),
    [true],
  );

  await inSidecar(project, 'rm /entries/photo');
  await project.must('restore', 'guestbook', '--from', file);
  assert.deepEqual([await shown(project), await inSidecar(project, 'md5sum /entries/photo')], ['two: first', photo]);
});
