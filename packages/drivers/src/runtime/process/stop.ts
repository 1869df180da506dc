import { join } from 'node:path';
import type { ProcessHandle, StopAnswer } from '@idunn/authority';
import type { Timers } from '@idunn/kernel';
import type { ProcessIdentity } from '@idunn/readiness';
import {
  type Hierarchy,
  identify,
  killGroup,
  members,
  populated,
  type Standpoint,
  signal,
  vital,
  whenEmpty,
} from '@idunn/system';
import { carriersOf } from './carriers.ts';
import { watchPipe } from './death-pipe.ts';
import { descendants } from './others.ts';

export interface StopContext {
  readonly from: Standpoint;
  readonly timers: Timers;
  readonly unified: Hierarchy | null;
  readonly fifo: string;
  /** The binding's promise that the program never forks, as stored in the ticket. */
  readonly singleProcess: boolean;
  /** How long to wait for processes to disappear after SIGKILL. */
  readonly killMs: number;
}

/** Stops a process tree and reports what was observed afterwards. Each wait ends as soon as the tree is gone (F25). */
export function stopTree(handle: ProcessHandle, graceMs: number, context: StopContext): Promise<StopAnswer> {
  const { identity } = handle;
  if (identity.bootId !== context.from.bootId) {
    // Nothing outlives a boot.
    return Promise.resolve({ kind: 'gone', proof: 'tree-empty', forced: false });
  }
  if (identity.controlGroup === null) return stopAlone(handle, graceMs, context);
  if (context.unified === null) {
    return Promise.resolve({ kind: 'unknown', because: 'the control group hierarchy is not mounted any more' });
  }
  return stopGroup(join(context.unified.mount, identity.controlGroup), graceMs, context);
}

export async function stopGroup(
  directory: string,
  graceMs: number,
  context: Pick<StopContext, 'from' | 'timers' | 'killMs'>,
  ask = (): void => askMembers(directory, context.from),
): Promise<StopAnswer> {
  const living = populated(directory);
  if (living.kind === 'unknown') return living;
  if (living.kind === 'absent') return { kind: 'gone', proof: 'tree-empty', forced: false };
  ask();
  const asked = await whenEmpty(directory, graceMs, context.timers);
  if (asked.kind === 'absent') return { kind: 'gone', proof: 'tree-empty', forced: false };
  killGroup(directory);
  const killed = await whenEmpty(directory, context.killMs, context.timers);
  if (killed.kind === 'absent') return { kind: 'gone', proof: 'tree-empty', forced: true };
  return killed.kind === 'unknown'
    ? killed
    : { kind: 'unknown', because: `processes ${members(directory).join(', ')} outlive SIGKILL` };
}

/** Sends SIGTERM to the group's members. It lists them twice, to skip a pid that was recycled in between. */
function askMembers(directory: string, from: Standpoint): void {
  const identities = members(directory).map((pid) => identify(pid, null, from));
  const still = new Set(members(directory));
  for (const identity of identities) {
    if (identity.kind === 'seen' && still.has(identity.value.pid)) signal(identity.value, 'SIGTERM', from);
  }
}

/** Without a control group: sends SIGTERM and then SIGKILL to every process of the tree that can be found. */
async function stopAlone(handle: ProcessHandle, graceMs: number, context: StopContext): Promise<StopAnswer> {
  const asked = await end(handle, 'SIGTERM', graceMs, context);
  const killed = asked.kind === 'left' ? await end(handle, 'SIGKILL', context.killMs, context, asked.processes) : asked;
  if (killed.kind === 'unknown') return killed;
  if (killed.kind === 'left') {
    const pids = killed.processes.map(({ pid }) => pid).join(', ');
    return { kind: 'unknown', because: `processes ${pids} outlive SIGKILL` };
  }
  // Finding no descendant does not prove that none is left.
  return context.singleProcess
    ? { kind: 'gone', proof: 'single-process', forced: asked.kind === 'left' }
    : { kind: 'parent-gone' };
}

type Ended =
  | { readonly kind: 'gone' }
  | { readonly kind: 'left'; readonly processes: readonly ProcessIdentity[] }
  | { readonly kind: 'unknown'; readonly because: string };

/**
 * Signals each process of the tree once, including those found later, until none is left or time runs out. A program
 * that never forks is signalled without a prior search.
 */
async function end(
  { activation, identity }: ProcessHandle,
  name: 'SIGTERM' | 'SIGKILL',
  withinMs: number,
  context: StopContext,
  known: readonly ProcessIdentity[] = [],
): Promise<Ended> {
  const over = new AbortController();
  const withdraw = context.timers.after(withinMs, () => over.abort());
  const told = new Map<string, ProcessIdentity>();
  try {
    for (let first = true; ; first = false) {
      const main = vital(identity, context.from);
      if (main.kind === 'unknown') return main;
      const isAlone = first && context.singleProcess && main.kind === 'seen';
      const others = isAlone
        ? []
        : [...descendants(identity, context.from), ...(await carriersOf(activation, context.from))];
      for (const one of [identity, ...known, ...others]) {
        const key = `${one.pid}:${one.startTime}`;
        if (told.has(key)) continue;
        told.set(key, one);
        signal(one, name, context.from);
      }
      const living = (): ProcessIdentity[] =>
        [...told.values()].filter((one) => vital(one, context.from).kind === 'seen');
      const processes = living();
      // A main process that dies at once must not skip the search for what it left behind.
      if (processes.length === 0 && !isAlone) return { kind: 'gone' };
      await Promise.all(processes.map((one) => whenGone(one, over.signal, context)));
      if (over.signal.aborted && living().length > 0) return { kind: 'left', processes: living() };
    }
  } finally {
    withdraw();
  }
}

/** Polling intervals: after the death fifo has closed, and while it is still open. */
const SOON_MS = 2;
const SLOW_MS = 100;

/** Resolves when exactly this process is gone, or when the time is over. */
function whenGone(identity: ProcessIdentity, over: AbortSignal, { from, timers, fifo }: StopContext): Promise<void> {
  return new Promise((resolve) => {
    let everyMs: number = SLOW_MS;
    let withdrawLook = (): void => {};
    const closePipe = watchPipe(fifo, () => {
      everyMs = SOON_MS;
      look();
    });
    const finish = (): void => {
      withdrawLook();
      over.removeEventListener('abort', finish);
      closePipe();
      resolve();
    };
    const look = (): void => {
      withdrawLook();
      if (over.aborted || vital(identity, from).kind === 'absent') finish();
      else withdrawLook = timers.after(everyMs, look);
    };
    over.addEventListener('abort', finish, { once: true });
    look();
  });
}
