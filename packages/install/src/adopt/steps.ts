import type { Answer, TransactionAnswer } from '@idunn/client';
import type { InstallContext } from '../system/context.ts';
import { holdersOf, listensOf, processesIn, stampOf } from './edge/processes.ts';
import { bar, dropInOf, isBarred, lift, show, systemctl } from './edge/systemd.ts';
import type { Adoption, Step, StepResult } from './phases.ts';
import { commandOf, reasonToLeave, systemctlOf } from './service.ts';
import { type Concluded, patiently, pause, statusOf, transact } from './transact.ts';
import { type Declined, decline, failure } from './why.ts';

/** How much longer than expected the unit or the target may take to serve, in milliseconds. */
const OVERDUE_MS = 120_000;
const DONE = { ok: true } as const;

/** The effects of an adoption. Each step observes first, so it can be repeated after a crash at any point (I6). */
export class AdoptionSteps {
  readonly #context: InstallContext;
  /** When this command stopped the serving side, and when it saw the other side serve. */
  stoppedAtMs: number | null = null;
  servedAtMs: number | null = null;
  keptIn: readonly string[] = [];

  constructor(context: InstallContext) {
    this.#context = context;
  }

  perform(step: Step, adoption: Adoption): Promise<StepResult> {
    return this[step](adoption).catch(failure);
  }

  async stop({ unit, target, controlGroup }: Adoption): Promise<StepResult> {
    const { environment } = this.#context;
    await bar(dropInOf(environment, unit), unit, target);
    if (processesIn(controlGroup).length > 0) this.stoppedAtMs = environment.nowMs();
    await systemctl(unit, 'stop', '--', unit.name);
    const survivors = processesIn(controlGroup);
    return survivors.length === 0
      ? DONE
      : decline('adopt-step-failed', `Process ${survivors.join(', ')} outlived ${unit.name}.`);
  }

  /**
   * Copies the unit's data. This step does not wait for an unreachable daemon, because the unit's files are unchanged
   * and the unit can start again.
   */
  async copy(adoption: Adoption): Promise<StepResult> {
    const { id, unit, target, commit, stores, databases } = adoption;
    const context = this.#context;
    const inUse = await whyInUse(adoption);
    if (inUse !== null) return inUse;
    const stamp = stampOf(databases);
    if (stores.length === 0) return DONE;
    for (;;) {
      // A killed command may have left its restore running.
      const status = await statusOf(context, target);
      if (!status.ok) return status;
      if (status.value?.transaction?.kind !== 'restore') break;
      await pause(context);
    }

    const packed = await context.client.adopt({ action: 'pack', target, commit, stores: [...stores], unit: unit.name });
    if (!packed.ok) return packed;
    // The daemon recognizes the adoption's own commands by the adoption's id.
    const operationId = `${context.environment.freshId('op')}:${id}`;
    const request = { operationId, target, reason: `adopting ${unit.name}` };
    const restored = expect(await transact(context, { ...request, kind: 'restore', file: packed.value.file }), 'done');
    if (!restored.ok) return restored;
    if (stampOf(databases) === stamp) return { ok: true, stamp };
    return decline('adopt-state-in-use', `Another process wrote to ${databases.join(' or ')} during the copy.`);
  }

  async start(adoption: Adoption): Promise<StepResult> {
    const { id, unit, target, commit, stores, databases } = adoption;
    const context = this.#context;
    const untilMs = context.environment.nowMs() + adoption.expectedDowntimeMs + OVERDUE_MS;
    const waited: string[] = [];
    // Nothing serves meanwhile, so do not wait for a freeze. After its fence, a deployment has its own deadlines.
    const cancelIfBlocked = async ({ id: transaction, waitingOn, freezes }: TransactionAnswer): Promise<void> => {
      const isFrozen = freezes.at(-1)?.admittedAt === null;
      if (waited.length > 0 || !(isFrozen || context.environment.nowMs() > untilMs)) return;
      // A freeze is recorded slightly before the wait is.
      waited.push(waitingOn?.what ?? (isFrozen ? `the freeze of ${target}` : 'its phase'));
      await context.client.command({ kind: 'cancel', operationId: `${id}:cancel`, transaction });
    };

    const up = { kind: 'up', operationId: `${id}:up`, target, ref: commit, reason: `adopting ${unit.name}` } as const;
    const ended = await patiently(context, () => transact(context, up, cancelIfBlocked));
    const admitted = expect(ended, 'admitted', 'unchanged');
    if (!admitted.ok) {
      const neverRan =
        ended.ok && !ended.value.repeated && /^(?:rejected|aborted|cancelled)$/.test(ended.value.outcome);
      const gaveUp = waited.length > 0 && ended.ok && ended.value.outcome === 'cancelled';
      const why = gaveUp ? decline('adopt-step-failed', `The deployment waited on ${waited[0]}.`) : admitted;
      return { ...why, unwritten: neverRan };
    }

    this.servedAtMs = context.environment.nowMs();
    const status = await patiently(context, () => statusOf(context, target));
    const pids = status.ok ? (status.value?.admitted?.processes ?? []).map(({ pid }) => pid) : [];
    const holder = holdersOf(databases, stores).find(({ pid }) => pids.includes(pid));
    if (holder === undefined) return DONE;
    // The program wrote to the originals, so Idunn's copy must not replace them.
    const reason = `Under Idunn, ${holder.says}: it does not use the path that it is given.`;
    const down = await this.#down(adoption);
    return { ...decline('adopt-state-fixed', reason), unwritten: down.ok };
  }

  async release({ target, route }: Adoption): Promise<StepResult> {
    const context = this.#context;
    const released = await patiently(context, () => context.client.adopt({ action: 'release', target, route }));
    return released.ok ? DONE : released;
  }

  async return(adoption: Adoption): Promise<StepResult> {
    const { id, target, state, stores } = adoption;
    const context = this.#context;
    const down = await this.#down(adoption);
    if (!down.ok) return down;
    const inUse = await whyInUse(adoption);
    if (inUse !== null) return inUse;
    if (state !== null) {
      const request = { action: 'return', id, target, ...state, dryRun: false } as const;
      const returned = await patiently(context, () => context.client.adopt({ ...request, stores: [...stores] }));
      if (!returned.ok) return returned;
      this.keptIn = returned.value.keptIn;
    }
    return this.release(adoption);
  }

  async #down({ target, unit }: Adoption): Promise<StepResult> {
    const context = this.#context;
    const request = { operationId: context.environment.freshId('op'), target, reason: reasonToLeave(unit) };
    const ended = await patiently(context, () => transact(context, { ...request, kind: 'down' }));
    // A target that was removed, with its binding, does not run either.
    return !ended.ok && ended.refusal.code === 'target-unknown' ? DONE : expect(ended, 'done', 'unchanged');
  }

  async resume({ unit, controlGroup, listen }: Adoption): Promise<StepResult> {
    const { environment } = this.#context;
    await lift(dropInOf(environment, unit), unit);
    // A unit that systemd has unloaded has nothing to reset.
    await systemctl(unit, 'reset-failed', '--', unit.name).catch(() => {});
    await systemctl(unit, 'start', '--', unit.name);
    const untilMs = environment.nowMs() + OVERDUE_MS;
    while (!listensOf(processesIn(controlGroup)).some(({ port }) => port === listen.port)) {
      const hasEnded = processesIn(controlGroup).length === 0 && (await show(unit))['ActiveState'] !== 'activating';
      if (hasEnded || environment.nowMs() > untilMs) {
        const remedy = `Its data is back. See why with ${systemctlOf(unit)} status ${unit.name}.`;
        return decline('adopt-step-failed', `${unit.name} was started, and does not listen on ${listen.port}.`, remedy);
      }
      await pause(this.#context);
    }
    this.servedAtMs = environment.nowMs();
    return DONE;
  }

  /** Disables the unit. Its drop-in stays, because a start would serve stale data from the day of the adoption. */
  async finish({ unit, target }: Adoption): Promise<StepResult> {
    const properties = await show(unit);
    if (properties['LoadState'] !== 'loaded') return DONE;
    if (!isBarred(properties)) await bar(dropInOf(this.#context.environment, unit), unit, target);
    if (properties['UnitFileState'] === 'enabled') await systemctl(unit, 'disable', '--', unit.name);
    return DONE;
  }
}

/** Refuses if anything else could write the unit's original files, which must then not be read or replaced (I1). */
export async function whyInUse({ unit, target, databases, stores }: Adoption): Promise<Declined | null> {
  if (!isBarred(await show(unit))) {
    const reason = `${unit.name} or Idunn’s drop-in for it is gone, so its data may have writes of its own.`;
    const remedy = `Compare the two by hand. To keep ${target}, stop the unit and run ${commandOf(unit)} --finish.`;
    return decline('adopt-state-in-use', reason, remedy);
  }
  const [holder] = holdersOf(databases, stores);
  return holder === undefined ? null : decline('adopt-state-in-use', `${holder.says}.`);
}

function expect(ended: Answer<Concluded>, ...outcomes: readonly Concluded['outcome'][]): StepResult {
  if (!ended.ok) return ended;
  const { outcome, refusal: why } = ended.value;
  if (outcomes.includes(outcome)) return DONE;
  return why === null ? decline('adopt-step-failed', `The command ended as ${outcome}.`) : { ok: false, refusal: why };
}
