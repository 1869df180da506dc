import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { endFleet } from '../scripts/lib/end-fleet.mjs';
import { type Fleet, makeFleet, type Scope } from '../tests/e2e/lib/fleet.ts';
import { type Minio, NO_MINIO, startMinio } from '../tests/e2e/lib/minio.ts';
import { until } from '../tests/e2e/lib/until.ts';
import { addAlbum, albumServer } from './lib/album.ts';
import { claim, type Proof, type ProofRun } from './lib/proof.ts';
import { portOf, withScope } from './lib/stage.ts';

const run = promisify(execFile);
const AGE = (process.env['PATH'] ?? '')
  .split(':')
  .map((place) => join(place, 'age'))
  .find(existsSync);
/** More than two parts of an upload. */
const LARGE_BYTES = 20 * 2 ** 20;

export const proof: Proof = {
  name: 'offsite',
  promise: 'A machine is lost whole. The bucket and one key bring its service back, with its data and its secret.',
  skip: NO_MINIO,
  run: (options) => withScope((scope) => loseAndRestore(scope, options)),
};

async function loseAndRestore(scope: Scope, { quick, note }: ProofRun) {
  const minio = await startMinio(scope);
  const safe = await mkdtemp('/tmp/offsite safe-');
  scope.after(() => rm(safe, { recursive: true, force: true }));
  const key = join(safe, 'key');
  const fleet = await makeFleet(scope);
  const idunn = async (...words: string[]): Promise<void> => {
    const { code, out, err } = await fleet.idunn(...words);
    note(`$ idunn ${words.join(' ')}\n${err}${out}`);
    if (code !== 0) throw new Error(`idunn ${words.join(' ')} ended with ${code}: ${err}${out}`);
  };
  const access = [minio.url, '--key', key, '--credentials-file', minio.credentialsFile];
  const album = await addAlbum(fleet, portOf(fleet) + 18);
  await fleet.daemon();
  await writeFile(join(safe, 'env'), `token=${album.token}\n`);
  await idunn('secret', 'import', 'album', join(safe, 'env'));
  await idunn('up', 'album');
  await fleet.commit({ 'album/server.mjs': albumServer('never deployed') });
  await album.post(1_000);
  await idunn('offsite', 'init', ...access, '--format', 'age');
  await until(
    () => objectsIn(minio),
    (objects) => objects.size >= 2,
  );

  for (let photo = 0; photo < (quick ? 20 : 500); photo++) await album.post(photo * 100);
  await album.post(LARGE_BYTES);
  await backUpWhileAway(fleet, minio, idunn);
  await idunn('backup', 'album', '--list');
  const left = await objectsIn(minio);

  await loseMachine(fleet);
  const restore = ['offsite', 'restore', ...access, '--yes', '--no-setup'];
  restore.push('--skip', await damageNewest(fleet, minio, restore));
  const startedEmpty = await startsWithoutData(fleet, album.root, restore);
  await mistypeBinding(fleet, restore);
  await idunn(...restore);
  const lost = await album.lost();
  const version = await album.version();

  await idunn('offsite', 'backup');
  await idunn('offsite', 'list');
  const now = await objectsIn(minio);
  const touched = [...left].filter(([object, tag]) => now.get(object) !== tag).length;
  await idunn('offsite', 'fetch', 'album', '--key', key, '--to', safe);
  const [fetched = ''] = (await readdir(safe)).filter((name) => name.endsWith('.tar.gz'));
  await idunn('restore', 'album', '--from', join(safe, fetched));
  const lostAfterFetch = await album.lost();
  const newest = [...left.keys()].findLast((object) => object.includes('/album_')) ?? '';
  const opened = AGE === undefined ? null : await photosByAge(AGE, minio, newest, safe);
  if (opened === null) note('age is not installed, so no object was opened with it');
  return {
    figures: { photos: album.digests.size, lost, lostAfterFetch, touched, startedEmpty, openedByAge: opened },
    claims: [
      claim('every photo came back, to the holder of the secret', lost === 0),
      claim('after a restore that failed, up did not start the service without its data', startedEmpty === 0),
      claim('the commit that served serves again, not the newest', version === 'one'),
      claim(
        'the new machine uploads, and leaves the objects of the lost one alone',
        touched === 0 && now.size > left.size,
      ),
      claim('a fetched backup restores on a living machine', lostAfterFetch === 0),
      ...(opened === null ? [] : [claim('age and tar open a backup without Idunn', opened === album.digests.size)]),
    ],
  };
}

/** The last backup is taken while the bucket is away, and the daemon is killed before it could upload it. */
async function backUpWhileAway(fleet: Fleet, minio: Minio, idunn: (...words: string[]) => Promise<void>) {
  const isFailing = async (): Promise<boolean | null> => {
    const status = await fleet.client.status();
    return status.ok ? status.value.incidents.some(({ code }) => code === 'offsite-failed') : null;
  };
  await minio.stop();
  await idunn('backup', 'album');
  await until(isFailing, (is) => is === true);
  const version = await fleet.client.version();
  if (!version.ok) throw new Error(version.refusal.reason);
  process.kill(version.value.pid, 'SIGKILL');
  await minio.start();
  await fleet.daemon();
  await until(isFailing, (is) => is === false);
}

/** Every process and every file goes: the fleet, its keys, the releases, the data and the repository. */
async function loseMachine({ directory, runtime, work }: Fleet): Promise<void> {
  await endFleet({ fleet: directory, runtime, graceMs: 0 });
  await run('chmod', ['-R', 'u+w', work]);
  for (const name of await readdir(work)) await rm(join(work, name), { recursive: true });
}

/** The newest backup of the fleet is damaged. Answers its name, which the refusal must offer to skip. */
async function damageNewest(fleet: Fleet, minio: Minio, restore: readonly string[]): Promise<string> {
  const whole = [...(await objectsIn(minio)).keys()].findLast((one) => one.includes('.fleet_')) ?? '';
  const object = whole.replace(/_[\dT.-]+Z_/, `_${new Date().toISOString().replaceAll(':', '-')}_`);
  await (await minio.bucket()).upload(object, Readable.from([Buffer.from('damaged')]));
  const name = basename(object, '.age');
  await fails(fleet, restore, new RegExp(`add --skip ${name} `));
  return name;
}

async function fails(fleet: Fleet, words: readonly string[], said: RegExp): Promise<void> {
  const { code, out, err } = await fleet.idunn(...words);
  if (code === 0 || !said.test(err + out)) throw new Error(`the restore ended with ${code}: ${err}${out}`);
}

/** A mistake in the binding fails the target, until it is corrected. */
async function mistypeBinding(fleet: Fleet, restore: readonly string[]): Promise<void> {
  const binding = join(fleet.directory, 'bindings/album.toml');
  const text = await readFile(binding, 'utf8');
  await writeFile(binding, `${text}rooot = 1\n`);
  await fails(fleet, restore, /^album +failed +Its binding has a fault/m);
  await writeFile(binding, text);
}

/** The first restore fails, because a file is in the way of the state root. Then somebody runs `up` too early. */
async function startsWithoutData(fleet: Fleet, root: string, restore: readonly string[]): Promise<number> {
  await writeFile(root, '');
  await fails(fleet, restore, /^album +failed/m);
  await rm(root);
  await mkdir(root);
  const { outcome } = await fleet.up('album');
  return outcome.refusal?.code === 'state-gone' ? 0 : 1;
}

/** The backups in the bucket, each with its tag. */
async function objectsIn(minio: Minio): Promise<ReadonlyMap<string, string>> {
  const listed = await (await minio.bucket()).objects('');
  if (!listed.ok) throw new Error(listed.refusal.reason);
  return new Map(listed.value.filter(({ key }) => key.endsWith('.age')).map(({ key, version }) => [key, version]));
}

async function photosByAge(age: string, minio: Minio, object: string, safe: string): Promise<number> {
  const content = await (await minio.bucket()).download(object);
  if (content.kind !== 'seen') throw new Error(`${object} is ${content.kind}`);
  await writeFile(join(safe, 'object'), await buffer(content.value));
  await run(age, ['--decrypt', '--identity', 'key', '--output', 'plain', 'object'], { cwd: safe });
  const { stdout } = await run('tar', ['-tzf', 'plain'], { cwd: safe });
  return stdout.split('\n').filter((name) => /^state\/uploads\/./.test(name)).length;
}
