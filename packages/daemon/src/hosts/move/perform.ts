// Runs one step of a move, and waits for a machine that does not answer.

import type { Command } from '@idunn/authority';
import type { RefusalAnswer } from '@idunn/client';
import { stageAt } from '@idunn/client/steps';
import { messageOf, type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import { resultOf } from '../../apps/new-service/add.ts';
import { readRecord } from '../../core/records.ts';
import { notAttached, refusalOfAgent } from '../machines/refusals.ts';
import { dropSent, sendAhead, sendRest, snapshot } from './ahead.ts';
import { bind } from './bindings.ts';
import { backUp, backupOn, send, tidy } from './data.ts';
import type { MoveStepResult, MoveStepSuccess } from './decide.ts';
import type { MoveWork } from './deps.ts';
import { build, check } from './prepare.ts';
import { isPreparing, memberOf } from './record.ts';
import { outlastSilence } from './silence.ts';
import { forward, hold, reach, settleRouters } from './traffic.ts';

/** How long a move waits for a silent machine before it turns back. That is enough for a reboot. */
const SILENCE_LIMIT_MS = 120_000;

const SUCCEEDED: ReadonlySet<string> = new Set(['admitted', 'unchanged', 'done']);
const BEFORE_THE_LEASE: ReadonlySet<string> = new Set(['rejected', 'aborted', 'cancelled']);

const EFFECTS = {
  reach,
  build,
  'send-ahead': sendAhead,
  check,
  hold,
  'back-up': backUp,
  snapshot,
  send,
  'send-rest': sendRest,
  bind,
  forward,
  tidy,
  settle,
};

async function settle(work: MoveWork): Promise<Outcome<MoveStepSuccess>> {
  const settled = await settleRouters(work);
  const notes = await dropSent(work);
  return settled.ok ? ok({ notes }) : settled;
}

/** Runs one step. Whatever stops, restores or starts a service is an ordinary command of the engine. */
export function performStep(work: MoveWork, operationId: string): Promise<MoveStepResult> {
  const { move, step } = work;
  const common = { ...move.by, target: step.target, operationId };
  const { ref, keepsDatabase } = memberOf(move, step.target);
  const databaseOption = keepsDatabase && { keepsDatabase };
  switch (step.kind) {
    case 'stop':
      return runCommand(work, { ...common, kind: 'down' });
    case 'restore':
      return runCommand(work, { ...common, ...databaseOption, kind: 'restore', file: backupOn(work, step.machine) });
    case 'start':
      return runCommand(work, { ...common, kind: 'up', ref });
    case 'start-empty':
      return runCommand(work, { ...common, kind: 'up', ref, newState: true });
    default:
      return runEffect(work, EFFECTS[step.kind]);
  }
}

/**
 * Submits a command, and waits for its result. The engine waits for a silent machine without a limit, because the
 * command may have taken effect there (I10).
 */
async function runCommand(work: MoveWork, command: Command): Promise<MoveStepResult> {
  const { engine, drivers, step, progress } = work;
  let phase = '';
  using cleanup = new DisposableStack();
  cleanup.defer(
    engine.subscribe((event) => {
      if (event.target !== command.target || (event.event !== 'wait' && event.event !== 'phase')) return;
      if (event.event === 'phase') phase = event.phase;
      const stage = command.kind === 'up' ? stageAt(phase, event.event === 'wait' ? event.wait : null, false) : null;
      const isSilent = drivers.hosts.on(step.machine).link?.standing().kind === 'silent';
      progress(isSilent ? notAttached(step.machine).reason : (stage ?? null));
    }),
  );

  const receipt = await engine.submit(command);
  // The command may have been stored. Throw, so that the step is repeated instead of counted as failed.
  if (!receipt.ok && receipt.refusal.code === 'intake-uncertain') throw new Error(receipt.refusal.reason);
  if (!receipt.ok) return failure(work, receipt.refusal, receipt.refusal.code === 'operation-unknown');
  const result = await resultOf(engine, receipt.value.transaction);
  const outcome = result?.outcome ?? 'unknown';
  if (SUCCEEDED.has(outcome)) return { ok: true };
  const why = result?.refusal ?? refusal('daemon-failed', `${command.kind} of ${command.target} ended as ${outcome}.`);
  return failure(work, why, !BEFORE_THE_LEASE.has(outcome));
}

async function runEffect(
  work: MoveWork,
  effect: (work: MoveWork) => Promise<Outcome<MoveStepSuccess>>,
): Promise<MoveStepResult> {
  const { context, drivers, move, step, signal, progress } = work;
  const isCleanUp = step.kind === 'tidy' || step.kind === 'settle';
  const isAttached = (machine: string): boolean => drivers.hosts.on(machine).link?.standing().kind !== 'silent';
  const attempt = (): Promise<Outcome<MoveStepSuccess>> =>
    effect(work).catch((fault: unknown) =>
      refused(refusalOfAgent(fault) ?? refusal('daemon-failed', messageOf(fault))),
    );
  const outcome = await outlastSilence(attempt, {
    clock: context.machine.clock,
    timers: context.machine.timers,
    signal,
    // A move that is already returning has no fallback, so it waits for a silent machine without a limit.
    limitMs: move.state === 'returning' && !isCleanUp ? Infinity : SILENCE_LIMIT_MS,
    // Data may go ahead for hours, and no visitor waits for that.
    isForEachSilence: isPreparing(move),
    areAttached: () => [move.from, move.to].every(isAttached),
    isGone: () => isDestroyed(work, move.to) || (!move.isRecovery && isDestroyed(work, move.from)),
    onSilence: progress,
  });
  return outcome.ok ? { ok: true, ...outcome.value } : failure(work, outcome.refusal, false);
}

const isDestroyed = ({ context }: MoveWork, machine: string): boolean =>
  context.machines.entry(machine)?.removed?.destroyed === true;

async function failure(work: MoveWork, why: Refusal, mayHaveWritten: boolean): Promise<MoveStepResult> {
  const { context, move } = work;
  const records = await Promise.all(move.members.map(({ target }) => readRecord(context.store, 'target', target)));
  const arrived = records.flatMap((record) => (record?.machine === move.to ? record.target : []));
  const isDestinationDestroyed = isDestroyed(work, move.to);
  return { ok: false, refusal: why as RefusalAnswer, mayHaveWritten, arrived, isDestinationDestroyed };
}
