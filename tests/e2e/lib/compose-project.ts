// A fleet with default settings on the tests' Docker host, and repositories that it deploys as Compose projects.
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { git } from '../../../scripts/lib/ghostlight-source.mjs';
import { ALL_ON_AGENT, addAgent, engineNameOf, runOnAgent } from './compose-agent.ts';
import { docker, hostFile } from './compose-host.ts';
import { type Fleet, makeFleet, type Ran, type Scope } from './fleet.ts';
import { until } from './until.ts';

/** By path; `null` deletes the file. */
export type Files = Readonly<Record<string, string | null>>;

export interface Container {
  readonly id: string;
  /** As the engine names it, such as `running` or `paused`. */
  readonly state: string;
  readonly startedAt: string;
  readonly addresses: readonly string[];
  readonly gateways: readonly string[];
}

export interface Project {
  readonly name: string;
  readonly fleet: Fleet;
  readonly repository: string;
  /** Runs the command in the repository. */
  idunn: (...words: readonly string[]) => Promise<Ran>;
  /** The same, for a command that must succeed. Returns both of its outputs. */
  readonly must: (...words: readonly string[]) => Promise<string>;
  /** `idunn up NAME --yes --allow-root`, which must succeed. */
  firstUp(): Promise<string>;
  /** A text that begins with `#!` becomes executable. A file that `.gitignore` names stays untracked. */
  commit(files: Files): Promise<string>;
  /** From the binding that the first `up` wrote. */
  url(): Promise<string>;
  stateRoot(): Promise<string>;
  /** The containers of the live project, by service. Of two, the newer one counts. */
  readonly containers: () => Promise<Readonly<Record<string, Container>>>;
  /** Waits until the website's old container is gone. `up` returns while that still finishes its requests. */
  drained(): Promise<void>;
}

const OUTPUT_LIMIT = 64 * 1_024 ** 2;

/** A fleet without a service or a daemon. Its containers and networks are removed with the scope. */
export async function composeFleet(scope: Scope, name?: string, base: string = hostFile('.')): Promise<Fleet> {
  const withContainers: Scope = {
    get passed() {
      return scope.passed;
    },
    diagnostic: (text) => scope.diagnostic(text),
    // The containers must be gone before the fleet's files are deleted.
    after: (deleteFiles) =>
      scope.after(async () => {
        await fleet.end();
        await removeContainers(fleet);
        await deleteFiles();
      }),
  };
  const fleet: Fleet = await makeFleet(withContainers, name, base);
  await rm(join(fleet.directory, 'bindings/ghostlight.toml'));
  const file = join(fleet.directory, 'fleet.toml');
  await writeFile(file, (await readFile(file, 'utf8')).replace(/\n\[profiles\]\n.*\n/, ''));
  if (ALL_ON_AGENT) await addAgent(scope, fleet);
  return fleet;
}

/** The ids of what the engine holds for a fleet, also for its copies. */
export async function inEngine(fleet: Pick<Fleet, 'id'>, kind: 'container' | 'network' | 'volume'): Promise<string[]> {
  const all = kind === 'container' ? ['--all'] : [];
  return lines(
    await docker(kind, 'ls', ...all, '--quiet', '--filter', `label=idunn.compose.fleet=${engineNameOf(fleet)}`),
  );
}

export async function removeContainers(fleet: Pick<Fleet, 'id'>): Promise<void> {
  const containers = await inEngine(fleet, 'container');
  if (containers.length > 0) await docker('rm', '--force', '--volumes', ...containers);
  for (const kind of ['network', 'volume'] as const) {
    for (const id of await inEngine(fleet, kind)) await docker(kind, 'rm', id);
  }
}

/** Makes a repository with one commit. Nothing is deployed yet. */
export async function addProject(
  fleet: Fleet,
  name: string,
  files: Files,
  repository: string = join(fleet.work, 'repositories', name),
): Promise<Project> {
  await mkdir(repository, { recursive: true });
  git(repository, 'init', '--quiet', '--initial-branch=main');
  const project = projectAt(fleet, name, repository);
  await project.commit(files);
  return project;
}

export function projectAt(fleet: Fleet, name: string, repository: string): Project {
  const fromBinding = async (pattern: RegExp): Promise<string> => {
    const binding = await readFile(join(fleet.directory, `bindings/${name}.toml`), 'utf8');
    return pattern.exec(binding)?.[1] ?? assert.fail(`no ${pattern} in:\n${binding}`);
  };
  const idunn = (words: readonly string[]): Promise<Ran> =>
    runIn(repository, [fleet.command, '--fleet', fleet.directory, ...words]);
  const project: Project = {
    name,
    fleet,
    repository,
    idunn: (...words) => (ALL_ON_AGENT ? runOnAgent(fleet, words, idunn) : idunn(words)),
    async must(...words) {
      const { code, out, err } = await project.idunn(...words);
      assert.equal(code, 0, `idunn ${words.join(' ')} ended with ${code}:\n${err}${out}`);
      return err + out;
    },
    firstUp: () => project.must('up', name, '--yes', '--allow-root'),
    async commit(files) {
      for (const [path, text] of Object.entries(files)) {
        const file = join(repository, path);
        await mkdir(dirname(file), { recursive: true });
        if (text === null) await rm(file);
        else await writeFile(file, text, { mode: text.startsWith('#!') ? 0o755 : 0o644 });
      }
      git(repository, 'add', '--all');
      git(repository, 'commit', '--quiet', '--allow-empty', '--message', 'A change');
      return git(repository, 'rev-parse', 'HEAD');
    },
    url: async () => `http://127.0.0.1:${await fromBinding(/^listen = .*?\bport = (\d+)/m)}`,
    stateRoot: () => fromBinding(/^root = "(.+)"/m),
    containers: () => containersOf(`idunn_${engineNameOf(fleet)}_${name}`),
    async drained() {
      const filter = `--filter=label=com.docker.compose.project=idunn_${engineNameOf(fleet)}_${name}`;
      await until(
        async () => lines(await docker('ps', '--all', filter, '--format={{.Label "com.docker.compose.service"}}')),
        (services) => new Set(services).size === services.length,
        { againMs: 250 },
      );
    },
  };
  return project;
}

/** Runs `idunn` at a terminal, and agrees to each question. `value` is typed for each variable. */
export async function atTerminal(
  { fleet, repository }: Pick<Project, 'fleet' | 'repository'>,
  words: readonly string[],
  value = '',
): Promise<{ code: number | null; output: string }> {
  const line = [process.execPath, fleet.command, ...words].map((word) => `'${word}'`).join(' ');
  const { PATH, HOME } = process.env;
  const env = { PATH, HOME, LANG: 'C.UTF-8', TERM: 'dumb', NO_COLOR: '1', IDUNN_FLEET: fleet.directory };
  const terminal = spawn('script', ['--quiet', '--return', '--command', line, '/dev/null'], { cwd: repository, env });
  let output = '';
  terminal.stdout.setEncoding('utf8').on('data', (text: string) => {
    for (const [prompt, answer] of Object.entries({ '[Y/n]': 'y', 'Value of ': value })) {
      if ((output + text).split(prompt).length > output.split(prompt).length) terminal.stdin.write(`${answer}\n`);
    }
    output += text;
  });
  const [code] = (await once(terminal, 'close')) as [number | null];
  return { code, output: stripVTControlCharacters(output) };
}

interface Inspected {
  readonly Id: string;
  readonly State: { readonly Status: string; readonly StartedAt: string };
  readonly Config: { readonly Labels: Readonly<Record<string, string>> };
  readonly NetworkSettings: { readonly Networks: Readonly<Record<string, { IPAddress: string; Gateway: string }>> };
}

async function containersOf(project: string): Promise<Readonly<Record<string, Container>>> {
  const ids = lines(await docker('ps', '--all', '--quiet', '--filter', `label=com.docker.compose.project=${project}`));
  if (ids.length === 0) return {};
  // A container that was removed since the listing fails the command, which still prints the others.
  const output = await docker('container', 'inspect', ...ids).catch((error: { stdout: string }) => error.stdout);
  return Object.fromEntries(
    (JSON.parse(output) as Inspected[]).toReversed().map(({ Id, State, Config, NetworkSettings }) => {
      const networks = Object.values(NetworkSettings.Networks);
      const [addresses, gateways] = [networks.map((one) => one.IPAddress), networks.map((one) => one.Gateway)];
      const container = { id: Id, state: State.Status, startedAt: State.StartedAt, addresses, gateways };
      return [Config.Labels['com.docker.compose.service'], container];
    }),
  );
}

const lines = (text: string): string[] => text.split('\n').filter((line) => line !== '');

function runIn(cwd: string, args: readonly string[]): Promise<Ran> {
  return new Promise((resolve) => {
    execFile(process.execPath, args, { cwd, maxBuffer: OUTPUT_LIMIT }, (error, out, err) => {
      resolve({ code: error === null ? 0 : typeof error.code === 'number' ? error.code : 255, out, err });
    });
  });
}
