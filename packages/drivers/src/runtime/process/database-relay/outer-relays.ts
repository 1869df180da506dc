import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { fileURLToPath } from 'node:url';
import { type Outcome, ok, pause, Turns } from '@idunn/kernel';
import { bornInside, letPass } from '@idunn/system';
import { makeDirectory, namesIn, placePrivate, readOwnIfThere, removeEmpty, unlinkIfThere } from '@idunn/system/files';
import { activationFiles } from '../../activations/activation-directory.ts';
import { helperGroups } from '../delegated-group.ts';
import type { ProcessDriverOptions } from '../options.ts';
import { notStartable } from '../program-file.ts';
import type { Destinations } from './destinations.ts';
import { comesToListen } from './listening.ts';

const programFile = import.meta.url.endsWith('.ts') ? './outer-relay.ts' : './outer-relay.js';
const PROGRAM = fileURLToPath(new URL(programFile, import.meta.url));
const RETRY_MS = 1_000;

type Options = Pick<ProcessDriverOptions, 'roots' | 'delegated' | 'timers'>;
type RelayFiles = Readonly<Record<'address' | 'alive' | 'directory' | 'socket', string>>;

const turns = new Turns();
const supervised = new Set<string>();

/** A container mounts the whole `directory`, because a restarted relay makes a new socket. */
function filesOf(activation: string, { roots }: Options): RelayFiles {
  const { own } = activationFiles(roots.runtime, activation);
  return { address: `${own}/db.json`, alive: `${own}/db.alive`, directory: `${own}/db`, socket: `${own}/db/db.sock` };
}

/** Starts the relay that the containers of an activation share, unless it runs. Returns the server's socket. */
export function openOuterRelay(
  activation: string,
  destinations: Destinations,
  options: Options,
): Promise<Outcome<string>> {
  const files = filesOf(activation, options);
  return turns.take(activation, async () => {
    await makeDirectory(files.directory);
    await letPass(files.directory);
    // Merge with the earlier destinations, so that a command without a login does not remove the server's address.
    const before = JSON.parse(readOwnIfThere(files.address) ?? '{}') as Destinations;
    await placePrivate(files.address, JSON.stringify({ ...before, ...destinations }));
    const link = await reachOrStart(files, options);
    link?.destroy();
    return link === null
      ? notStartable(PROGRAM, 'the relay to the database and the links ended at once')
      : ok(files.socket);
  });
}

/** Restarts the activation's relay whenever it dies, until it is removed or `signal` is aborted. */
export async function superviseOuterRelay(activation: string, options: Options, signal: AbortSignal): Promise<void> {
  if (supervised.has(activation)) return;
  supervised.add(activation);
  const files = filesOf(activation, options);
  while (existsSync(files.address) && !signal.aborted) {
    const link = await turns.take(activation, () => reachOrStart(files, options)).catch(() => null);
    if (link === null) await pause(options.timers, RETRY_MS);
    else if (!link.closed) await new Promise((resolve) => link.unref().resume().once('close', resolve));
  }
  supervised.delete(activation);
}

/** Removes the relay's files. The relay notices that, and exits by itself. */
export async function removeOuterRelay(activation: string, options: Options): Promise<void> {
  const files = filesOf(activation, options);
  const { address, directory } = files;
  if (!existsSync(directory)) return;
  await turns.take(activation, async () => {
    await unlinkIfThere(address);
    await removeSockets(files);
    await removeEmpty(directory);
  });
}

async function removeSockets({ alive, directory }: RelayFiles): Promise<void> {
  for (const file of [alive, ...(await namesIn(directory)).map((name) => `${directory}/${name}`)])
    await unlinkIfThere(file);
}

async function reachOrStart(files: RelayFiles, { delegated }: Options): Promise<Socket | null> {
  const { address, alive, socket } = files;
  const running = await reach(alive);
  if (running !== null) return running;
  await removeSockets(files);
  const words = ['--max-semi-space-size=1', PROGRAM, address, socket, alive];
  const relay = bornInside(helperGroups(delegated ?? null), () =>
    spawn(process.execPath, words, { cwd: '/', env: {}, detached: true, stdio: ['ignore', 'pipe', 'ignore'] }),
  );
  return (await comesToListen(relay)) ? reach(alive) : null;
}

const reach = (path: string): Promise<Socket | null> =>
  new Promise((resolve) => {
    const link: Socket = connect(path, () => resolve(link)).on('error', () => resolve(null));
  });
