import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { Offsite } from '@idunn/client';
import { resticPasswordOf } from '@idunn/client/words';
import { endFleet } from '../../scripts/lib/end-fleet.mjs';
import { addAttended } from './lib/attended.ts';
import { type Fleet, makeFleet } from './lib/fleet.ts';
import { NO_MINIO, startMinio } from './lib/minio.ts';
import { addAwkwardFiles, NO_RESTIC, putResticOnPath, treeOf } from './lib/restic.ts';
import { NODE } from './lib/routed-agent.ts';
import { NO_SSHD, startSshd } from './lib/sshd.ts';
import { until } from './lib/until.ts';

putResticOnPath();

const SERVER = `require('node:http').createServer((_, response) => response.end('ok'))
  .listen(process.argv[2], '127.0.0.1');`;

interface Site {
  readonly fleet: Fleet;
  /** A directory that outlasts the machine. */
  readonly safe: string;
  readonly key: string;
  readonly uploads: string;
  readonly must: (...words: string[]) => Promise<string>;
  readonly fails: (...words: string[]) => Promise<string>;
  readonly list: () => Promise<Offsite>;
}

/** A fleet in which the service `notes` serves, with a store of files. */
async function liveSite(t: TestContext): Promise<Site> {
  const [fleet, safe] = [await makeFleet(t), await mkdtemp('/tmp/restic safe-')];
  t.after(() => rm(safe, { recursive: true, force: true }));
  const root = join(fleet.work, 'notes-data');
  await addAwkwardFiles(join(root, 'uploads'));
  await addAttended(fleet, {
    target: 'notes',
    files: { 'main.cjs': SERVER },
    service: 'path = "main.cjs"\ninterpreter = "node"\nargs = ["{endpoint-port}"]\nprotocol = "http"\nrouted = true',
    health: 'kind = "http"\npath = "/"',
    recipe: '[state]\nschema = "notes/1"\n[[state.store]]\nid = "uploads"\nkind = "files"\npath = "uploads"\n',
    binding: `[state]\nroot = "${root}"\n`,
    interpreter: { name: 'node', path: NODE },
    port: Number(new URL(fleet.url).port) + 16,
  });
  async function run(isToFail: boolean, words: string[]): Promise<string> {
    const { code, out, err } = await fleet.idunn(...words);
    assert.equal(code !== 0, isToFail, `${words.join(' ')}: ${err}${out}`);
    return isToFail ? err + out : out;
  }
  const must = (...words: string[]) => run(false, words);
  await fleet.daemon();
  await must('up', 'notes');
  const list = async () => JSON.parse(await must('offsite', 'list', '--json')) as Offsite;
  const fails = (...words: string[]) => run(true, words);
  return { fleet, safe, key: join(safe, 'idunn-offsite.key'), uploads: join(root, 'uploads'), must, fails, list };
}

/** Deletes all of the machine, restores it, and compares the data. */
async function loseAndRestore({ fleet, uploads, must }: Site, ...access: string[]): Promise<void> {
  const tree = treeOf(uploads);
  await endFleet({ fleet: fleet.directory, runtime: fleet.runtime, graceMs: 0 });
  execFileSync('chmod', ['-R', 'u+w', fleet.work]);
  for (const name of await readdir(fleet.work)) await rm(join(fleet.work, name), { recursive: true });
  assert.match(await must('offsite', 'restore', ...access, '--yes', '--no-setup'), /notes +serves/);
  assert.deepEqual(treeOf(uploads), tree);
}

const untilIncidents = ({ client }: Fleet, ...codes: string[]): Promise<unknown> =>
  until(
    () => client.status(),
    (status) => status.ok && status.value.incidents.map(({ code }) => code).join() === codes.join(),
  );

const bytesIn = (directory: string): number => Number.parseInt(String(execFileSync('du', ['-sb', directory])), 10);

test('a set-up with age switches to restic, and both kinds of backup restore', {
  skip: NO_RESTIC || NO_MINIO,
}, async (t) => {
  const [site, minio] = [await liveSite(t), await startMinio(t)];
  const { must, fails, list, key, safe, uploads } = site;
  const access = [minio.url, '--credentials-file', minio.credentialsFile, '--key', key];
  await must('offsite', 'init', ...access, '--format', 'age');
  await must('offsite', 'backup');
  await must('offsite', 'init', ...access);
  const { format, backups } = await list();
  assert.equal(format, 'age');
  const [ofAge, treeOfAge] = [backups.find(({ subject }) => subject === 'notes')?.name ?? '', treeOf(uploads)];

  await writeFile(join(uploads, 'later'), 'after the switch');
  assert.match(await must('offsite', 'init', ...access, '--format', 'restic'), /"0 \* \* \* \*" \(UTC\) with restic/);
  const { source } = await until(list, (offsite) => offsite.backups.filter(({ snapshot }) => snapshot).length === 2);
  assert.match(await must('backup', 'notes', '--try'), /restic read all .* back, and every hash matches/);
  assert.match(await fails('offsite', 'init', ...access, '--key', join(safe, 'other')), /A new key needs a new URL/);

  const guide = await readFile(join(import.meta.dirname, '../../docs/guides/offsite.md'), 'utf8');
  const script = (/```sh\n(export RESTIC[^`]+)```/.exec(guide)?.[1] ?? assert.fail('the guide has lost its commands'))
    .replace('https://s3.example.org/BUCKET', minio.url)
    .replace('FLEET/MACHINE', source);
  const { accessKeyId, secretAccessKey } = minio.key;
  const env = {
    PATH: process.env['PATH'],
    HOME: safe,
    AWS_ACCESS_KEY_ID: accessKeyId,
    AWS_SECRET_ACCESS_KEY: secretAccessKey,
  };
  execFileSync('sh', ['-ec', script], { cwd: safe, env });
  assert.deepEqual(treeOf(join(safe, 'notes/uploads')), treeOf(uploads));

  await loseAndRestore(site, ...access);
  await must('offsite', 'backup');
  const afterwards = await list();
  assert.ok(afterwards.backups.some((backup) => backup.source === afterwards.source && backup.snapshot));
  await must('offsite', 'fetch', ofAge, '--key', key, '--to', safe);
  await must('restore', 'notes', '--from', join(safe, ofAge));
  assert.deepEqual(treeOf(uploads), treeOfAge);
});

test('a server comes back from SFTP, and leaves a marker there', { skip: NO_RESTIC || NO_SSHD }, async (t) => {
  const [site, sshd] = [await liveSite(t), await startSshd(t)];
  const { must, fails, list, key, safe } = site;
  const [directory, sshKey] = [join(safe, 'on sftp/é'), join(sshd.laptop, 'ada')];
  sshd.identity('ada');
  const access = [`${sshd.url.replace('ssh:', 'sftp:')}/${directory}/`, '--credentials-file', sshKey, '--key', key];
  assert.match(await fails('offsite', 'init', ...access), /does not accept the ssh key/);
  await writeFile(sshd.authorizedKeys, await readFile(`${sshKey}.pub`));
  await must('offsite', 'init', ...access);
  await must('offsite', 'backup');
  const { source, backups } = await list();
  assert.deepEqual(
    backups.filter(({ uploadedAt }) => uploadedAt),
    [],
  );

  await loseAndRestore(site, ...access);
  const [fleetFolder = '', machine = ''] = source.split('/');
  assert.ok(existsSync(join(directory, fleetFolder, 'restored/notes/from', machine, 'to', (await list()).source)));
  await must('offsite', 'backup');
});

test('a folder gets only the changes, and Idunn copes with what goes wrong there', { skip: NO_RESTIC }, async (t) => {
  const { fleet, must, fails, list, key, safe, uploads } = await liveSite(t);
  const disk = await mkdtemp('/dev/shm/idunn-offsite-');
  t.after(() => rm(disk, { recursive: true }));
  const folder = join(disk, 'second disk');
  assert.match(await fails('offsite', 'init', folder, '--key', key, '--format', 'age'), /need the format restic/);
  await must('offsite', 'init', `${folder}/`, '--key', key);
  await must('offsite', 'backup');
  const { source } = await list();
  const repository = join(folder, 'restic', source);
  const password = await resticPasswordOf(/AGE-SECRET-KEY-\w+/.exec(await readFile(key, 'utf8'))?.[0] ?? '');
  const env = { PATH: process.env['PATH'], HOME: safe, RESTIC_REPOSITORY: repository, RESTIC_PASSWORD: password };
  const restic = (...words: string[]): string => execFileSync('restic', words, { env, encoding: 'utf8' });

  await t.test('a second backup adds little, and status follows it', async () => {
    const [before, writtenAt] = [bytesIn(folder), new Date().toISOString()];
    await writeFile(join(uploads, 'small'), randomBytes(10_000));
    await must('offsite', 'backup');
    assert.ok(before > 3 * 2 ** 20 && bytesIn(folder) - before < 2 ** 19, `${before}, ${bytesIn(folder)}`);
    const status = await fleet.client.status('notes');
    assert.ok(status.ok && (status.value.targets[0]?.possibleLoss?.since ?? '') > writtenAt);
  });

  await t.test('the fleet is backed up again only once it has changed', async () => {
    async function countAfterBackup(): Promise<number> {
      await must('offsite', 'backup');
      return (await list()).backups.filter(({ subject }) => subject.endsWith('.fleet')).length;
    }
    const before = await countAfterBackup();
    assert.equal(await countAfterBackup(), before);
    await must('backup', 'notes');
    assert.equal(await countAfterBackup(), before + 1);
  });

  await t.test('a disk that is not mounted gets nothing, and opens an incident', async () => {
    await rename(folder, `${folder} away`);
    await mkdir(folder);
    assert.match(await fails('offsite', 'backup'), /Mount its disk/);
    assert.deepEqual(await readdir(folder), []);
    await untilIncidents(fleet, 'offsite-failed');
    await rename(`${folder} away`, folder);
    await must('offsite', 'backup');
    await untilIncidents(fleet);
  });

  await t.test('after a kill, the next daemon removes the lock and prunes', async () => {
    const version = await fleet.client.version();
    process.kill(version.ok ? version.value.pid : assert.fail(), 'SIGKILL');
    // This backup waits for its input for ever, so it dies with its lock.
    const killed = spawn('restic', ['backup', '--stdin'], { env, stdio: ['pipe', 'ignore', 'ignore'] });
    const locks = async () => (await readdir(join(repository, 'locks'))).filter((name) => !name.includes('tmp'));
    await until(locks, (names) => names.length > 0);
    killed.kill('SIGKILL');
    await once(killed, 'exit');
    // Retention drops a backup in this way.
    const names = (await readdir(join(folder, source))).filter((name) => name.startsWith('notes_')).toSorted();
    await rm(join(folder, source, names[0] ?? ''));
    const dropped = /restic-(\w+)/.exec(names[0] ?? '')?.[1] ?? '';
    assert.ok(restic('list', 'snapshots', '--no-lock').includes(dropped));

    await fleet.daemon();
    await must('offsite', 'backup');
    const listed = (await list()).backups.map(({ snapshot }) => snapshot);
    assert.deepEqual(new Set(restic('list', 'snapshots', '--no-lock').trim().split('\n')), new Set(listed));
    assert.deepEqual([listed.includes(dropped), await locks()], [false, []]);
    restic('check', '--read-data');
  });

  await t.test('a test restore finds damage, and a fetch leaves nothing', async () => {
    const largest = String(execFileSync('find', [join(repository, 'data'), '-type', 'f', '-size', '+2M'])).trim();
    await rm(largest);
    assert.match(await fails('backup', 'notes', '--try'), /cannot be read/);
    const to = await mkdtemp(join(safe, 'fetched-'));
    assert.match(await fails('offsite', 'fetch', 'notes', '--key', key, '--to', to), /could not be fetched/);
    assert.deepEqual(await readdir(to), []);
  });

  await t.test('backups that have lost data are marked, and are an incident', async () => {
    await rm(uploads, { recursive: true });
    await mkdir(uploads);
    await must('offsite', 'backup');
    const [newest, ...older] = (await list()).backups.filter(({ subject }) => subject === 'notes');
    assert.deepEqual(
      [newest?.isDamaged, new Set(older.map(({ isDamaged }) => isDamaged))],
      [undefined, new Set([true])],
    );
    assert.match(await must('offsite', 'list'), /notes_\S+ \(damaged\)/);
    await untilIncidents(fleet, 'offsite-damaged');
  });
});

test('a folder on the disk of the data needs consent, and is not called safe', { skip: NO_RESTIC }, async (t) => {
  const { must, fails, key, safe } = await liveSite(t);
  const init = ['offsite', 'init', join(safe, 'backups'), '--key', key];
  assert.match(await fails(...init), /on the same disk.*--accept same-disk/s);
  await must(...init, '--accept', 'same-disk');
  await must(...init);
  await must('offsite', 'backup');
  assert.match(await must('status', 'notes'), /on the same disk as the data/);
});

const NO_MOUNTS = process.geteuid?.() !== 0 && 'a small disk needs root';

async function smallDisk(t: TestContext): Promise<string> {
  const folder = await mkdtemp('/tmp/restic-full-');
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=64m', 'tmpfs', folder]);
  t.after(() => void execFileSync('sh', ['-c', 'umount --lazy "$0" && rmdir "$0"', folder]));
  return folder;
}

test('a full destination loses the data of a failed upload', { skip: NO_RESTIC || NO_MOUNTS }, async (t) => {
  const folder = await smallDisk(t);
  const { must, fails, list, key, uploads } = await liveSite(t);
  await must('offsite', 'init', folder, '--key', key);
  await must('offsite', 'backup');
  await writeFile(join(uploads, 'film'), randomBytes(24 * 2 ** 20));
  await must('offsite', 'backup');
  await rm(join(uploads, 'film'));

  // A failed upload leaves its data, and no snapshot.
  const failed = (await list()).backups.find(({ bytes }) => bytes > 24 * 2 ** 20) ?? assert.fail();
  await rm(join(folder, failed.object));
  await rm(join(folder, 'restic', failed.source, 'snapshots', failed.snapshot ?? assert.fail()));
  await assert.rejects(writeFile(join(folder, 'other'), Buffer.alloc(64 * 2 ** 20)), { code: 'ENOSPC' });
  assert.match(await fails('offsite', 'backup'), /no space left/);
  await must('offsite', 'backup');
});

test('a full destination is pruned, and then takes backups again', { skip: NO_RESTIC || NO_MOUNTS }, async (t) => {
  const folder = await smallDisk(t);
  const { must, fails, list, key, uploads } = await liveSite(t);
  await must('offsite', 'init', folder, '--key', key);
  await must('offsite', 'backup');
  await writeFile(join(uploads, 'film'), randomBytes(24 * 2 ** 20));
  await must('offsite', 'backup');
  await rm(join(uploads, 'film'));
  await must('offsite', 'backup');

  // Retention drops the backup with the film in this way, and somebody else takes the last byte.
  const dropped = (await list()).backups.find(({ bytes }) => bytes > 24 * 2 ** 20) ?? assert.fail();
  await rm(join(folder, dropped.object));
  await assert.rejects(writeFile(join(folder, 'other'), Buffer.alloc(64 * 2 ** 20)), { code: 'ENOSPC' });
  assert.match(await fails('offsite', 'backup'), /no space left/);
  await must('offsite', 'backup');
  assert.ok(existsSync(join(folder, dropped.source, 'room-for-pruning')));
});
