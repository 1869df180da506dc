import { execFile } from 'node:child_process';
import { access, constants, readdir, realpath } from 'node:fs/promises';
import { createServer } from 'node:net';
import { delimiter, dirname, isAbsolute, join } from 'node:path';
import { promisify } from 'node:util';
import { NETWORK_VARIABLES, readTextFile } from '@idunn/kernel';
import type { Facts } from './facts.ts';
import { STACKS } from './stacks/index.ts';

const run = promisify(execFile);
const ANSWER_MS = 20_000;
const PORTS = { from: 8_080, to: 8_279 };
/** What steps and start scripts of common kinds are run by. */
const PROGRAMS = [
  ...STACKS.flatMap(({ programs }) => programs),
  ...['ruby', 'perl', 'php', 'hugo', 'deno', 'sh', 'bash'],
];

/** The programs of this machine, and how they reach the network. */
export async function readMachine(
  variable: (name: string) => string | undefined,
  interpreter?: string,
): Promise<Pick<Facts, 'programs' | 'network'>> {
  return {
    programs: await findPrograms([...PROGRAMS, ...(interpreter === undefined ? [] : [interpreter])], variable('PATH')),
    // What has a password in it belongs into no file of the fleet.
    network: NETWORK_VARIABLES.flatMap((name) => {
      const value = variable(name) ?? '';
      return value === '' || value.includes('@') ? [] : [[name, value] as const];
    }),
  };
}

/** How an interpreter says which file it really is: one on the path may be a shim that a version manager put there. */
const OWN_FILE: Readonly<Record<string, readonly string[]>> = {
  node: ['-p', 'process.execPath'],
  // The proxy of rustup finds its toolchains in HOME, and a step has an empty one.
  cargo: ['which', 'cargo'],
  python3: ['-c', 'import os, sys; print(os.path.realpath(sys.executable))'],
};

async function findPrograms(
  names: readonly string[],
  path: string | undefined,
): Promise<Record<string, string | null>> {
  const found = names.map(async (name): Promise<[string, string | null]> => {
    const file = await onPath(name, path);
    const ask = OWN_FILE[name];
    if (file === null || ask === undefined) return [name, file];
    const said = await run(name === 'cargo' ? join(dirname(file), 'rustup') : file, [...ask], {
      timeout: ANSWER_MS,
    }).then(
      ({ stdout }) => stdout.trim(),
      () => '',
    );
    return [name, isAbsolute(said) ? await realpath(said).catch(() => file) : file];
  });
  return Object.fromEntries(await Promise.all(found));
}

async function onPath(name: string, path = '/usr/local/bin:/usr/bin:/bin'): Promise<string | null> {
  if (name.includes('/')) return null;
  for (const directory of path.split(delimiter)) {
    if (!isAbsolute(directory)) continue;
    const file = join(directory, name);
    const runs = await access(file, constants.X_OK).then(
      () => true,
      () => false,
    );
    if (runs) return file;
  }
  return null;
}

export const stateRootOf = (fleet: string, target: string): string =>
  fleet === '/etc/idunn' ? `/srv/${target}` : join(fleet, 'data', target);

/** The first port that no binding of the fleet names and nobody listens on. */
export async function freePort(bindings: string): Promise<number> {
  const names = (await readdir(bindings).catch(() => [])).filter((name) => name.endsWith('.toml'));
  const texts = await Promise.all(names.map((name) => readTextFile(join(bindings, name))));
  const taken = new Set(
    texts.flatMap((read) =>
      [...(read !== null && 'text' in read ? read.text : '').matchAll(/\bport\s*=\s*([\d_]+)/g)].map(([, port = '']) =>
        Number(port.replaceAll('_', '')),
      ),
    ),
  );
  for (let port = PORTS.from; port <= PORTS.to; port++) {
    if (!taken.has(port) && (await isFreePort(port))) return port;
  }
  return PORTS.from;
}

/** Whether the loopback port can be bound now. */
export const isFreePort = (port: number): Promise<boolean> =>
  new Promise((resolve) => {
    const server = createServer();
    server.once('error', () => resolve(false));
    server.listen({ host: '127.0.0.1', port, exclusive: true }, () => server.close(() => resolve(true)));
  });
