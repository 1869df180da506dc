import { catalogue, messageOf, moment, ok, StoreFault } from '@idunn/kernel';
import { awaitMachine } from '../../decisions/machine/silence.ts';
import { goesBack } from '../../decisions/operator/restore-code.ts';
import type { Concern } from '../../decisions/restart/restart-steps.ts';
import { type Act, type Persist, type Wait, wait } from '../../decisions/steps/decision.ts';
import type { DeployEvidence } from '../../decisions/steps/evidence.ts';
import { HIDDEN_BY_RESTART, hiddenBy, type IncidentCode } from '../../model/incident-code.ts';
import { machineFor } from '../../ports/engine-ports.ts';
import { MachineSilent } from '../../ports/machine-link.ts';
import type { DataVersionRecord } from '../../records/data-version.ts';
import type { TargetRecord } from '../../records/target.ts';
import type { TransactionRecord } from '../../records/transaction.ts';
import type { EngineCore } from '../core.ts';
import { gather } from '../evidence/gather.ts';
import { launchIn } from '../evidence/read-evidence.ts';
import { changesTheWorld, moveInReadings, wantsMore } from '../evidence/readings.ts';
import { causesOf } from '../incidents/causes.ts';
import type { Causes } from '../incidents/incident-tracker.ts';
import { consequencesOf } from '../intake/follow-up.ts';
import type { Versioned } from '../journal.ts';
import { readSwitch } from '../views/find-transaction.ts';
import { standingOf } from './admitted-replica.ts';
import { applyPersist, mutationsOf } from './apply.ts';
import { EventPublisher } from './event-publisher.ts';
import { FirstWrites } from './first-writes.ts';
import { RestartController } from './restart-controller.ts';
import { TransactionRun } from './transaction-run.ts';

/** Maximum steps per wake before the actor yields to other actors. Normal work needs fewer. */
const STEPS_PER_WAKE = 256;
/** Delay before retrying after a failed read or write of the store. */
const STORE_PAUSE_MS = 500;

/**
 * Runs one target's transactions: the head of its queue, and those that still drain replaced processes. Events wake the
 * actor. Work is serial per target, and an effect never blocks another target.
 */
export class TargetActor {
  readonly target: string;
  readonly #core: EngineCore;
  record: Versioned<TargetRecord> | null = null;
  readonly runs = new Map<string, TransactionRun>();
  readonly restarts: RestartController;
  readonly #publisher: EventPublisher;
  readonly #firstWrites = new FirstWrites();
  /** Faults other than those that transactions and continuity report. */
  readonly #faults = new Map<IncidentCode, string>();
  #concerns: readonly Concern[] = [];
  /** The cached record, which only this actor writes. `undefined` until it is read, and `null` if there is none. */
  #dataVersion: DataVersionRecord | null | undefined;
  #stale = true;
  #awake = false;
  #turning: Promise<void> | null = null;

  constructor(core: EngineCore, target: string) {
    this.#core = core;
    this.target = target;
    this.restarts = new RestartController(core, this);
    this.#publisher = new EventPublisher(core, target);
  }

  /** The transaction at the head of the queue. */
  get firstInQueue(): TransactionRecord | null {
    const id = this.record?.value.queue[0];
    return id === undefined ? null : (this.runs.get(id)?.tx ?? null);
  }

  /** The admitted replica, or `null` if it cannot be assumed to be serving. */
  get standing(): TargetRecord['admitted'] {
    return this.record === null || this.restarts.isGone ? null : standingOf(this.#core, this.record.value);
  }

  /** A restore or an undo is exchanging the stores, which cannot be read meanwhile. It reports its own failure. */
  get isReplacingState(): boolean {
    const running = [...this.runs.values()].flatMap(({ effects }) => effects.memory.running);
    return running.some(([, { kind }]) => kind === 'replace-state');
  }

  /** A deployment is about to launch its candidate. */
  get isReadyToLaunch(): boolean {
    return isReadyToLaunch(this.firstInQueue);
  }

  /** Creates the run of a new restart immediately, from the records just written. */
  began(record: Versioned<TargetRecord>, transaction: Versioned<TransactionRecord>): void {
    this.record = record;
    this.runs.set(transaction.value.id, new TransactionRun(transaction.value, transaction.generation));
    this.#publisher.began(transaction.value);
    this.#again();
  }

  /** Signals an event that this target may have to act on. */
  wake(): void {
    this.#awake = true;
    if (this.#turning !== null || this.#core.stopped) return;
    this.#turning = this.#loop().finally(() => {
      this.#turning = null;
      if (this.#awake) this.wake();
    });
  }

  /** Called after a command changes the queue. */
  invalidate(): void {
    this.#stale = true;
    this.wake();
  }

  dropReadings(): void {
    for (const run of this.runs.values()) run.dropReadings();
    this.restarts.dropReadings();
    this.wake();
  }

  /** Called when a lease connection closes. */
  closed(activation: string): void {
    for (const run of this.runs.values()) run.effects.forgetChannel(activation);
    this.dropReadings();
  }

  /** Called when a link reconnects. */
  linked(): void {
    for (const run of this.runs.values()) run.effects.forgetRefusals();
    this.restarts.effects.forgetRefusals();
    this.dropReadings();
  }

  /** Called when the target's machine reconnects. Replies and events may have been lost. */
  forgetMachine(): void {
    for (const { effects } of [...this.runs.values(), this.restarts]) effects.forgetAll();
    this.restarts.forgetLease();
    this.dropReadings();
  }

  /** Notes the first write under an epoch, as signed by the program. */
  wrote(activation: string, first: { readonly epoch: number; readonly atMs: number }): void {
    this.#firstWrites.take(activation, first);
  }

  /** Resolves when the current step has ended. */
  async settled(): Promise<void> {
    await this.#turning;
  }

  /** The proxy reports that a displaced incarnation has no open request, so its drain ends at once. */
  drained(incarnation: string): void {
    for (const run of this.runs.values()) {
      const key = `open-requests ${incarnation}`;
      const known = run.effects.answers[key];
      if (known !== undefined) run.effects.remember(key, { ...known, outcome: ok(0) });
    }
    this.wake();
  }

  /** Watches for the exit of every process that a transaction launched before this engine started. */
  watchLaunches(): void {
    const { workload } = machineFor(this.#core.ports, this.target);
    for (const { tx } of this.runs.values()) {
      const launch = launchIn(tx);
      if (launch?.step === 'observed' || launch?.step === 'current') workload.watch(launch.handle);
    }
  }

  abortAll(): void {
    for (const run of this.runs.values()) run.abort();
    this.restarts.stop();
  }

  /** The currently known causes of incidents. */
  causes(): Causes {
    return causesOf(this.#faults, this.#concerns, this.runs.values(), this.record?.value);
  }

  concerned(concerns: readonly Concern[]): void {
    this.#concerns = concerns;
  }

  #report(): void {
    const silence = this.#core.machines?.troubles(this) ?? null;
    const causes = silence === null ? this.causes() : new Map([...this.causes(), ...silence.causes]);
    const { restart, down } = this.record?.value ?? {};
    const unsure = [...(silence?.unsure ?? hiddenBy(causes.keys())), ...(restart ? HIDDEN_BY_RESTART : [])];
    if (this.record !== null) this.#core.incidents.noteDown(this.target, down !== undefined);
    this.#core.incidents.report(this.target, causes, 'work', new Set(unsure));
  }

  async #loop(): Promise<void> {
    for (let steps = 0; this.#awake && steps < STEPS_PER_WAKE && !this.#core.stopped; steps += 1) {
      this.#awake = false;
      try {
        if (this.#stale) await this.load();
        if (!this.#stale && isReadyToLaunch(this.firstInQueue)) await this.restarts.turn();
        for (const run of this.#inOrder()) await this.#turn(run);
        if (!this.#stale) await this.restarts.turn();
        const takingOff = this.#stale ? null : this.#core.releases?.forcedStops.turn(this);
        if (takingOff) await takingOff;
        this.#core.turned?.(this.target);
        this.#faults.clear();
        this.#report();
      } catch (fault) {
        if (!(fault instanceof MachineSilent)) return this.#pause(fault);
        this.#core.fault(fault, this.target);
      }
    }
  }

  /** A failing store opens an incident, and the actor does nothing until the store works again. */
  #pause(fault: unknown): void {
    if (this.#core.stopped) return;
    this.#core.fault(fault, this.target);
    const message = messageOf(fault);
    this.#faults.set(fault instanceof StoreFault ? 'store-fault' : 'engine-fault', message);
    if (fault instanceof StoreFault && fault.code === 'store-full') {
      // Publish the full disk as each run's wait. Otherwise a command would keep showing its previous wait.
      const forRoom = wait('room on the disk of the record store, which is full', catalogue['disk-full'].remedy);
      for (const run of this.runs.values()) this.#publisher.waits(run, forRoom, moment(this.#core.ports.clock));
    }
    this.#report();
    this.#stale = true;
    this.#awake = false;
    this.#core.ports.timers.after(STORE_PAUSE_MS, () => this.wake());
  }

  /**
   * Reloads the records, or uses `known` from a bulk read. Runs keep their memory, and changed records replace the
   * cached ones.
   */
  async load(known?: Versioned<TargetRecord>): Promise<void> {
    this.#stale = false;
    this.#dataVersion = undefined;
    this.record = known ?? (await this.#core.journal.read('target', this.target));
    const target = this.record?.value;
    const wanted = target === undefined ? [] : atWork(target);
    for (const [id, run] of this.runs) if (!wanted.includes(id)) await this.#missed(run);
    for (const id of wanted) {
      const held = await this.#core.journal.read('transaction', id);
      if (held === null) throw new Error(`the transaction ${id} of ${this.target} is not recorded`);
      const run = this.runs.get(id);
      if (run === undefined) this.runs.set(id, new TransactionRun(held.value, held.generation));
      else if (run.generation !== held.generation) {
        await this.#publisher.missed(run, held.value);
        run.tx = held.value;
        run.generation = held.generation;
        run.dropReadings();
      }
    }
  }

  /** The transaction ended, but the commit's reply was lost. Send its events now. */
  async #missed(run: TransactionRun): Promise<void> {
    const held = await this.#core.journal.read('transaction', run.tx.id);
    if (held !== null) await this.#publisher.missed(run, held.value);
    this.#drop(run.tx.id);
    this.#core.concluded(this.target);
  }

  #drop(id: string): void {
    this.runs.get(id)?.abort();
    this.runs.delete(id);
  }

  #inOrder(): readonly TransactionRun[] {
    const target = this.record?.value;
    if (target === undefined) return [];
    return atWork(target)
      .map((id) => this.runs.get(id))
      .filter((run) => run !== undefined);
  }

  async #turn(run: TransactionRun): Promise<void> {
    const liveness = this.#core.machines?.of(this.target);
    liveness?.watch();
    if (run.tx.ended) return;
    const isBusy = run.effects.busy || this.#waitsForContinuity(run);
    if (isBusy && liveness?.isResponsive === false) this.#wait(run, awaitMachine(liveness.evidence));
    if (isBusy || this.record === null) return;
    const { shown } = this.#firstWrites;
    if (this.#dataVersion === undefined)
      this.#dataVersion = (await this.#core.journal.read('data-version', this.target))?.value ?? null;
    const records = { target: this.record.value, dataVersion: this.#dataVersion };
    const evidence = await gather(this.#core, run, records, shown, this.restarts.waits, this.runs);
    if (this.#core.stopped || this.#stale || evidence.barred !== this.#core.releases?.registry.barred)
      return this.#again();
    if (evidence.machine !== this.#core.machines?.of(this.target)?.evidence) return this.#again();
    const decision = this.#core.decide(run.tx, evidence);
    this.#publisher.reached(run, decision, evidence.now);
    switch (decision.kind) {
      case 'persist':
        return this.#persist(run, this.#core.disks?.explainFailure(decision) ?? decision, evidence);
      case 'act':
        // A wait normally stays visible during the effects that follow it, which may take seconds. A wait for an
        // unreadable lease row is cleared now, because the row has been read.
        if (run.waiting?.wait.incident === 'lease-row-unreadable' && evidence.rows.kind === 'seen') {
          this.#publisher.waits(run, null, evidence.now);
        }
        return this.#act(run, decision);
      case 'wait':
        return this.#wait(run, decision);
    }
  }

  /**
   * After the observer reconnects, send it the current state first, so that disagreements show before the graph changes
   * (I4). A stop also waits, because whatever continuity is still minting or publishing would outlive it.
   */
  #waitsForContinuity({ tx }: TransactionRun): boolean {
    return (isReadyToLaunch(tx) || tx.state.phase === 'stopping') && this.restarts.effects.busy;
  }

  #again(): void {
    this.#awake = true;
  }

  async #persist(run: TransactionRun, decision: Persist, evidence: DeployEvidence): Promise<void> {
    const record = this.record;
    if (record === null) return;
    const now = moment(this.#core.ports.clock);
    const applied = applyPersist(run.tx, record.value, decision, now);
    const registry = this.#core.releases?.registry;
    const { requires = [], first = [], creations = [] } = registry?.termsOf(run.tx, applied.tx, evidence) ?? {};
    const next = await consequencesOf(this.#core.journal, decision, applied, now);
    const own = mutationsOf(decision, applied, run.generation, record.generation);
    const mutations = [...own, ...next.mutations, ...creations];
    const history = [...applied.history, ...next.history];
    const result = await this.#core.journal.commit(mutations, history, { requires });
    if (result.kind === 'unknown') throw new StoreFault('store-write-failed', result.because);
    if (result.kind === 'conflict') {
      this.#stale = true;
      await registry?.conflicted(result.key);
      return this.#again();
    }
    registry?.created(first, result.generations);
    const switched = decision.result && (await readSwitch(this.#core.journal, run.tx.id));
    for (const write of decision.extra ?? []) if (write.kind === 'data-version') this.#dataVersion = write.value;
    const before = run.tx;
    if (wantsMore(before, applied.tx)) run.dropReadings();
    // The target's previous owner may have changed what the other runs had read.
    if (applied.target.takenBy !== record.value.takenBy) this.#dropOtherReadings(run);
    run.tx = applied.tx;
    run.generation = result.generations[0] ?? run.generation;
    this.record = { value: applied.target, generation: result.generations[1] ?? record.generation };
    this.#publisher.waits(run, null, now);
    if (before.state.phase !== applied.tx.state.phase) run.effects.abandonLong();
    this.#publisher.persisted(run, before, decision, now, switched);
    if (applied.tx.ended) this.#drop(run.tx.id);
    if (decision.forgets === true) this.record = null;
    if (decision.leaves !== undefined) {
      this.#stale = true;
      this.#core.concluded(this.target);
    }
    this.#again();
  }

  #dropOtherReadings(run: TransactionRun): void {
    for (const other of this.runs.values()) if (other !== run) other.dropReadings();
  }

  #act(run: TransactionRun, { effect, beside = [] }: Act): void {
    for (const each of [effect, ...beside]) {
      const key = run.effects.begin(each);
      if (key !== null) void this.carryOut(run, key);
    }
    if (!run.effects.busy) this.#again();
  }

  carryOut(run: TransactionRun, key: string): Promise<void> {
    return run.effects.carryOut(this.#core, key, {
      target: this.target,
      tx: run.tx,
      isAwaited: goesBack(run.tx, this.#dataVersion?.version) && this.standing === null,
      progress: (note) => this.#publisher.progress(run.tx.id, note),
      onAnswer: ({ effect, outcome }) => {
        if (changesTheWorld(effect, { outcome })) run.dropReadings();
        else if (effect.kind === 'swap') moveInReadings(run, effect);
        this.wake();
      },
    });
  }

  #wait(run: TransactionRun, decision: Wait): void {
    this.#publisher.waits(run, this.#core.disks?.explainWait(decision) ?? decision, moment(this.#core.ports.clock));
    run.clearTimer();
    const due = [decision.wakeAtMs, decision.untilMs].filter((atMs) => atMs !== null);
    if (due.length === 0) return;
    const delayMs = Math.max(1, Math.min(...due) - this.#core.ports.clock.monotonicMs());
    run.cancelTimer = this.#core.ports.timers.after(delayMs, () => {
      run.cancelTimer = null;
      run.dropReadings();
      this.wake();
    });
  }
}

/** True if the release is built and the transaction is about to change the graph. */
const isReadyToLaunch = (tx: TransactionRecord | null): boolean =>
  tx?.state.phase === 'sealed' && tx.state.subject !== null;

/** The transactions that have a run: the restart, the head of the queue, and those that still drain. */
const atWork = ({ restart, queue, draining }: TargetRecord): readonly string[] =>
  [restart, queue[0], ...draining].filter((id) => id !== undefined && id !== null);
