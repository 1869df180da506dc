// Gives a fleet on the tests' Docker host the machine `raven`, whose agent runs its Compose projects.
import assert from 'node:assert/strict';
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFile, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { removeFleetGroups } from '@idunn/drivers';
import { endFleet } from '../../../scripts/lib/end-fleet.mjs';
import type { Fleet, Ran, Scope } from './fleet.ts';
import { until } from './until.ts';

const run = promisify(execFile);
const HIDING = 'mount --bind /dev/null /run/docker.sock && mount -t tmpfs -o ro none "$0" && exec "$@"';
const ALLOWING = /on raven(?:, and repeat)?: node (\S+ --allow [^\n"]+)/;

export interface ProjectAgent {
  readonly home: string;
  /** The path of agent.toml. */
  readonly file: string;
  start(): Promise<void>;
  stop(signal: NodeJS.Signals): Promise<void>;
  /** Runs the command that a refusal has printed. Answers whether there was one. */
  allow(refused: Ran): Promise<boolean>;
}

/** By the id of the fleet. */
export const AGENTS = new Map<string, ProjectAgent>();

/** The fleet's name in the engine's labels and names. */
export const engineNameOf = ({ id }: Pick<Fleet, 'id'>): string => (AGENTS.has(id) ? `${id}__raven` : id);

/**
 * From now on, `fleet.daemon()` starts a daemon that sees neither the engine's socket nor the agent's files. The first
 * call also starts the agent, which grants nothing yet. With `keepsEngine`, the daemon can run projects too.
 * `within` are words that run the agent in other namespaces, from where the daemon has the address `hub`.
 */
export async function addAgent(
  scope: Scope,
  fleet: Fleet,
  { keepsEngine = false, within = [] as readonly string[], hub = '127.0.0.1' } = {},
): Promise<ProjectAgent> {
  const [folder, home] = [join(fleet.work, 'agent'), join(fleet.work, 'raven')];
  const port = Number(new URL(fleet.url).port) + 19;
  await appendFile(join(fleet.directory, 'fleet.toml'), `\n[machines]\nlisten = "${hub}:${port}"\n`);
  await mkdir(home);
  let child: ChildProcess | undefined;
  let log = '';

  const agent: ProjectAgent = {
    home,
    file: join(folder, 'agent.toml'),
    async start() {
      child = spawn('env', [...within, process.execPath, folder, 'run']);
      for (const stream of [child.stdout, child.stderr]) stream?.on('data', (text) => (log += text));
      await attachedAfter(log.length);
    },
    async stop(signal) {
      if (child?.kill(signal) === true) await once(child, 'exit');
    },
    async allow({ out, err }) {
      const words = ALLOWING.exec(err + out)?.[1];
      if (words !== undefined) await run('env', [...within, 'sh', '-c', `"$0" ${words}`, process.execPath]);
      return words !== undefined;
    },
  };
  const attachedAfter = (offset: number): Promise<string> =>
    until(
      () => log.slice(offset),
      (text) => text.includes('Attached'),
      { limitMs: 60_000 },
    );

  async function enrol(): Promise<void> {
    const written = await fleet.idunn('machine', 'agent', folder);
    assert.equal(written.code, 0, written.err);
    const { url, code } = JSON.parse((await fleet.idunn('machine', 'add', 'raven', '--json')).out);
    await writeFile(agent.file, `schema = "idunn.agent/v1"\ndirectory = "${home}"\n`);
    await run('env', [...within, process.execPath, folder, 'join', url, '--code', code]);
  }

  fleet.daemon = async () => {
    const offset = log.length;
    const daemon = [process.execPath, fleet.command, '--fleet', fleet.directory, 'daemon', '--detach', '--json'];
    const { stdout } = await run('unshare', [
      '--mount',
      'sh',
      '-c',
      keepsEngine ? 'exec "$@"' : HIDING,
      home,
      ...daemon,
    ]);
    if (child === undefined) await enrol();
    await (child?.exitCode === null && child.signalCode === null ? attachedAfter(offset) : agent.start());
    return (JSON.parse(stdout) as { pid: number }).pid;
  };
  const endDaemon = fleet.end.bind(fleet);
  fleet.end = async () => {
    await agent.stop('SIGKILL');
    await endDaemon();
    await endFleet({ fleet: home, runtime: join(home, 'run') });
    removeFleetGroups(`${fleet.id}.raven`, null);
    if (!scope.passed && log !== '') scope.diagnostic(log.slice(-6_000));
    log = '';
  };
  AGENTS.set(fleet.id, agent);
  return agent;
}

/** With this variable, the tests of Compose projects run them on an agent whose owner allows whatever they ask for. */
export const ALL_ON_AGENT: boolean = process.env['IDUNN_TEST_AGENT'] === '1';

export async function runOnAgent(
  fleet: Fleet,
  words: readonly string[],
  idunn: (words: readonly string[]) => Promise<Ran>,
): Promise<Ran> {
  const ran = await idunn(words[0] === 'up' && words.includes('--yes') ? [...words, '--machine', 'raven'] : words);
  return (await AGENTS.get(fleet.id)?.allow(ran)) === true ? runOnAgent(fleet, words, idunn) : ran;
}
