import { MARKS } from '@idunn/kernel/messages';
import { takeoverRemedy } from '../../decisions/checks/lease-check.ts';
import type { IncidentCode } from '../../model/incident-code.ts';
import { machineFor } from '../../ports/engine-ports.ts';
import { describeLaunch, type RunningLaunch } from '../../ports/handle.ts';
import { servedSite } from '../../records/target.ts';
import type { TargetActor } from '../actor/actor.ts';
import type { EngineCore } from '../core.ts';

/** Poll interval. The exit of an unrecorded process raises no event. */
const LOOK_AGAIN_MS = 3_000;
/** The incident codes that a target reports when an unrecorded process blocks it or may block it. */
const BLOCKED: readonly IncidentCode[] = [
  'claim-unreadable',
  'lease-row-unexpected',
  'lease-row-unreadable',
  'projection-foreign',
  'unrecorded-process',
];

/**
 * Reports processes and site routes that have no record, e.g. after older records were restored. Records can be out of
 * date only at startup, so only those found then are polled, until they are gone or recorded. No decision depends on
 * this.
 */
export class UnrecordedWatch {
  readonly #core: EngineCore;
  readonly #actorsOf: (target: string) => readonly TargetActor[];
  readonly #timers = new Map<string, () => void>();
  readonly #surveyed = new Set<string>();

  constructor(core: EngineCore, actorsOf: (target: string) => readonly TargetActor[]) {
    this.#core = core;
    this.#actorsOf = actorsOf;
  }

  async start(): Promise<void> {
    const { reader } = this.#core;
    const doubtful = await this.#doubtfulOn(reader.options.machine);
    for (const target of reader.options.targets()) if (await this.#hasUnrecordedSite(target)) doubtful.add(target);
    for (const target of doubtful) this.#look(target, true);
  }

  /** Scans another machine once, when it first connects. */
  async heard(machine: string): Promise<void> {
    if (this.#surveyed.has(machine)) return;
    for (const target of await this.#doubtfulOn(machine)) this.#look(target, true);
    this.#surveyed.add(machine);
  }

  async #doubtfulOn(machine: string): Promise<Set<string>> {
    const launched = await this.#core.ports.on(machine).workload.launched?.();
    const doubtful = new Set<string>();
    for (const { target, activation } of launched?.kind === 'seen' ? launched.value : []) {
      if (!(await this.#isRecorded(target, activation))) doubtful.add(target);
    }
    return doubtful;
  }

  concluded(target: string): void {
    if (this.#timers.has(target)) this.#look(target);
  }

  stop(): void {
    for (const cancel of this.#timers.values()) cancel();
  }

  #look(target: string, isFirst = false): void {
    if (this.#core.stopped) return;
    this.#timers.get(target)?.();
    this.#timers.set(
      target,
      this.#core.ports.timers.after(LOOK_AGAIN_MS, () => this.#look(target)),
    );
    void this.#read(target, isFirst).catch((fault: unknown) => this.#core.fault(fault, target));
  }

  async #read(target: string, isFirst: boolean): Promise<void> {
    const { ports, incidents, machines } = this.#core;
    if (machines?.of(target)?.isResponsive === false) return;
    const running = await machineFor(ports, target).workload.running(target);
    // A failed read closes no incident (I10).
    if (running.kind !== 'seen') return;
    const strangers: RunningLaunch[] = [];
    for (const one of running.value) if (!(await this.#isRecorded(target, one.activation))) strangers.push(one);
    const hasSite = await this.#hasUnrecordedSite(target);
    if (this.#core.stopped) return;
    const actors = this.#actorsOf(target);
    // Defer to a restart, which may adopt the process or report that the process blocks it.
    const defers = strangers.length > 0 && (isFirst || actors.some(isRestartingOrBlocked));
    const causes = new Map<IncidentCode, string>();
    if (strangers[0] !== undefined && !defers) {
      const { activation, pid } = strangers[0];
      // A takeover needs proof that the process ended, which a launch without a pid cannot give.
      const remedy = pid === null ? `idunn down ${target} clears it` : takeoverRemedy(target, activation);
      causes.set('unrecorded-process', `${MARKS.unrecorded}${strangers.map(describeLaunch).join('; or ')}; ${remedy}`);
    }
    // During a flip an unrecorded route is no incident, because a site's first flip creates the route before its
    // record.
    if (hasSite && actors[0]?.firstInQueue?.state.phase !== 'flipping') {
      causes.set('unrecorded-site', `${target} has a route to a static release that no record names.`);
    }
    incidents.report(target, causes, 'unrecorded', new Set(defers ? ['unrecorded-process'] : []));
    if (hasSite || strangers.length > 0) return;
    this.#timers.get(target)?.();
    this.#timers.delete(target);
  }

  async #isRecorded(target: string, activation: string): Promise<boolean> {
    const isAdmitted = this.#actorsOf(target)[0]?.record?.value.admitted?.document.activation === activation;
    return isAdmitted || (await this.#core.journal.read('activation', activation)) !== null;
  }

  async #hasUnrecordedSite(target: string): Promise<boolean> {
    if ((await machineFor(this.#core.ports, target).site?.isRouted(target)) !== true) return false;
    const record = this.#actorsOf(target)[0]?.record?.value;
    return record === undefined || servedSite(record) === null;
  }
}

const isRestartingOrBlocked = (actor: TargetActor): boolean =>
  (actor.record?.value.restart ?? null) !== null || BLOCKED.some((code) => actor.causes().has(code));
