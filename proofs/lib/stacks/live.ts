import { execFile } from 'node:child_process';
import { existsSync, globSync } from 'node:fs';
import { appendFile, chmod, mkdir, mkdtemp, readdir, readFile, rm, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { endFleet } from '../../../scripts/lib/end-fleet.mjs';
import { git } from '../../../scripts/lib/ghostlight-source.mjs';
import { type Fleet, makeFleet, type Scope } from '../../../tests/e2e/lib/fleet.ts';
import { startMinio } from '../../../tests/e2e/lib/minio.ts';
import { serveImages } from '../../../tests/e2e/lib/podman.ts';
import { until } from '../../../tests/e2e/lib/until.ts';
import { removeCreatedUsers } from '../../../tests/e2e/lib/users.ts';
import type { Records } from '../real-apps/app.ts';
import { type Tally, underLoad } from '../real-apps/clients.ts';
import { workspaceAt } from '../real-apps/workspace.ts';
import { portOf, withScope } from '../stage.ts';
import { startEngine } from './engine.ts';
import { watchHandLines } from './hand-lines.ts';
import type { Owner, Stack } from './stack.ts';

/** Acknowledged before each step begins, and again after it has ended. */
const WRITES_AROUND_STEP = 10;
const WRITES_LIMIT_MS = 300_000;

export interface Lived {
  /** The lines of Idunn's files that were added or deleted outside its commands. */
  readonly handLines: number;
  readonly requests: number;
  readonly failures: readonly string[];
  /** Those acknowledged before the backup began. The bare machine must have them all. */
  readonly writes: number;
  /** Acknowledged writes that were missing, on the first machine or on the bare one. */
  readonly lost: number;
  /** How many of `writes` still waited as jobs when the backup had ended; `null` without a queue. */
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
    const upgrade = await underWrites(url, stack.records, () => stack.upgrade(owner));
    versions.push(await stack.version(url));
    const rollback = await underWrites(url, stack.records, () => idunn(['rollback', 'app']));
    versions.push(await stack.version(url));
    const backup = await underWrites(url, stack.records, () => idunn(['offsite', 'backup']));
    // The newest jobs are the last to leave the queue, and the backup need not hold those.
    const waiting = await stack.queued?.(url);
    const queued = waiting === undefined ? null : Math.max(0, waiting - backup.acknowledged.length);
    await idunn(['backup', 'app', '--list']);
    const steps = [upgrade, rollback, backup];
    const writes = [...upgrade.acknowledged, ...rollback.acknowledged];
    return { steps, writes, queued, lost: await missing([...writes, ...backup.acknowledged]) };
  });
  const { steps, writes, queued } = first;

  await makeBare(fleet);
  const bare = commandsOf(fleet, repository, note);
  const lost = await onMachine(async () => {
    await bare.idunn(['offsite', 'restore', ...access, '--yes', '--no-setup']);
    versions.push(await stack.version(url));
    const written = await stack.records.write(url, 'restored');
    await bare.idunn(['status']);
    return (await missing([...writes, 'restored'])) + Number(!written.ok);
  });
  return {
    handLines: handLines() + bare.handLines(),
    requests: steps.reduce((sum, { requests }) => sum + requests, 0),
    failures: steps.flatMap(({ failures }) => failures),
    writes: writes.length,
    lost: first.lost + lost,
    queued,
    versions,
  };
}

/** Clients write before, during and after `step`, however quick it is. Throws if too few writes are acknowledged. */
function underWrites(url: string, records: Records, step: () => Promise<unknown>): Promise<Tally> {
  let acknowledged = 0;
  const write: Records['write'] = async (...words) => {
    const answer = await records.write(...words);
    acknowledged += Number(answer.ok);
    return answer;
  };
  const moreWrites = (least = acknowledged + WRITES_AROUND_STEP) =>
    until(
      () => acknowledged,
      (writes) => writes >= least,
      { limitMs: WRITES_LIMIT_MS },
    );
  return underLoad(url, { ...records, write }, async () => {
    await moreWrites();
    await step();
    await moreWrites();
  });
}

/** Runs the commands, and counts the lines of Idunn's files that anybody else changes from now on. */
function commandsOf(fleet: Fleet, repository: string, note: (text: string) => void) {
  const byHand = watchHandLines([`${fleet.directory}/**/*.toml`, `${repository}/**/deployment/**`]);
  const idunn: Owner['idunn'] = async (words, exit = 0) => {
    const { code, out, err } = await byHand.around(() => fleet.idunn(...words));
    note(`$ idunn ${words.join(' ')}\n${err}${out}`);
    if (code !== exit) {
      note((await fleet.idunn('logs', 'app')).out);
      throw new Error(`idunn ${words.join(' ')} ended with ${code}`);
    }
    return err + out;
  };
  return { idunn, handLines: byHand.count };
}

/** Every file goes: the fleet, its keys, tools and releases, the data and the repository. So do the services' users. */
async function makeBare({ id, work, directory, url }: Fleet): Promise<void> {
  const bindings = await Promise.all(globSync(`${directory}/bindings/app*.toml`).map((file) => readFile(file, 'utf8')));
  const roots = bindings.flatMap((text) => /^root = "(.+)"/m.exec(text)?.[1] ?? []);
  if (roots.length === 0) throw new Error('no binding names a state root');
  await promisify(execFile)('chmod', ['-R', 'u+w', work]);
  for (const name of await readdir(work)) await rm(join(work, name), { recursive: true });
  await removeCreatedUsers(id);
  // A recovery keeps what survived, and would then pass without the bucket.
  const survivors = [
    ...roots.filter(existsSync),
    ...(await fetch(url).then(
      () => [url],
      () => [],
    )),
  ];
  if (survivors.length > 0) throw new Error(`the machine is not bare: ${survivors.join(', ')}`);
}
