// A project whose uploads fill most of its disk.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { mkdir, readdir, readFile, statfs, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { enterComposeHost } from './lib/compose-host.ts';
import { addProject, composeFleet, type Project } from './lib/compose-project.ts';
import { GUESTBOOK, GUESTBOOK_COMPOSE, guestbookPage, shown, sign } from './lib/guestbook.ts';
import { until } from './lib/until.ts';

const skip = await enterComposeHost();

const [DISK_MB, PHOTOS, PHOTO_MB] = [750, 45, 10];

const inSidecar = async (project: Project, line: string): Promise<string> => {
  const { code, out, err } = await project.idunn('exec', 'guestbook', 'sidecar', '--', 'sh', '-c', line);
  assert.equal(code, 0, err);
  return out;
};

const dataOf = (project: Project): Promise<string> =>
  inSidecar(project, 'cd /entries; find . -type f | sort | xargs md5sum; find . | sort | xargs stat -c "%n %u %g %a"');

/** The old website cannot start on migrated data. The new one starts only on a copy, which has no default route. */
const websiteUnless = (condition: string) => ({
  'web/Dockerfile': `FROM busybox\nCOPY www /www\nCMD ["sh", "-c", "${condition} && exit 3; exec httpd -f -h /www"]\n`,
});
const FAILS_LIVE = websiteUnless("grep -q '^eth0.00000000' /proc/net/route");

const migratingBy = (line: string) => ({
  'compose.yaml': GUESTBOOK_COMPOSE.replace(
    '  sidecar:',
    () => `    depends_on: { migrate: { condition: service_completed_successfully } }
  migrate:
    image: busybox
    command: sh -ec 'cd /entries; ${line}'
    volumes: ["entries:/entries"]
  sidecar:`,
  ),
});

const CONSENT = 'hard-links:entries';
const consenting = (binding: string): string => `accept = ["${CONSENT}"]\n${binding}`;

/** A live guestbook whose photos fill 60 % of the disk that has its data and its backups, unless that is larger. */
async function withPhotos(t: TestContext, editBinding = consenting, diskMb = DISK_MB) {
  let unmount = (): void => {};
  t.after(() => unmount());
  const fleet = await composeFleet(t);
  const disk = join(fleet.directory, 'data');
  await mkdir(disk, { recursive: true });
  execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${diskMb}m,mode=0755`, 'tmpfs', disk]);
  unmount = () => void execFileSync('umount', ['--lazy', disk]);
  await fleet.daemon();
  const project = await addProject(fleet, 'guestbook', { ...GUESTBOOK, ...websiteUnless('[ -e /entries/migrated ]') });
  await project.firstUp();
  await until(
    () => project.must('backup', 'guestbook', '--list'),
    (listed) => /UTC +scheduled/.test(listed),
    { againMs: 500 },
  );

  const binding = join(fleet.directory, 'bindings/guestbook.toml');
  const addToState = async (line: string): Promise<void> =>
    writeFile(binding, (await readFile(binding, 'utf8')).replace('[state]\n', `[state]\n${line}\n`));
  await writeFile(binding, editBinding(await readFile(binding, 'utf8')));
  await mkdir(join(disk, 'backups'));
  await addToState(`backup_root = "${disk}/backups"`);
  await sign(project, 'first');
  const photo = `head -c ${PHOTO_MB * 1_024 ** 2} /dev/urandom > photos/$at`;
  await inSidecar(
    project,
    `cd /entries; mkdir photos; for at in $(seq ${PHOTOS}); do ${photo}; done; chown -R 7:8 photos`,
  );
  const freeMb = async (): Promise<number> => statfs(disk).then(({ bavail, bsize }) => (bavail * bsize) / 1_024 ** 2);
  const log = (): Promise<string> => readFile(join(fleet.work, 'logs/daemon.log'), 'utf8');
  return { project, binding, addToState, freeMb, log };
}

test('where one copy fits, no write in place reaches a backup, and a restore needs no second copy', {
  skip,
}, async (t) => {
  // The photos and their copy leave less room than a third one would need.
  const { project, freeMb } = await withPhotos(t, (text) => text, 1_250);
  const before = await dataOf(project);
  await project.commit({ ...migratingBy('touch migrated; rm photos/45; echo new 1<> photos/2'), ...FAILS_LIVE });
  const failed = await project.idunn('up', 'guestbook');
  assert.match(failed.err + failed.out, /web exited with code 3/);
  assert.doesNotMatch(failed.err + failed.out, /not rehearsed|no backup/);
  assert.equal(await dataOf(project), before);

  assert.doesNotMatch(await project.must('backup', 'guestbook'), /hard links/);
  const { file } = JSON.parse(await project.must('backup', 'guestbook', '--list', '--json')).backups[0];
  assert.match(await project.must('backup', 'guestbook', '--try'), /verified:/);
  await inSidecar(project, 'cd /entries; echo bad 1<> photos/3; rm photos/4');
  await project.must('restore', 'guestbook', '--from', file);
  assert.equal(await dataOf(project), before);
  assert.equal((await inSidecar(project, 'stat -c %h /entries/photos/* | sort -u')).trim(), '1');
  assert.ok((await freeMb()) > 250, 'the snapshot and all backups share one copy');
});

test('it is rehearsed, undone, backed up, tested and restored without a second copy', { skip }, async (t) => {
  const { project, freeMb } = await withPhotos(t);
  const before = await dataOf(project);
  const migration = 'test -s photos/45; touch migrated; rm photos/1*; chown -R 0 photos; echo new 1<> photos/2';
  await project.commit({ ...migratingBy(migration), ...FAILS_LIVE });
  const failed = await project.idunn('up', 'guestbook');
  assert.match(failed.err + failed.out, /web exited with code 3/);
  assert.doesNotMatch(failed.err + failed.out, /not rehearsed|no backup/);
  assert.deepEqual([await shown(project), await dataOf(project)], ['one: first', before]);

  const described = /No copy of entries \(\d+(?:\.\d)? MiB in \d+ files\) fits.* entries\/photos\/2, and copies/s;
  for (const command of ['status', 'plan'])
    assert.match((await project.must(command, 'guestbook')).replaceAll(/\s+/g, ' '), described);

  assert.match(await project.must('backup', 'guestbook'), /no backup of .* hard links/s);
  const { file } = JSON.parse(await project.must('backup', 'guestbook', '--list', '--json')).backups[0];
  assert.match(file, /_manual\.parts$/);
  assert.match(await project.must('backup', 'guestbook', '--try'), /verified|started/);

  await inSidecar(project, 'cd /entries; rm photos/[1-3]*');
  await project.must('restore', 'guestbook', '--from', file, '--path', 'entries/photos', '--missing');
  assert.equal(await dataOf(project), before);
  await inSidecar(project, 'cd /entries; rm photos/4*; chmod 600 photos/*');
  await sign(project, 'second');
  await project.must('restore', 'guestbook', '--from', file);
  assert.deepEqual([await shown(project), await dataOf(project)], ['one: first', before]);

  const root = await project.stateRoot();
  await until(
    () => readdir(root),
    (names) => !names.some((name) => /^\.idunn-(?:held|replaced)-/.test(name)),
  );
  assert.ok((await freeMb()) > 200, 'all copies together take little room');
  assert.doesNotMatch(readFileSync('/proc/self/mountinfo', 'utf8'), /idunn-copy/);
});

test('hard links need consent, and more of it if the project edits many files', {
  skip,
}, async (t) => {
  const { project, addToState } = await withPhotos(t, (text) =>
    text.replace('[state]\n', '[state]\nlink_large_folders = true\n'),
  );
  await project.commit(guestbookPage('two'));
  for (const command of ['up', 'backup']) {
    const asked = await project.idunn(command, 'guestbook');
    assert.notEqual(asked.code, 0);
    assert.match(
      (asked.err + asked.out).replaceAll(/\s+/g, ' '),
      /no backup.*offsite init.* --accept hard-links:entries/,
    );
  }
  assert.doesNotMatch(await project.must('up', 'guestbook', '--accept', CONSENT), /not rehearsed|no backup/);
  await project.must('backup', 'guestbook');

  await project.commit(migratingBy('for file in photos/[12]*; do echo new 1<> $$file; done'));
  const before = await dataOf(project);
  const { code, err, out } = await project.idunn('up', 'guestbook');
  assert.notEqual(code, 0);
  assert.match((err + out).replaceAll(/\s+/g, ' '), /entries needs a copy.* folders\."entries" = "link"/);
  assert.equal(await dataOf(project), before);

  await addToState('folders."entries" = "link"');
  await project.commit(migratingBy('echo new 1<> photos/45'));
  assert.match(await project.must('up', 'guestbook'), /An undo cannot bring back files in entries/);
});

test('a deployment warns of a misspelt folder, and of default backups on another disk', { skip }, async (t) => {
  const { project, binding, addToState } = await withPhotos(t);
  await addToState('folders."entires" = "copy"\nfolders."entries/photos/" = "link"');
  const deploy = async (page: string): Promise<string> => {
    await project.commit(guestbookPage(page));
    return (await project.must('up', 'guestbook')).replaceAll(/\s+/g, ' ');
  };
  const misspelt = await deploy('two');
  assert.match(misspelt, /folders\."entires" under \[state\] has no effect/);
  assert.doesNotMatch(misspelt, /photos\/" under|on another disk/);

  await writeFile(binding, (await readFile(binding, 'utf8')).replace(/^backup_root.*\n/m, ''));
  assert.match(await deploy('three'), /on another disk than the data.* for all of entries/);
});

test('the packing of a backup stops before it fills the disk of the data', { skip }, async (t) => {
  const { project, addToState, freeMb, log } = await withPhotos(t);
  await addToState('folders."entries/videos" = "copy"');
  await inSidecar(project, 'rm -r /entries/photos');
  // Beside the video and the snapshot's copy, the archive would fit, but leave the app no room to grow.
  const videoMb = Math.floor((await freeMb()) / 3) - 5;
  await inSidecar(project, `mkdir /entries/videos; head -c ${videoMb * 1_024 ** 2} /dev/urandom > /entries/videos/1`);
  await project.commit(guestbookPage('two'));
  await project.must('up', 'guestbook');
  await until(log, (text) => /data\/backups.*of which Idunn leaves \d+ MB for the apps/.test(text), { againMs: 500 });
  assert.ok((await freeMb()) > 100, 'no part of the archive stays');
});
