import { refusal, refused } from '@idunn/kernel';
import { asAwaited } from '@idunn/kernel/helper';
import { effectKey } from '../../decisions/steps/effect-keys.ts';
import { type Effect, type EffectAnswer, isLong } from '../../decisions/steps/effects.ts';
import { machineFor } from '../../ports/engine-ports.ts';
import { MachineSilent } from '../../ports/machine-link.ts';
import type { EngineCore } from '../core.ts';
import { perform } from './perform.ts';
import type { Performing } from './performing.ts';

/** Maximum number of effect results that a runner keeps. The oldest are dropped first. */
const ANSWERS_LIMIT = 512;

/** A runner's state as plain values, by effect key. */
export interface EffectMemory {
  readonly answers: readonly (readonly [string, EffectAnswer])[];
  readonly running: readonly (readonly [string, Effect])[];
}

/**
 * Carries out the effects of one transaction, or of one restart controller, and remembers their answers. A crash loses
 * the answers, which is safe because every effect can be repeated (I6).
 */
export class EffectRunner {
  /** By effect key, oldest first. Decisions read this object itself, so that no step has to copy it. */
  readonly answers: Record<string, EffectAnswer> = {};
  installsTools = false;
  /** How long this phase's effects have waited for CPU or in a queue. */
  waitedMs = 0;
  readonly #running = new Map<string, { readonly effect: Effect; readonly abort: AbortController }>();

  get memory(): EffectMemory {
    const running = [...this.#running].map(([key, { effect }]) => [key, effect] as const);
    return { answers: Object.entries(this.answers), running };
  }

  recall({ answers, running }: EffectMemory): void {
    for (const [key, answer] of answers) this.answers[key] = answer;
    for (const [, effect] of running) this.begin(effect);
  }

  /** The keys of the effects that are under way. */
  get running(): readonly string[] {
    return [...this.#running.keys()];
  }

  /** True while an effect that blocks the next decision is running. */
  get busy(): boolean {
    for (const { effect } of this.#running.values()) if (!isLong(effect.kind)) return true;
    return false;
  }

  /** Marks an effect as running and returns its key, or `null` if it is already running. */
  begin(effect: Effect): string | null {
    const key = effectKey(effect);
    if (this.#running.has(key)) return null;
    this.#running.set(key, { effect, abort: new AbortController() });
    return key;
  }

  /**
   * Runs an effect registered by `begin`. `onAnswer` runs in the tick that stores the result, so no decision sees the
   * result together with readings that the effect made stale.
   */
  async carryOut(
    core: EngineCore,
    key: string,
    owner: Pick<Performing, 'target' | 'tx' | 'progress'> & {
      /** The service is down until this effect's transaction has ended. */
      readonly isAwaited?: boolean;
      readonly onAnswer: (answer: EffectAnswer) => void;
    },
  ): Promise<void> {
    const begun = this.#running.get(key);
    if (begun === undefined) return;
    const { effect, abort } = begun;
    const { ports, library, takenPorts } = core;
    const { target, tx, onAnswer } = owner;
    const progress: Performing['progress'] = ({ waitedMs = 0, ...note }) => {
      if (!abort.signal.aborted) this.waitedMs += waitedMs;
      if (waitedMs === 0 || note.text !== '') owner.progress(note);
    };
    const attempts = (this.answers[key]?.attempts ?? 0) + 1;
    const machine = machineFor(ports, target);
    const onInstall = (): void => void (this.installsTools = true);
    const context = { ports, machine, library, target, tx, signal: abort.signal, progress, takenPorts, onInstall };
    if (effect.kind === 'erase' && effect.part === 'files') core.removing?.(context.target, effect.by.actor);
    let outcome: EffectAnswer['outcome'] | null = null;
    try {
      const work = () => perform(context, effect, core.states);
      outcome = await core.building(effect.kind, target, owner.isAwaited === true ? () => asAwaited(work) : work);
    } catch (fault) {
      if (!(fault instanceof MachineSilent)) throw fault;
      // If the target waits for the silent machine, record no result (I10). The target is woken when the machine
      // reconnects.
      const liveness = core.machines?.of(target)?.evidence;
      const waits = liveness?.name === fault.machine && liveness.standing !== 'destroyed';
      if (!waits) outcome = refused(refusal('agent-silent', `${fault.message}.`));
    }
    if (outcome?.ok === false && ports.fullDisk !== undefined) await core.disks?.look();
    if (core.stopped || this.#running.get(key) !== begun) return;
    this.#running.delete(key);
    if (outcome === null) return core.machines?.of(target)?.missed();
    const answer = { effect, outcome, atMs: ports.clock.monotonicMs(), attempts };
    this.remember(key, answer);
    onAnswer(answer);
  }

  remember(key: string, answer: EffectAnswer): void {
    delete this.answers[key];
    this.answers[key] = answer;
    for (const oldest of Object.keys(this.answers).slice(0, -ANSWERS_LIMIT)) delete this.answers[oldest];
  }

  /** A lease connection has closed, so the next decision opens it and grants again. */
  forgetChannel(activation: string): void {
    for (const key of Object.keys(this.answers)) {
      if (key === `open-channel ${activation}` || key.startsWith(`grant ${activation} `)) delete this.answers[key];
    }
  }

  /** Called when a link reconnects, so that the next decision retries refused effects without backoff. */
  forgetRefusals(): void {
    for (const [key, { outcome }] of Object.entries(this.answers)) if (!outcome.ok) delete this.answers[key];
  }

  /** Drops all results, as a crash would. Every effect that is still needed is repeated (I6). */
  forgetAll(): void {
    for (const key of Object.keys(this.answers)) delete this.answers[key];
  }

  /** At the end of a phase, aborts the effects that decisions do not wait for, and ignores their answers. */
  abandonLong(): void {
    this.waitedMs = 0;
    for (const [key, { effect, abort }] of this.#running) {
      if (!isLong(effect.kind)) continue;
      abort.abort();
      this.#running.delete(key);
    }
  }

  abort(): void {
    for (const { abort } of this.#running.values()) abort.abort();
  }
}
