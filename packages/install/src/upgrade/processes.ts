import { readdir, readFile, readlink, stat } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import type { FleetDirectories, Version } from '@idunn/client';
import { type IdunnInstallation, installationOf } from '@idunn/kernel/helper';
import { removeTree } from '@idunn/kernel/ownership';

export interface SeenProcess {
  readonly pid: number;
  readonly words: readonly string[];
  readonly executable: string;
}

const DAEMON = /\/daemon\/(?:dist\/main\.js|src\/main\.ts)$/;
const WAL_READER = /\/wal-reader\/main\.[jt]s$/;

/** Returns `null` if the process has exited or this user may not inspect it. */
async function processOf(pid: number): Promise<SeenProcess | null> {
  try {
    const words = (await readFile(`/proc/${pid}/cmdline`, 'utf8')).split('\0');
    return { pid, words, executable: await readlink(`/proc/${pid}/exe`) };
  } catch {
    return null;
  }
}

export async function processes(): Promise<readonly SeenProcess[]> {
  const visible: SeenProcess[] = [];
  for (const name of (await readdir('/proc')).filter((entry) => /^\d+$/.test(entry))) {
    const inspected = await processOf(Number(name));
    if (inspected !== null) visible.push(inspected);
  }
  return visible;
}

const identityOf = (path: string): Promise<{ readonly file: string; readonly uid: number } | null> =>
  stat(path).then(
    ({ dev, ino, uid }) => ({ file: `${dev}:${ino}`, uid }),
    () => null,
  );

/**
 * This user's processes of a program whose first option names exactly this directory. The same path inside a container
 * does not match.
 */
async function runningOn(program: RegExp, option: string, directory: string): Promise<readonly number[]> {
  const expected = await identityOf(directory);
  const pids: number[] = [];
  for (const { pid, words } of await processes()) {
    const at = words.findIndex((word) => program.test(word));
    if (at === -1 || words[at + 1] !== option) continue;
    const actual = await identityOf(`/proc/${pid}/root${resolve(words[at + 2] ?? '')}`);
    const owner = (await identityOf(`/proc/${pid}`))?.uid;
    if (expected !== null && actual?.file === expected.file && owner === process.geteuid?.()) pids.push(pid);
  }
  return pids;
}

/** The fleet's daemons, including any that do not respond. */
export const daemonsOf = (fleet: string): Promise<readonly number[]> => runningOn(DAEMON, '--fleet', fleet);

/** Kills the observer and deletes its activation. The next daemon starts the observer from its own records. */
export async function endObserver({ state, runtime }: FleetDirectories): Promise<void> {
  for (const pid of await runningOn(/\/observer\/dist\/main\.js$/, '--store', join(state, 'observer'))) {
    const environment = await readFile(`/proc/${pid}/environ`, 'utf8').catch(() => '');
    const line = environment.split('\0').find((variable) => variable.startsWith('IDUNN_ACTIVATION_DIRECTORY='));
    const name = /\/([0-9a-f]+)$/.exec(line ?? '')?.[1];
    // Delete the files first. If this command is killed in between, a rerun still finds the process, and through it the
    // files.
    if (name !== undefined) for (const part of ['own', 'a']) await removeTree(join(runtime, part, name));
    signal(pid, 'SIGKILL');
  }
}

/**
 * Kills a WAL reader of another version, so that the next daemon starts its own. A daemon would otherwise keep any
 * reader that speaks its protocol. Killing is the normal way to end a reader.
 */
export async function endWalReader({ runtime }: FleetDirectories, keptRoot: string): Promise<void> {
  for (const pid of await runningOn(WAL_READER, '--control', join(runtime, 'copiers/guard.sock'))) {
    const isKept = (await processOf(pid))?.words.some((word) => word.startsWith(`${keptRoot}/`));
    if (isKept === false) signal(pid, 'SIGKILL');
  }
}

export function signal(pid: number, name: NodeJS.Signals): void {
  try {
    process.kill(pid, name);
  } catch {
    // The process has just exited.
  }
}

/** Makes this process survive a terminal hang-up or a closed output pipe. */
export function outliveTerminal(): void {
  const ignore = (): void => undefined;
  process.on('SIGHUP', ignore);
  for (const stream of [process.stdout, process.stderr]) stream.removeAllListeners('error').on('error', ignore);
}

export interface RunningDaemon {
  /** `null` if the process's files have been replaced or deleted since it started. */
  readonly installation: IdunnInstallation | null;
  readonly node: string;
  /** Started by `idunn daemon --detach`. */
  readonly isDetached: boolean;
}

/** Finds the installation that a running daemon was started from. */
export async function examine({ pid, build, startedAt }: Version): Promise<RunningDaemon> {
  const { words = [], executable = '' } = (await processOf(pid)) ?? {};
  const main = words.find((word) => DAEMON.test(word)) ?? '';
  const [onDisk, status] = [installationOf(main), await stat(main).catch(() => null)];
  // If the daemon reports no build, its files count as unchanged if the main file is older than the daemon's start.
  const isSame = build === undefined ? (status?.ctimeMs ?? Infinity) < Date.parse(startedAt) : build === onDisk?.build;
  const installation = isSame && !executable.endsWith(' (deleted)') ? onDisk : null;
  return { installation, node: executable, isDetached: words.includes('--ready-descriptor') };
}
