import { existsSync, globSync } from 'node:fs';
import { readdir, readFile, realpath } from 'node:fs/promises';
import { createServer } from 'node:net';
import { delimiter, dirname, isAbsolute, join } from 'node:path';
import {
  isExecutable,
  NETWORK_VARIABLES,
  readTextFile,
  SERVERS,
  TOOL_NAMES,
  TOOL_PROGRAMS,
  type ToolName,
} from '@idunn/kernel';
import { outputOf } from '@idunn/kernel/programs';
import { closedDirectory } from './closed.ts';
import type { Facts, InstalledTool } from './facts.ts';
import { STACKS } from './stacks/index.ts';

const ANSWER_MS = 20_000;
const PORTS = { from: 8_080, count: 200 };
/** Programs that commonly run steps and start scripts. */
const OTHERS = ['perl', 'php', 'hugo', 'deno', 'sh', 'bash', 'javac', 'make'];
const PROGRAMS = [...STACKS.flatMap(({ programs }) => programs), ...OTHERS];

/** The programs of this machine, and how they reach the network. */
export async function readMachine(
  variable: (name: string) => string | undefined,
  interpreter?: string,
): Promise<Pick<Facts, 'programs' | 'closedPrograms' | 'installed' | 'pythonVersion' | 'nodeDirectory' | 'network'>> {
  const located = await findPrograms(
    [...PROGRAMS, ...(interpreter === undefined ? [] : [interpreter])],
    variable('PATH'),
  );
  const inspected = TOOL_NAMES.filter((name) => !(name in SERVERS)).map(async (name) => {
    const file = located.programs[TOOL_PROGRAMS[name][0]];
    return [name, file ? await inspectTool(name, file) : {}] as const;
  });
  const nodeDirectory = join(located.programs['node'] ?? '/', '../..');
  const hasHeaders = existsSync(join(nodeDirectory, 'include/node/node.h'));
  const installed: Record<string, InstalledTool> = Object.fromEntries(await Promise.all(inspected));
  const pythonVersion = installed['python']?.version;
  return {
    ...located,
    ...(hasHeaders ? { nodeDirectory } : {}),
    installed,
    ...(pythonVersion === undefined ? {} : { pythonVersion }),
    // A value that contains a password must not end up in any of the fleet's files.
    network: NETWORK_VARIABLES.flatMap((name) => {
      const value = variable(name) ?? '';
      return value === '' || value.includes('@') ? [] : [[name, value] as const];
    }),
  };
}

/** For programs that are slow to start: the file that states the version, relative to the program's directory. */
const VERSION_FILES: Partial<Record<ToolName, string>> = {
  java: '../release',
  pnpm: '../package.json',
  yarn: '../package.json',
};
const HAS_PIP =
  'import sys; from importlib.util import find_spec as f; print(sys.version, f("pip") and f("ensurepip"))';

async function inspectTool(name: ToolName, file: string): Promise<InstalledTool> {
  // A repository names no version of Maven or Gradle, so the installed version does not matter.
  if (name === 'maven' || name === 'gradle') return {};
  const real = await realpath(file);
  if (real.includes('/corepack/')) return { lacks: 'program' };
  const runsServices = ['python', 'node', 'ruby', 'java', 'bun'].includes(name);
  if (runsServices && process.geteuid?.() === 0 && (await closedDirectory(file)) !== null) return { lacks: 'access' };

  const versionFile = VERSION_FILES[name];
  const words = name === 'python' ? ['-c', HAS_PIP] : [name === 'go' ? 'version' : '--version'];
  const output = await (versionFile === undefined
    ? outputOf(file, words, { limitMs: ANSWER_MS, cwd: '/' })
    : readFile(join(dirname(real), versionFile), 'utf8')
  ).catch(() => '');
  const version = (versionFile ? /(?:JAVA_VERSION="(?:1\.)?|"version": *")([\d.]*\d)/ : /(\d+(?:\.\d+)+)/).exec(
    output,
  )?.[1];
  return { ...(version && { version }), ...(name === 'python' && output.endsWith('None\n') && { lacks: 'pip' }) };
}

/** Arguments that make an interpreter print its real path. The one on the PATH may be a version manager's shim. */
const PRINT_REAL_PATH: Readonly<Record<string, readonly string[]>> = {
  node: ['-p', 'process.execPath'],
  // The rustup proxy finds its toolchains in HOME, and a step's HOME is empty.
  cargo: ['which', 'cargo'],
  ruby: ['-e', 'print RbConfig.ruby'],
  python3: ['-c', 'import os, sys; print(os.path.realpath(sys.executable))'],
};

/**
 * These programs may be in a directory that other users cannot enter. Only build steps run them, and a step is given
 * access.
 */
const COMPILERS = ['cargo', 'go', 'hugo'];

/**
 * Finds each program on the PATH. Under root, services run as other users, so the first file that those users can reach
 * is preferred. `closedPrograms` names the file that was skipped for that reason.
 */
async function findPrograms(
  names: readonly string[],
  path: string | undefined,
): Promise<Pick<Facts, 'programs' | 'closedPrograms'>> {
  const programs: Record<string, string | null> = {};
  const closedPrograms: Record<string, string> = {};
  const find = async (name: string): Promise<void> => {
    programs[name] = null;
    for await (const file of onPath(name, path)) {
      const first: string = programs[name] ?? file;
      const isUsable = process.geteuid?.() !== 0 || COMPILERS.includes(name) || (await closedDirectory(file)) === null;
      programs[name] = isUsable ? file : first;
      if (isUsable && file !== first) closedPrograms[name] = first;
      if (isUsable) return;
    }
  };
  await Promise.all([...new Set(names)].map(find));
  return { programs, closedPrograms };
}

async function* onPath(name: string, path = '/usr/local/bin:/usr/bin:/bin'): AsyncGenerator<string> {
  if (name.includes('/')) return;
  for (const directory of path.split(delimiter)) {
    if (!isAbsolute(directory)) continue;
    const file = join(directory, name);
    if (isExecutable(file)) yield await realProgram(name, file);
  }
}

async function realProgram(name: string, file: string): Promise<string> {
  const args = PRINT_REAL_PATH[name];
  if (args === undefined) return file;
  const program = name === 'cargo' ? join(dirname(file), 'rustup') : file;
  const path = (await outputOf(program, args, { limitMs: ANSWER_MS }).catch(() => '')).trim();
  return isAbsolute(path) ? realpath(path).catch(() => file) : file;
}

export function stateRootOf(fleet: string, target: string): string {
  const usual = fleet === '/etc/idunn' ? `/srv/${target}` : join(fleet, 'data', target);
  return isOnlyRepository(usual) ? `${usual}-state` : usual;
}

/**
 * Whether a directory is a Git clone without Idunn's state. People clone their app into /srv. As a state root, that
 * clone would be handed to the service, and deleted with it.
 */
const isOnlyRepository = (directory: string): boolean =>
  existsSync(join(directory, '.git')) && globSync('.idunn-*', { cwd: directory }).length === 0;

/** Returns the first port that no process listens on, and that no binding uses but those in the files `ignored`. */
export async function freePort(bindings: string, from = PORTS.from, ignored: readonly string[] = []): Promise<number> {
  const files = (await readdir(bindings).catch(() => [])).map((name) => join(bindings, name));
  const counted = files.filter((file) => file.endsWith('.toml') && !ignored.includes(file));
  const texts = await Promise.all(counted.map((file) => readTextFile(file)));
  const taken = new Set(
    texts.flatMap((read) =>
      [...(read !== null && 'text' in read ? read.text : '').matchAll(/\bport\s*=\s*([\d_]+)/g)].map(([, port = '']) =>
        Number(port.replaceAll('_', '')),
      ),
    ),
  );
  for (let port = from; port < from + PORTS.count; port++) {
    if (!taken.has(port) && (await isFreePort(port))) return port;
  }
  return from;
}

/** Whether the loopback port can be bound now. */
export const isFreePort = (port: number): Promise<boolean> =>
  new Promise((resolve) => {
    const server = createServer();
    server.once('error', () => resolve(false));
    server.listen({ host: '127.0.0.1', port, exclusive: true }, () => server.close(() => resolve(true)));
  });
