import { spawn } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { type Outcome, ok, refusal, refused, type Timers } from '@idunn/kernel';
import { killGroup, removeGroup, whenEmpty } from '@idunn/system';
import type { RunsAs } from '@idunn/system/user/setpriv';

const isSource = import.meta.url.endsWith('.ts');
const KEEPER = fileURLToPath(new URL(isSource ? './watchdog.ts' : './watchdog.js', import.meta.url));
const ARGV = ['--no-warnings', '--v8-pool-size=0', ...(isSource ? ['--conditions=source'] : []), KEEPER];
/** How long to wait for processes to disappear after SIGKILL. */
const KILL_MS = 5_000;

export interface KeeperOrders {
  /** The directories of the control groups that may contain the command. */
  readonly groups: { readonly unified: readonly string[]; readonly legacy: readonly string[] };
  /**
   * The process that watches the command holds these open, because a read-only command cannot create their `-wal` and
   * `-shm` files.
   */
  readonly databases: readonly string[];
  /** The directories of file stores. The keeper also keeps open any database in them, as in an image's volume. */
  readonly directories: readonly string[];
  readonly runs: RunsAs | null;
}

export interface Keeper {
  /** Adds the directory of the control group that a manager gave the command. */
  readonly watch: (group: string) => void;
  readonly dismiss: () => Promise<void>;
}

/** Starts the process that ends a command when the daemon dies. Resolves once it is ready. */
export function startKeeper(orders: KeeperOrders): Promise<Outcome<Keeper>> {
  const keeper = spawn(process.execPath, [...ARGV, JSON.stringify(orders)], {
    cwd: '/',
    env: {},
    // Detached, so that it survives a signal to the daemon's process group.
    detached: true,
    stdio: ['pipe', 'pipe', 'ignore'],
  });
  const closed = new Promise<string>((resolve) => {
    keeper.on('error', (error) => resolve(error.message));
    keeper.on('close', (code, signal) => resolve(`it ended with ${signal ?? code}`));
  });
  const dismiss = async (): Promise<void> => {
    keeper.kill('SIGKILL');
    await closed;
  };
  keeper.stdin.on('error', () => {});
  const watch = (group: string): void => void keeper.stdin.write(group);
  return Promise.race([
    new Promise<Outcome<Keeper>>((resolve) => void keeper.stdout.once('data', () => resolve(ok({ watch, dismiss })))),
    closed.then((why) => refused(refusal('exec-not-started', `The keeper of the command did not start: ${why}.`))),
  ]);
}

/** Kills all processes in the groups and removes the groups. Returns false if a process survives. */
export async function endGroups({ unified, legacy }: KeeperOrders['groups'], timers: Timers): Promise<boolean> {
  for (const directory of unified) killGroup(directory);
  const left = await Promise.all(unified.map((directory) => whenEmpty(directory, KILL_MS, timers)));
  for (const directory of [...unified, ...legacy]) removeGroup(directory);
  return left.every(({ kind }) => kind === 'absent');
}
