import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type Clock, parseJsonOrNull, type Timers } from '@idunn/kernel';
import type { ProcessIdentity } from '@idunn/readiness';
import { identify, ownStandpoint, type Standpoint, signal, vital } from '@idunn/system';
import { z } from 'zod';

/** The file that identifies the running sandbox's first process. It is outside the tree, where no step can reach it. */
const RECORD = 'sandbox';
/** Poll interval for a process's exit, needed because the daemon is not its parent. */
const LOOK_MS = 5;
/** A killed process that is still there after so long is stuck in the kernel. */
export const END_LIMIT_MS = 30_000;

const record = z.strictObject({
  kind: z.literal('linux-process'),
  pid: z.int().min(2),
  startTime: z.string(),
  controlGroup: z.null(),
  bootId: z.string(),
  pidNamespace: z.string(),
});

/**
 * The sandbox's first process, the inner init. Once it is gone, the kernel has ended every process in its pid
 * namespace. The exit of bubblewrap itself proves nothing.
 */
export class InitProcess {
  readonly #identity: ProcessIdentity;
  readonly #from: Standpoint;

  private constructor(identity: ProcessIdentity, from: Standpoint) {
    this.#identity = identity;
    this.#from = from;
  }

  /**
   * Bubblewrap reports the pid before it lets the process start. Its identity is saved in the stage, so that a later
   * daemon finds exactly this process (F12).
   */
  static async of(pid: number, stageRoot: string, clock: Clock): Promise<InitProcess | null> {
    const from = ownStandpoint(clock.bootId);
    const identity = identify(pid, null, from);
    if (identity.kind !== 'seen') return null;
    await writeFile(join(stageRoot, RECORD), JSON.stringify(identity.value), { mode: 0o600 });
    return new InitProcess(identity.value, from);
  }

  /** The init process recorded by a step of a crashed daemon, whether or not it still runs. */
  static async leftIn(stageRoot: string, clock: Clock): Promise<InitProcess | null> {
    const text = await readFile(join(stageRoot, RECORD), 'utf8').catch(() => null);
    if (text === null) return null;
    const parsed = record.safeParse(parseJsonOrNull(text));
    return parsed.success ? new InitProcess(parsed.data, ownStandpoint(clock.bootId)) : null;
  }

  static forget = (stageRoot: string): Promise<void> => rm(join(stageRoot, RECORD), { force: true });

  kill(): void {
    signal(this.#identity, 'SIGKILL', this.#from);
  }

  /** Resolves to whether the process exited within the limit. */
  gone(timers: Timers): Promise<boolean> {
    return new Promise((resolve) => {
      let left = END_LIMIT_MS / LOOK_MS;
      const look = (): void => {
        if (vital(this.#identity, this.#from).kind === 'absent') resolve(true);
        else if ((left -= 1) <= 0) resolve(false);
        else timers.after(LOOK_MS, look);
      };
      look();
    });
  }
}
