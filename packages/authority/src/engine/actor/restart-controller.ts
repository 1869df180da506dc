import type { Plan } from '@idunn/config';
import { absent, type Evidence, type Moment, type Mutation, moment, StoreFault } from '@idunn/kernel';
import type { ObservedRuntime } from '@idunn/readiness';
import { recordOfAdmission } from '../../decisions/restart/continuity.ts';
import type { Concern, ContinuityDecision, ContinuityEvidence, Rest } from '../../decisions/restart/restart-steps.ts';
import type { Effect } from '../../decisions/steps/effects.ts';
import { NOT_READ } from '../../decisions/steps/evidence.ts';
import { capabilitiesFor } from '../../ports/capabilities.ts';
import type { CompanionRun } from '../../ports/companion-port.ts';
import { machineFor } from '../../ports/engine-ports.ts';
import { sleepOf } from '../../ports/sleep-port.ts';
import { type CompanionEnd, type ContinuityRecord, noContinuity } from '../../records/continuity.ts';
import type { Replica } from '../../records/replica.ts';
import { onDuty, type TargetRecord } from '../../records/target.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import { type EngineCore, readOn } from '../core.ts';
import { readCompanions } from '../effects/companions.ts';
import { type EffectMemory, EffectRunner } from '../effects/effect-runner.ts';
import { isIssued, NOTHING_READ, observeReplica, readOnRequest } from '../evidence/read-evidence.ts';
import { readPods } from '../evidence/read-pods.ts';
import { put, type Versioned } from '../journal.ts';
import { continuityHistory } from './continuity-history.ts';

/** Maximum steps per turn. */
const STEPS_PER_TURN = 64;

/** Concerns that cause the lease rows to be read again. */
const OF_ROWS: ReadonlySet<string> = new Set(['lease-row-unexpected', 'lease-row-unreadable']);
type Lease = Pick<ContinuityEvidence, 'rows' | 'holder'>;
const LEASE_NOT_READ: Lease = { rows: NOT_READ, holder: NOTHING_READ.holder };

/** A restart controller's in-memory state, as plain values. It is lost in a crash. */
export interface RestartMemory extends EffectMemory {
  readonly process: Evidence<ObservedRuntime>;
  readonly heard: { readonly activation: string; readonly sinceMs: number } | null;
  readonly rest: Rest | null;
}

export interface RestartHost {
  readonly target: string;
  readonly record: Versioned<TargetRecord> | null;
  readonly firstInQueue: TransactionRecord | null;
  wake(): void;
  invalidate(): void;
  began(record: Versioned<TargetRecord>, transaction: Versioned<TransactionRecord>): void;
  /** Reports all of continuity's current concerns. A concern that is no longer listed is resolved. */
  concerned(concerns: readonly Concern[]): void;
}

/**
 * Follows `decideContinuity` for one target, and begins a transaction for each restart. It runs in its actor's turn, so
 * nothing else writes the target meanwhile. Only its record survives a crash.
 */
export class RestartController {
  readonly #core: EngineCore;
  readonly #host: RestartHost;
  #record: Versioned<ContinuityRecord> | null = null;
  #loaded = false;
  #process: Evidence<ObservedRuntime> = NOT_READ;
  /** The activation last observed to be gone. While a machine is silent, nothing else is known about its process. */
  #gone: string | null = null;
  #outOfMemory: ContinuityEvidence['outOfMemory'];
  #companions: { readonly activation: string; readonly runs: Evidence<readonly CompanionRun[]> } | null = null;
  /** Counts observations and dropped readings, so that a superseded observation is discarded. */
  #asked = 0;
  #pods: ContinuityEvidence['pods'];
  #hold: ContinuityEvidence['hold'] = NOT_READ;
  #lease: Lease = LEASE_NOT_READ;
  /** The last reading of the lease. It still counts if the next one fails (I10). */
  #previousLease: Lease | null = null;
  #route: ContinuityEvidence['route'] = NOT_READ;
  #projected: ContinuityEvidence['projected'] = null;
  /** The activation whose presence is being monitored, and since when. */
  #heard: RestartMemory['heard'] = null;
  readonly effects = new EffectRunner();
  #cancelTimer: (() => void) | null = null;
  #rest: { readonly decision: Rest; readonly since: Moment } | null = null;

  constructor(core: EngineCore, host: RestartHost) {
    this.#core = core;
    this.#host = host;
  }

  get memory(): RestartMemory {
    return { ...this.effects.memory, process: this.#process, heard: this.#heard, rest: this.#rest?.decision ?? null };
  }

  /** Restores a snapshot of the in-memory state, including the effects in progress. */
  recall({ process, heard, answers, running, rest }: RestartMemory): void {
    this.#process = process;
    this.#heard = heard;
    this.effects.recall({ answers, running });
    this.#rest = rest === null ? null : { decision: rest, since: moment(this.#core.ports.clock) };
  }

  /** Takes the record from the bulk read at startup. Otherwise it is read on first use. */
  load(record: Versioned<ContinuityRecord> | null): void {
    this.#record = record;
    this.#loaded = true;
  }

  /** Observes the current process. The result is kept until `dropReadings`. */
  async look(replica: Replica): Promise<Evidence<ObservedRuntime>> {
    this.#heardSince(replica);
    this.#asked += 1;
    const asked = this.#asked;
    const process = await this.#read(() => observeReplica(this.#core.ports, replica));
    const { activation } = replica.document;
    if (process.kind === 'absent' && this.#gone !== activation) {
      const { ports } = this.#core;
      const asking = machineFor(ports, this.#host.target).workload.wasOutOfMemory?.(activation);
      // The answer only affects messages, so a failed call is ignored and cannot block the restart (I9).
      if (asking && (await asking.catch(() => false))) this.#outOfMemory = { activation, at: moment(ports.clock) };
      this.#gone = activation;
    }
    if (asked === this.#asked) this.#process = process;
    return process;
  }

  dropReadings(): void {
    this.#process = NOT_READ;
    this.#companions = null;
    this.#asked += 1;
  }

  stop(): void {
    this.effects.abort();
    this.#cancelTimer?.();
  }

  /** True if the current process was observed to be gone. */
  get isGone(): boolean {
    return this.#process.kind === 'absent';
  }

  /** Restart attempts counted since the admitted release last ran for a long time. */
  get streak(): number {
    const target = this.#host.record?.value;
    if (this.#record === null || target === undefined) return 0;
    return recordOfAdmission(this.#record.value, target, moment(this.#core.ports.clock)).streak;
  }

  endsOf(activation: string): readonly CompanionEnd[] {
    const companions = this.#record?.value.companions;
    return companions?.activation === activation ? companions.ends : [];
  }

  /** The activation of the latest restart. */
  get lastIssued(): string | undefined {
    return this.#record?.value.issued.at(-1);
  }

  /** True if the current process is gone and its restart cannot begin yet. */
  get waits(): boolean {
    return this.isGone && this.waiting !== null;
  }

  /** What the next attempt waits for; `null` while nothing is wrong. */
  get waiting(): {
    readonly wait: NonNullable<Rest['wait']>;
    readonly since: Moment;
    readonly attemptAtMs: number | null;
  } | null {
    const resting = this.#rest;
    if (resting === null || resting.decision.wait === null) return null;
    return { wait: resting.decision.wait, since: resting.since, attemptAtMs: resting.decision.attemptAtMs };
  }

  async turn(): Promise<void> {
    this.#pods = undefined;
    this.#hold = NOT_READ;
    this.#route = NOT_READ;
    this.#projected = null;
    for (let steps = 0; steps < STEPS_PER_TURN && !this.#core.stopped && !this.effects.busy; steps += 1) {
      const target = this.#host.record?.value ?? null;
      const replica = target === null ? null : onDuty(target);
      if (target === null || replica === null) return this.#offDuty();
      // A transaction that owns the target moves its lease. Read the lease again once the target is free.
      if (target.takenBy !== null) this.forgetLease();
      if (!this.#loaded) this.load(await this.#core.journal.read('continuity', this.#host.target));
      const plan = this.#core.library.currentPlan(replica.plan) ?? (await this.#core.library.plan(replica.plan));
      if (plan === null) throw new Error(`the plan ${replica.plan} is not recorded`);
      const evidence = this.#evidence(target, replica, plan);
      const decision = this.#core.decideContinuity(evidence);
      if (!(await this.#follow(decision, evidence))) return;
    }
  }

  /** Taking a target down deletes continuity's record, so it is read again when the target has a replica. */
  #offDuty(): void {
    if (this.#record !== null) this.#loaded = false;
    this.#record = null;
    this.#resting(null, []);
  }

  /** Returns whether there is more to decide now. */
  async #follow(decision: ContinuityDecision, evidence: ContinuityEvidence): Promise<boolean> {
    const { ports, reader } = this.#core;
    switch (decision.kind) {
      case 'look': {
        const replica = onDuty(evidence.target);
        if (decision.at === 'hold') this.#hold = await ports.freeze.readHold(this.#host.target);
        else if (decision.at === 'rows') await this.#lookAtRows(evidence);
        else if (decision.at === 'route') this.#route = (await readOnRequest(reader, evidence, 'route')).route;
        else if (decision.at === 'projected') this.#projected = await this.#readProjected(evidence);
        else if (replica !== null && decision.at === 'companions') await this.#lookAtCompanions(replica, evidence.plan);
        else if (replica !== null && decision.at === 'pods') this.#pods = await readPods(this.#core, replica);
        else if (replica !== null) await this.look(replica);
        return true;
      }
      case 'act':
        this.#act(decision.effect);
        return false;
      case 'persist':
        return this.#persist(decision, evidence);
      case 'rest':
        this.#resting(decision, decision.concerns);
        return false;
    }
  }

  #evidence(target: TargetRecord, replica: Replica, plan: Plan): ContinuityEvidence {
    const { ports } = this.#core;
    const { activation } = replica.document;
    const liveness = this.#core.machines?.of(target.target);
    return {
      now: moment(ports.clock),
      machine: liveness?.evidence,
      capabilities: capabilitiesFor(ports, target.target),
      home: ports.home?.standing(target.target),
      barred: this.#core.releases?.registry.barred,
      fresh: { activation: ports.ids.fresh('act'), transaction: ports.ids.fresh('tx') },
      target,
      record: this.#record?.value ?? noContinuity(this.#host.target),
      plan,
      firstInQueue: this.#host.firstInQueue,
      process: liveness?.isResponsive !== false ? this.#process : this.#gone === activation ? absent : NOT_READ,
      companions: this.#companions?.activation === activation ? this.#companions.runs : NOT_READ,
      presence: machineFor(ports, target.target).channel.presence(activation),
      correlation: ports.observerFor(this.#host.target).read(replica.incarnation),
      ...(this.#pods && { pods: this.#pods, missingSinceMs: this.#missingSinceMs() }),
      ...(this.#outOfMemory && { outOfMemory: this.#outOfMemory }),
      isLoopOpen: this.#core.incidents.since(target.target, 'restarted-too-often') !== null,
      sleep: sleepOf(ports.sleep, target),
      hold: this.#hold,
      ...this.#lease,
      route: this.#route,
      projected: this.#projected,
      listened: this.#listened(replica, liveness?.evidence.attachedAtMs),
      answers: this.effects.answers,
      running: this.effects.running,
    };
  }

  /**
   * Since when too few pods are ready. If the incident is open already, the time is minus infinity, so that neither a
   * silence nor a restart of the daemon starts a new grace period.
   */
  #missingSinceMs(): number | undefined {
    const isOpen = this.#core.incidents.since(this.#host.target, 'replicas-missing') !== null;
    return isOpen ? Number.NEGATIVE_INFINITY : this.#rest?.decision.missingSinceMs;
  }

  forgetLease(): void {
    this.#lease = LEASE_NOT_READ;
    this.#previousLease = null;
  }

  #read<T>(ask: () => Promise<T>): Promise<T> {
    return readOn(this.#core, this.#host.target, ask);
  }

  async #lookAtRows(evidence: ContinuityEvidence): Promise<void> {
    const before = this.#previousLease;
    this.#previousLease = null;
    const { rows, holder } = await this.#read(() => readOnRequest(this.#core.reader, evidence, 'rows'));
    this.#lease = rows.kind === 'unknown' && before !== null ? before : { rows, holder };
  }

  async #lookAtCompanions(replica: Replica, plan: Plan): Promise<void> {
    const asked = this.#asked;
    const runs = await this.#read(() => readCompanions(this.#core.ports, replica, plan));
    if (asked === this.#asked) this.#companions = { activation: replica.document.activation, runs };
  }

  async #readProjected({ correlation }: ContinuityEvidence): Promise<ContinuityEvidence['projected']> {
    const activation = correlation.kind === 'seen' ? correlation.value.activation : null;
    if (activation === null) return null;
    return { activation, issued: await isIssued(this.#core.journal, this.#host.target, activation) };
  }

  #heardSince(replica: Replica): number {
    const { activation } = replica.document;
    if (this.#heard?.activation !== activation) {
      this.#heard = { activation, sinceMs: this.#core.ports.clock.monotonicMs() };
      this.#process = NOT_READ;
      this.forgetLease();
    }
    return this.#heard.sinceMs;
  }

  #listened(replica: Replica, attachedAtMs = Number.NEGATIVE_INFINITY): ContinuityEvidence['listened'] {
    const { clock } = this.#core.ports;
    const { channel } = machineFor(this.#core.ports, this.#host.target);
    const sinceMs = Math.max(this.#heardSince(replica), attachedAtMs);
    const spoken = channel.listened?.(replica.document.activation) ?? null;
    if (spoken === null) return { sinceMs, untilMs: clock.monotonicMs() };
    return { sinceMs: Math.max(sinceMs, spoken.sinceMs), untilMs: spoken.untilMs };
  }

  async #persist(
    { record, begin }: Extract<ContinuityDecision, { kind: 'persist' }>,
    e: ContinuityEvidence,
  ): Promise<boolean> {
    const held = this.#host.record;
    if (held === null) return false;
    const { target } = this.#host;
    const mutations: Mutation[] = [put('continuity', target, record, this.#record?.generation ?? 'absent')];
    const next = begin === null ? null : { ...held.value, ...begin.target };
    if (begin !== null && next !== null) {
      mutations.push(
        put('target', target, next, held.generation),
        put('transaction', begin.transaction.id, begin.transaction, 'absent'),
      );
      const { activation } = begin;
      if (activation !== null) mutations.push(put('activation', activation.activation, activation, 'absent'));
    }
    const build = begin === null ? undefined : onDuty(held.value)?.build;
    const registry = this.#core.releases?.registry;
    const result = await this.#core.journal.commit(
      mutations,
      continuityHistory(held.value, this.#record?.value ?? null, record, begin, e.now),
      registry === undefined || build === undefined ? {} : { requires: [registry.required(build)] },
    );
    if (result.kind === 'unknown') throw new StoreFault('store-write-failed', result.because);
    if (result.kind === 'conflict') {
      await registry?.conflicted(result.key);
      this.#loaded = false;
      this.#host.invalidate();
      return false;
    }
    const [own = 0, ofTarget = 0, ofTransaction = 0] = result.generations;
    this.#record = { value: record, generation: own };
    this.forgetLease();
    if (begin === null || next === null) return true;
    this.#resting(null, []);
    this.#host.began({ value: next, generation: ofTarget }, { value: begin.transaction, generation: ofTransaction });
    return false;
  }

  #act(effect: Effect): void {
    const key = this.effects.begin(effect);
    if (key !== null) void this.carryOut(key);
  }

  carryOut(key: string): Promise<void> {
    return this.effects.carryOut(this.#core, key, {
      target: this.#host.target,
      progress: () => undefined,
      onAnswer: ({ effect }) => {
        if (effect.kind === 'end-process' || effect.kind === 'start-companion') this.dropReadings();
        this.#host.wake();
      },
    });
  }

  #resting(decision: Rest | null, concerns: readonly Concern[]): void {
    this.#cancelTimer?.();
    this.#cancelTimer = null;
    this.#host.concerned(concerns);
    const { timers, clock } = this.#core.ports;
    const before = this.#rest;
    const since = before?.decision.wait?.what === decision?.wait?.what ? (before?.since ?? null) : null;
    this.#rest = decision === null ? null : { decision, since: since ?? moment(clock) };
    if (decision === null || decision.wakeAtMs === null) return;
    this.#cancelTimer = timers.after(Math.max(1, decision.wakeAtMs - clock.monotonicMs()), () => {
      this.#cancelTimer = null;
      // Observe a process again if its state is unknown. A live process needs no polling, because its exit arrives as
      // an event.
      if (this.#process.kind === 'unknown') this.dropReadings();
      this.#companions = null;
      if (concerns.some(({ code }) => OF_ROWS.has(code))) {
        this.#previousLease = this.#lease;
        this.#lease = LEASE_NOT_READ;
      }
      this.#host.wake();
    });
  }
}
