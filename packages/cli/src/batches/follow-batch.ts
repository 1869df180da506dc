import type { BatchAnswer, BatchTarget } from '@idunn/client';
import { pause } from '@idunn/kernel';
import { awaitCertificates } from '../certificates/certificate.ts';
import type { Context } from '../context.ts';
import { printUrls } from '../deploy/urls.ts';
import { EXIT, exitOfOutcome, exitOfRefusal } from '../exit.ts';
import { type FollowOptions, GIVE_UP_MS, type Leaving, reportKindOf, sentenceOf } from '../follow/follow.ts';
import { unmeasured } from '../follow/outcome-line.ts';
import { showsStages } from '../follow/reporter.ts';
import { printJson } from '../render/print.ts';
import { type BatchReporter, batchReporter } from './batch-reporter.ts';

const ASK_AGAIN_MS = 250;

export const worstExit = (exits: readonly number[]): number =>
  exits.includes(EXIT.failed) ? EXIT.failed : Math.max(EXIT.done, ...exits);

function exitOf({ outcome, transaction, refusal }: BatchTarget): number {
  if (outcome === 'rejected' && transaction === null && refusal !== null) return exitOfRefusal(refusal);
  return outcome === 'skipped' ? EXIT.refused : exitOfOutcome(outcome ?? 'waiting');
}

/** True if a target that waits for no other target is about to get its transaction. */
function beginsMore({ state, targets, parallel }: BatchAnswer): boolean {
  const open = targets.filter((entry) => entry.state !== 'ended');
  const free = open.filter(({ transaction, after }) => transaction === null && after.length === 0);
  const atWork = open.filter(({ transaction }) => transaction !== null);
  return state === 'running' && free.length > 0 && atWork.length < parallel;
}

/**
 * Shows a batch until it ends, the user interrupts, or the timeout expires. The batch continues when the command stops
 * following it.
 */
export async function followBatch(
  context: Context,
  first: BatchAnswer,
  options: FollowOptions,
  onEnd?: (batch: BatchAnswer) => void,
): Promise<number> {
  const { environment, client, json, server } = context;
  const untilMs = environment.nowMs() + (options.timeout ?? Number.POSITIVE_INFINITY) * 1_000;
  const stop = new AbortController();
  const leaveFor = (because: Leaving) => (): void => stop.abort(because);
  const kind = reportKindOf(context, options, first.targets[0]?.kind ?? '');
  const reporter = batchReporter(kind, environment, first);
  const stopListening = environment.onInterrupt(leaveFor('interrupted'));
  const endTimeout =
    options.timeout === undefined ? null : environment.after(options.timeout * 1_000, leaveFor('timeout'));
  const isDetached = options.detach === true;
  const follow = follower(context, reporter, isDetached ? AbortSignal.abort() : stop.signal);
  const show = (next: BatchAnswer): Promise<void> => {
    if (isDetached && (!json || !beginsMore(next))) stop.abort('detached');
    return follow(next);
  };

  let batch = first;
  let endGiveUp: (() => void) | null = null;
  try {
    await show(batch);
    while (batch.state !== 'ended' && !stop.signal.aborted) {
      // After a lost connection, do not long-poll, so that a restarted daemon replies immediately.
      const waiting = endGiveUp === null && { after: batch.version };
      const next = await client.batch(batch.id, { ...waiting, signal: stop.signal });
      if (stop.signal.aborted) break;
      reporter.lost(next.ok ? null : next.refusal);
      if (next.ok) {
        endGiveUp?.();
        endGiveUp = null;
        await show((batch = next.value));
      } else {
        endGiveUp ??= environment.after(GIVE_UP_MS, leaveFor(server?.whyDown() ? 'server-gone' : 'daemon-gone'));
        await pause(environment, ASK_AGAIN_MS, stop.signal);
      }
    }
  } finally {
    stop.abort('interrupted');
    for (const end of [stopListening, endTimeout, endGiveUp]) end?.();
    reporter.end();
  }

  const exits = batch.targets.map(exitOf);
  if (batch.state === 'ended') {
    onEnd?.(batch);
    for (const deployed of batch.targets.filter((target) => target.kind === 'up' && exitOf(target) === EXIT.done)) {
      exits.push(await awaitCertificates(context, deployed.target, untilMs));
    }
    const serving = batch.targets.filter((entry) => exitOf(entry) === EXIT.done).map(({ target }) => target);
    if (showsStages(kind)) await printUrls(context, serving, { isNamed: true });
  } else if (json) {
    for (const { target, transaction } of batch.targets.filter(({ state }) => state !== 'ended')) {
      const line = unmeasured({ target, transaction, outcome: 'waiting', refusal: null }, environment.nowMs());
      printJson(environment, { ...line, batch: batch.id });
    }
  } else {
    const idunn = server?.idunn ?? 'idunn';
    environment.err.write(
      `${sentenceOf(stop.signal.reason as Leaving)} ${batch.id} continues.\n` +
        `  look again:  ${idunn} status ${batch.id} --watch\n  withdraw it: ${idunn} cancel ${batch.id}\n`,
    );
  }
  return worstExit(exits);
}

/** Follows the transaction of each target that has one. A target's outcome is printed before its dependents begin. */
function follower({ client }: Context, reporter: BatchReporter, signal: AbortSignal) {
  const following = new Map<string, Promise<void>>();
  const ended = new Set<string>();
  const follow = async (target: string, transaction: string): Promise<void> => {
    for await (const followed of client.events({ transaction, signal })) {
      if (followed.kind !== 'lost' && reporter.told(target, followed)) return;
      // The daemon is gone, or the target was removed with its transactions. The batch has already reported the
      // outcome.
      if (followed.kind === 'lost' && ended.has(target)) return;
    }
  };
  return async (batch: BatchAnswer): Promise<void> => {
    reporter.show(batch);
    for (const entry of batch.targets) {
      if (entry.transaction !== null && !following.has(entry.target))
        following.set(entry.target, follow(entry.target, entry.transaction));
      if (entry.state !== 'ended') continue;
      ended.add(entry.target);
      await following.get(entry.target);
      reporter.ended(entry);
    }
  };
}
