import { execFile } from 'node:child_process';
import { appendFile, chmod, mkdir, mkdtemp, readdir, readFile, rm, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { endFleet } from '../../../scripts/lib/end-fleet.mjs';
import { git } from '../../../scripts/lib/ghostlight-source.mjs';
import { type Fleet, makeFleet, type Scope } from '../../../tests/e2e/lib/fleet.ts';
import { startMinio } from '../../../tests/e2e/lib/minio.ts';
import { serveImages } from '../../../tests/e2e/lib/podman.ts';
import { removeCreatedUsers } from '../../../tests/e2e/lib/users.ts';
import { underLoad } from '../real-apps/clients.ts';
import { workspaceAt } from '../real-apps/workspace.ts';
import { portOf, withScope } from '../stage.ts';
import { startEngine } from './engine.ts';
import type { Owner, Stack } from './stack.ts';

export interface Lived {
  /** The lines of Idunn's files that changed between two of its commands. */
  readonly handLines: number;
  readonly requests: number;
  readonly failures: readonly string[];
  /** Those acknowledged before the backup began. The bare machine must have them all. */
  readonly writes: number;
  /** Acknowledged writes that were missing, on the first machine or on the bare one. */
  readonly lost: number;
  /** How many jobs waited when the backup had ended; `null` without a queue. */
  readonly queued: number | null;
  /** What served after the deployment, the upgrade, the rollback and the restore. */
  readonly versions: readonly number[];
}

/** Deploys a stack; upgrades it, rolls it back and backs it up under writes; loses the machine, and restores it. */
export async function live(
  scope: Scope,
  stack: Stack,
  engine: Owner['engine'],
  note: (text: string) => void,
): Promise<Lived> {
  const safe = await mkdtemp('/tmp/stacks-');
  scope.after(() => rm(safe, { recursive: true, force: true }));
  await chmod(safe, 0o755);
  await mkdir(join(safe, 'scratch'));
  const { address: registry } = await serveImages(scope, await stack.images(workspaceAt(join(safe, 'scratch'))));
  const minio = await startMinio(scope);
  const access = [minio.url, '--key', join(safe, 'key'), '--credentials-file', minio.credentialsFile];
  const fleet = await makeFleet(scope);
  // The app takes the port of ghostlight, which is never deployed here.
  await fleet.bind((text) => text.replace(`port = ${portOf(fleet)} `, `port = ${portOf(fleet) - 1} `));
  const socket = join(safe, 'engine.sock');
  await appendFile(join(fleet.directory, 'fleet.toml'), `\n[containers]\nsocket = "${socket}"\n`);
  const { url } = fleet;
  const repository = join(fleet.work, 'app');
  await mkdir(repository);
  git(repository, 'init', '--quiet', '--initial-branch=main');
  const { idunn, handLines } = commandsOf(fleet, repository, note);
  const owner = { idunn, workspace: workspaceAt(repository), registry, port: portOf(fleet), url, engine };
  const missing = async (ids: readonly string[]): Promise<number> => {
    const kept = new Set(await stack.records.read(url));
    return ids.filter((id) => !kept.has(id)).length;
  };
  /** Each machine has an engine of its own, and ends as by a power cut. */
  const onMachine = <T>(act: () => Promise<T>): Promise<T> =>
    withScope(async (machine) => {
      await rm(socket, { force: true });
      await symlink(await startEngine(machine, engine, registry), socket);
      machine.after(async () => void (await endFleet({ fleet: fleet.directory, runtime: fleet.runtime, graceMs: 0 })));
      return act();
    });

  const versions: number[] = [];
  const first = await onMachine(async () => {
    await fleet.daemon();
    await stack.deploy(owner);
    await idunn(['offsite', 'init', ...access]);
    versions.push(await stack.version(url));
    const changes = await underLoad(url, stack.records, async () => {
      await stack.upgrade(owner);
      versions.push(await stack.version(url));
      await idunn(['rollback', 'app']);
    });
    versions.push(await stack.version(url));
    const backup = await underLoad(url, stack.records, async () => void (await idunn(['offsite', 'backup'])));
    const queued = (await stack.queued?.(url)) ?? null;
    await idunn(['backup', 'app', '--list']);
    return { changes, backup, queued, lost: await missing([...changes.acknowledged, ...backup.acknowledged]) };
  });
  const { changes, backup, queued } = first;
  const lines = handLines();

  await makeBare(fleet);
  const lost = await onMachine(async () => {
    await idunn(['offsite', 'restore', ...access, '--yes', '--no-setup']);
    versions.push(await stack.version(url));
    const written = await stack.records.write(url, 'restored');
    await idunn(['status']);
    return (await missing([...changes.acknowledged, 'restored'])) + Number(!written.ok);
  });
  return {
    handLines: lines,
    requests: changes.requests + backup.requests,
    failures: [...changes.failures, ...backup.failures],
    writes: changes.acknowledged.length,
    lost: first.lost + lost,
    queued,
    versions,
  };
}

/** Runs the commands, and counts the lines of bindings and of the recipe that anybody else adds between them. */
function commandsOf(fleet: Fleet, repository: string, note: (text: string) => void) {
  const linesNow = async (): Promise<string[]> => {
    const bindings = join(fleet.directory, 'bindings');
    const files = (await readdir(bindings).catch(() => [])).map((name) => join(bindings, name));
    const all = [...files, join(repository, 'deployment/idunn/recipe.toml')];
    return (await Promise.all(all.map((file) => readFile(file, 'utf8').catch(() => '')))).join('\n').split('\n');
  };
  let written: Set<string> | null = null;
  let byHand = 0;
  const idunn: Owner['idunn'] = async (words, exit = 0) => {
    byHand += (await linesNow()).filter((line) => written?.has(line) === false).length;
    const { code, out, err } = await fleet.idunn(...words);
    note(`$ idunn ${words.join(' ')}\n${err}${out}`);
    if (code !== exit) {
      note((await fleet.idunn('logs', 'app')).out);
      throw new Error(`idunn ${words.join(' ')} ended with ${code}`);
    }
    written = new Set(await linesNow());
    return err + out;
  };
  return { idunn, handLines: () => byHand };
}

/** Every file goes: the fleet, its keys, tools and releases, the data and the repository. So do the services' users. */
async function makeBare({ id, work }: Fleet): Promise<void> {
  await promisify(execFile)('chmod', ['-R', 'u+w', work]);
  for (const name of await readdir(work)) await rm(join(work, name), { recursive: true });
  await removeCreatedUsers(id);
}
