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
  if (identity.controlGroup === null) return stopWithoutGroup(handle, graceMs, context);
  if (context.unified === null) {
    return Promise.resolve({ kind: 'unknown', because: 'the control group hierarchy is not mounted any more' });
  }
  return stopGroup(join(context.unified.mount, identity.controlGroup), graceMs, context);
}

/** Asks the processes of a control group to exit, and kills those that remain after `graceMs`. */
export async function stopGroup(
  directory: string,
  graceMs: number,
  context: Pick<StopContext, 'from' | 'timers' | 'killMs'>,
  askToExit = (): void => askMembers(directory, context.from),
): Promise<StopAnswer> {
  const living = populated(directory);
  if (living.kind === 'unknown') return living;
  if (living.kind === 'absent') return { kind: 'gone', proof: 'tree-empty', forced: false };

  askToExit();
  const afterGrace = await whenEmpty(directory, graceMs, context.timers);
  if (afterGrace.kind === 'absent') return { kind: 'gone', proof: 'tree-empty', forced: false };

  killGroup(directory);
  const afterKill = await whenEmpty(directory, context.killMs, context.timers);
  if (afterKill.kind === 'absent') return { kind: 'gone', proof: 'tree-empty', forced: true };
  return afterKill.kind === 'unknown'
    ? afterKill
    : { kind: 'unknown', because: `processes ${members(directory).join(', ')} outlive SIGKILL` };
}

/** Sends SIGTERM to the group's members. It lists them twice, to skip a pid that was recycled in between. */
function askMembers(directory: string, from: Standpoint): void {
  const identities = members(directory).map((pid) => identify(pid, null, from));
  const stillMembers = new Set(members(directory));
  for (const identity of identities) {
    if (identity.kind === 'seen' && stillMembers.has(identity.value.pid)) signal(identity.value, 'SIGTERM', from);
  }
}

/** Without a control group: sends SIGTERM and then SIGKILL to every process of the tree that can be found. */
async function stopWithoutGroup(handle: ProcessHandle, graceMs: number, context: StopContext): Promise<StopAnswer> {
  const afterTerm = await signalUntilGone(handle, 'SIGTERM', graceMs, context);
  const result =
    afterTerm.kind === 'left'
      ? await signalUntilGone(handle, 'SIGKILL', context.killMs, context, afterTerm.processes)
      : afterTerm;
  if (result.kind === 'unknown') return result;
  if (result.kind === 'left') {
    const pids = result.processes.map(({ pid }) => pid).join(', ');
    return { kind: 'unknown', because: `processes ${pids} outlive SIGKILL` };
  }
  // Finding no descendant does not prove that none is left.
  return context.singleProcess
    ? { kind: 'gone', proof: 'single-process', forced: afterTerm.kind === 'left' }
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
async function signalUntilGone(
  { activation, identity }: ProcessHandle,
  signalName: 'SIGTERM' | 'SIGKILL',
  withinMs: number,
  context: StopContext,
  known: readonly ProcessIdentity[] = [],
): Promise<Ended> {
  const timeout = new AbortController();
  const cancelTimeout = context.timers.after(withinMs, () => timeout.abort());
  const signalled = new Map<string, ProcessIdentity>();
  try {
    for (let first = true; ; first = false) {
      const main = vital(identity, context.from);
      if (main.kind === 'unknown') return main;
      const skipsSearch = first && context.singleProcess && main.kind === 'seen';
      const others = skipsSearch
        ? []
        : [...descendants(identity, context.from), ...(await carriersOf(activation, context.from))];
      for (const member of [identity, ...known, ...others]) {
        const key = `${member.pid}:${member.startTime}`;
        if (signalled.has(key)) continue;
        signalled.set(key, member);
        signal(member, signalName, context.from);
      }

      const living = (): ProcessIdentity[] =>
        [...signalled.values()].filter((member) => vital(member, context.from).kind === 'seen');
      const processes = living();
      // A main process that dies at once must not skip the search for what it left behind.
      if (processes.length === 0 && !skipsSearch) return { kind: 'gone' };
      await Promise.all(processes.map((member) => whenGone(member, timeout.signal, context)));
      if (timeout.signal.aborted && living().length > 0) return { kind: 'left', processes: living() };
    }
  } finally {
    cancelTimeout();
  }
}

/** Polling intervals: after the death fifo has closed, and while it is still open. */
const SOON_MS = 2;
const SLOW_MS = 100;

/** Resolves when exactly this process is gone, or when the time is over. */
function whenGone(identity: ProcessIdentity, timeout: AbortSignal, { from, timers, fifo }: StopContext): Promise<void> {
  return new Promise((resolve) => {
    let everyMs: number = SLOW_MS;
    let cancelPoll = (): void => {};
    const closePipe = watchPipe(fifo, () => {
      everyMs = SOON_MS;
      poll();
    });
    const finish = (): void => {
      cancelPoll();
      timeout.removeEventListener('abort', finish);
      closePipe();
      resolve();
    };
    const poll = (): void => {
      cancelPoll();
      if (timeout.aborted || vital(identity, from).kind === 'absent') finish();
      else cancelPoll = timers.after(everyMs, poll);
    };
    timeout.addEventListener('abort', finish, { once: true });
    poll();
  });
}
