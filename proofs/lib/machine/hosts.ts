import { type ChildProcess, execFile, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { realpathSync } from 'node:fs';
import { appendFile, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import type { Answer, MachineAnswer, MachineInvitation, TargetStatus } from '@idunn/client';
import { endFleet } from '../../../scripts/lib/end-fleet.mjs';
import { type Fleet, makeFleet, type Scope } from '../../../tests/e2e/lib/fleet.ts';
import { makeNetwork } from '../../../tests/e2e/lib/network.ts';
import { until } from '../../../tests/e2e/lib/until.ts';
import { addSiblings } from '../siblings.ts';
import { Witness } from './witness.ts';

export const TARGET = 'ghostlight';
/** The same program on the daemon's own machine. */
export const AT_HOME = 'light-1';
export const HUB_PORT = 7443;
const LINE_PORT = 7444;
const NODE = realpathSync(process.execPath);

export const NO_HOSTS: string | false =
  spawnSync('unshare', ['--net', '--mount', 'ip', 'link']).status !== 0 &&
  'ip is missing, or namespaces cannot be made';

export function valueOf<T>(answer: Answer<T>): T {
  if (!answer.ok) throw new Error(answer.refusal.reason);
  return answer.value;
}

export type Hosts = Awaited<ReturnType<typeof twoHosts>>;

/**
 * The daemon's host and raven, enrolled by the commands of the manual. Each has a network namespace of its own, and
 * cannot see the other's directories. With `lineMs`, each message takes that long on its way.
 */
export async function twoHosts(scope: Scope, lineMs = 0) {
  const network = await makeNetwork(scope);
  const fleet = await makeFleet(scope);
  const cable = network.socket(11);
  const [raven, folder] = [join(fleet.work, 'raven'), join(fleet.work, 'idunn-agent')];
  const witness = new Witness(join(fleet.work, 'witness'), join(raven, 'data/world/journal.db'));
  await addSiblings(fleet, 1);
  await moveToRaven(fleet, raven);
  await witness.plant(fleet);
  const url = `ws://${network.hub}:${lineMs === 0 ? HUB_PORT : LINE_PORT}`;
  const listen = `\n[machines]\nlisten = "${network.hub}:${HUB_PORT}"\nurl = "${url}"\n`;
  await appendFile(join(fleet.directory, 'fleet.toml'), listen);

  const atHome = [...network.inHub, ...(await blindTo(scope, [raven])), NODE];
  async function startDaemon(): Promise<number> {
    const words = [fleet.command, '--fleet', fleet.directory, 'daemon', '--detach', '--json'];
    return (JSON.parse(await run([...atHome, ...words])) as { pid: number }).pid;
  }
  await startDaemon();

  let line: ChildProcess | null = null;
  const openLine = async (): Promise<void> => {
    const words = [fileURLToPath(new URL('line.ts', import.meta.url)), network.hub, LINE_PORT, HUB_PORT, lineMs];
    line = await started(scope, [...network.inHub, NODE, ...words.map(String)]);
  };
  if (lineMs > 0) await openLine();

  const homes = ['fleet', 'state', 'run', 'releases', 'logs', 'cache'].map((name) => join(fleet.work, name));
  const onRaven = ['nsenter', `--net=${await cable.connect()}`, ...(await blindTo(scope, homes)), NODE, folder];
  const asked = async (...words: string[]): Promise<string> => {
    const { code, out, err } = await fleet.idunn(...words);
    if (code !== 0) throw new Error(`idunn ${words.join(' ')}: ${out}${err}`);
    return out;
  };
  await asked('machine', 'agent', folder);
  const grants = `targets = ["${TARGET}"]\ndirectory = "${raven}"\n\n[programs]\nnode = "${NODE}"\n`;
  await writeFile(join(folder, 'agent.toml'), `schema = "idunn.agent/v1"\n${grants}`);
  const invitation = JSON.parse(await asked('machine', 'add', 'raven', '--json')) as MachineInvitation;
  await run([...onRaven, 'join', invitation.url, '--code', invitation.code]);

  const machine = async (): Promise<MachineAnswer | undefined> => valueOf(await fleet.client.machines()).machines[0];
  const status = async (): Promise<TargetStatus> => {
    const [found] = valueOf(await fleet.client.status(TARGET)).targets;
    if (found === undefined) throw new Error(`the status does not list ${TARGET}`);
    return found;
  };
  const becomes = (state: MachineAnswer['state']) => until(machine, (one) => one?.state === state);
  scope.after(async () => void (await endFleet({ fleet: folder, runtime: join(raven, 'run'), graceMs: 5_000 })));
  const startAgent = (): Promise<ChildProcess> => started(scope, [...onRaven, 'run']);
  const agent = await startAgent();
  await becomes('attached');

  return {
    fleet,
    witness,
    agent,
    hub: network.hub,
    asked,
    machine,
    becomes,
    startAgent,
    startDaemon,
    status,
    /** The first status that is healthy and has no transaction. A command may answer before its drain has ended. */
    settled: () => until(status, ({ health, transaction }) => health === 'healthy' && transaction === null),
    /** Commits a change that makes another release; answers the commit. */
    change: (name: string) => fleet.edit('src/main.js', (text) => `${text}// ${name}\n`),
    /** `cable`: packets vanish without a word. `line`: both ends see the connection close. Answers what mends it. */
    async cut(what: 'cable' | 'line'): Promise<() => Promise<void>> {
      if (what === 'cable') await cable.plug(false);
      // Its successor needs the port.
      else if (line?.kill('SIGKILL') === true) await once(line, 'exit');
      return what === 'line' ? openLine : () => cable.plug(true);
    },
  };
}

async function moveToRaven(fleet: Fleet, raven: string): Promise<void> {
  const root = join(raven, 'data/world');
  await mkdir(root, { recursive: true, mode: 0o700 });
  await fleet.edit('deployment/idunn/recipe.toml', (text) => text.replace('routed = true\n', ''));
  await fleet.bind((text) =>
    text
      .replace(/^target = .*$/m, '$&\nnode = "raven"')
      // This agent has no power to take backups.
      .replace(/^root = .*$/m, `root = "${root}"\nbackup_schedule = false`)
      .replace(/\[route\]\n.*\n/, ''),
  );
}

/** Words that run a program where these directories are empty. */
async function blindTo(scope: Scope, directories: readonly string[]): Promise<readonly string[]> {
  const hide = 'for one; do mount -t tmpfs -o ro none "$one" || exit; done; echo; exec cat';
  const holder = await started(scope, ['unshare', '--mount', 'sh', '-c', hide, 'sh', ...directories]);
  return ['nsenter', `--mount=/proc/${holder.pid}/ns/mnt`];
}

const run = async ([program = '', ...words]: readonly string[]): Promise<string> =>
  (await promisify(execFile)(program, words)).stdout;

/** Starts a program, and waits for its first output. */
async function started(scope: Scope, [program = '', ...words]: readonly string[]): Promise<ChildProcess> {
  const child = spawn(program, words);
  const ended = once(child, 'exit');
  let said = '';
  child.stderr.on('data', (chunk: Buffer) => (said = `${said}${chunk.toString()}`.slice(-4_000)));
  scope.after(async () => {
    if (!scope.passed && said !== '') scope.diagnostic(said);
    child.kill('SIGKILL');
    await ended;
  });
  await Promise.race([once(child.stdout.resume(), 'data'), once(child.stderr, 'data'), ended]);
  if (child.exitCode !== null) throw new Error(`${words.join(' ')} has ended: ${said}`);
  return child;
}
