// Carries out an automatic rollback, and then checks whether it has ended the errors.

import { pause } from '@idunn/kernel';
import { adviceWithData, readAndFix, versionText } from './advice.ts';
import { afterSameErrors } from './blame.ts';
import { otherCause } from './obstacles.ts';
import { readLog } from './read-log.ts';
import { isOfSymptom, type Watch } from './record.ts';
import { Symptoms } from './symptoms.ts';
import { CONFIRM_MS, inState, LOOK_MS, type Watched, watchMsOf } from './watched.ts';

/** With these refusals, the old version has failed on today's data. */
const DATA_CODES: ReadonlySet<string> = new Set(['state-moved-on', 'rehearsal-failed', 'migration-rehearsal-failed']);

/** The most that a command's record takes. */
const REASON_CHARACTERS = 512;

/** Submits the recorded rollback, and returns the watch with its result. */
export async function rollBack(world: Watched, watch: Watch, signal: AbortSignal): Promise<Watch> {
  const { target, operationId, shown, previous } = watch;
  if (previous === null || operationId === null) return failed(watch, { reason: 'the old version is no longer kept' });
  const by = {
    actor: 'watch',
    tenant: 'local',
    reason: (shown.because ?? '').slice(0, REASON_CHARACTERS).toWellFormed(),
  };
  const to = watch.versions.find(({ sinceMs }) => sinceMs === previous.sinceMs);
  let transaction: string | null = null;
  for (; !signal.aborted; await pause(world.timers, LOOK_MS / 4, signal)) {
    if (transaction === null) {
      const receipt = await world.submit({ kind: 'rollback', target, to: previous.release, operationId, ...by }, to);
      if (receipt === 'later') continue;
      if (!receipt.ok) return failed(watch, receipt.refusal);
      ({ transaction } = receipt.value);
    }

    const view = await world.transaction(transaction);
    if (view === null) return failed(watch, { reason: `${transaction} is no longer kept` });
    if (view.result === null) continue;
    if (view.result.outcome !== 'admitted')
      return failed(watch, view.result.refusal ?? { reason: view.result.outcome });

    // The variables go back too. A new password must not stay behind, to meet the old host at the next push.
    const kept = await world.keepSecretsBack(by);
    const undone = kept.ok && kept.value.length > 0 ? `, and put back the old value of ${kept.value.join(', ')}` : '';
    return {
      ...inState(
        watch,
        'rolled-back',
        `${shown.because}. Idunn rolled back to ${versionText(watch, previous)}${undone}`,
      ),
      advice: kept.ok ? null : { text: `A secret’s new value is still saved. ${kept.refusal.reason}` },
      rolledBackMs: world.clock.wallMs(),
    };
  }
  return watch;
}

function failed(
  watch: Watch,
  why: { readonly reason: string; readonly code?: string; readonly remedy?: string },
): Watch {
  const { shown, previous, blame } = watch;
  const to = previous === null ? '' : ` to ${versionText(watch, previous)}`;
  const because = `${shown.because}. Idunn could not roll back${to}: ${why.reason.replace(/\.$/, '')}`;
  const isOfData = DATA_CODES.has(why.code ?? '') || (why.code === 'contract-breaking' && blame?.data === 'migrated');
  const advice =
    isOfData && blame?.backup
      ? adviceWithData(watch, blame.lastGood, blame.backup)
      : { text: `${readAndFix(watch)} ${why.remedy ?? ''}`.trim() };
  return { ...inState(watch, 'errors', because), advice };
}

/**
 * Watches the old version for one more period after a rollback. It yields an updated watch only if the old version has
 * the same errors.
 */
export async function* reviewRollback(world: Watched, watch: Watch, signal: AbortSignal): AsyncGenerator<Watch> {
  const { blame, rolledBackMs } = watch;
  if (blame === null || rolledBackMs === null) return;
  const isOver = (): boolean => signal.aborted || world.clock.wallMs() > rolledBackMs + CONFIRM_MS + watchMsOf(watch);
  if (isOver()) return;
  // A version that has just started may fail for a moment.
  const read = await readLog(world, watch, rolledBackMs + CONFIRM_MS, signal);
  const log = typeof read === 'string' ? null : read;
  const symptoms = isOfSymptom(blame) ? await Symptoms.follow(world, watch, log, rolledBackMs) : null;
  const failsAlike = async (): Promise<boolean> => {
    if (symptoms === null) return log?.comparison.failsLike(blame.risen) === true;
    await symptoms.read();
    const { risen = [] } = (await symptoms.regression()) ?? {};
    return risen.some(({ group }) => blame.risen.some((one) => one.group === group));
  };
  const canTell = (): boolean => symptoms !== null || log?.lost === null;
  for (; !isOver() && canTell(); await pause(world.timers, LOOK_MS, signal)) {
    if (!(await failsAlike())) continue;
    // An outage that began after the rollback says nothing about the errors before it.
    if (otherCause(await world.circumstances()) === null) yield afterSameErrors(watch, blame, rolledBackMs);
    return;
  }
}
