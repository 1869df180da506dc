import type { ChildProcess } from 'node:child_process';
import type { Server } from 'node:net';
import { type Outcome, ok, refusal, refused, type Timers } from '@idunn/kernel';
import { startHelper } from '@idunn/kernel/helper';
import type { ToPredecessor, ToSuccessor } from './messages.ts';

/** What a router hands over to its successor. */
export interface Estate {
  /** The successor's argv. */
  readonly argv: readonly [string, ...string[]];
  readonly logFile: string;
  /** Why nothing can be handed over now; `null` when it can. */
  readonly busy: () => string | null;
  /** Blocks all changes, and releases the control socket and the lock. Routes keep serving. */
  readonly letGo: () => Promise<void>;
  /** The socket that listens on an address. */
  readonly listener: (address: string) => Server | null;
  /** The samples of logged-in requests, which no file may hold (S1). */
  readonly logins: () => unknown;
  /** Undoes `letGo`; `superseded` when another router has the lock by now. */
  readonly takeBack: () => Promise<'taken' | 'superseded'>;
}

/**
 * Starts the successor and hands everything over. This router serves until the result is `handed-over`. If the
 * successor refuses or dies before it serves, this router continues as before (F9). `superseded` means that another
 * router now serves the fleet.
 */
export async function handOver(estate: Estate, timers: Timers): Promise<Outcome<'handed-over' | 'superseded'>> {
  const { argv, logFile } = estate;
  const busy = estate.busy();
  if (busy !== null) return cannotNow(busy);
  const progress: { letGo?: Promise<string | null> } = {};
  const speak = (child: ChildProcess): void => {
    const say = (message: ToSuccessor, server?: Server): void => {
      child.send(message, server, {}, () => undefined); // It has gone: then its end says so.
    };
    child.on('message', (message: ToPredecessor) => {
      if (message.kind === 'want')
        return say({ kind: 'listener', address: message.address }, estate.listener(message.address) ?? undefined);
      progress.letGo ??= estate.letGo().then(() => {
        const reason = estate.busy();
        if (reason === null) say({ kind: 'go', logins: estate.logins() });
        else child.kill('SIGKILL');
        return reason;
      });
    });
  };
  const started = await startHelper(
    { name: 'router', argv, files: [], logFile, failed: 'router-start-failed', speak },
    timers,
  );
  if (started.ok) return ok('handed-over');
  if (progress.letGo === undefined) return started;
  const reason = await progress.letGo;
  if ((await estate.takeBack()) === 'superseded') return ok('superseded');
  return reason === null ? started : cannotNow(reason);
}

const cannotNow = (because: string): Outcome<never> =>
  refused(refusal('router-busy', `The router cannot be replaced now: ${because}.`));
