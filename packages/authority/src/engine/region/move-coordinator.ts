import { type StateContract, traitsOf } from '@idunn/config';
import { absent, type Digest, type Evidence, type Outcome, ok, refusal, refused, seen, unknown } from '@idunn/kernel';
import { whyNotPermitted } from '../../decisions/checks/permit.ts';
import { progressOf } from '../../decisions/jobs/jobs.ts';
import { DRAIN_ACTOR } from '../../decisions/operator/withdrawing.ts';
import { arrivalLimitMs } from '../../decisions/region/arrive.ts';
import type { SleepingArrivalRequest } from '../../decisions/region/asleep.ts';
import { withReleaseBeforeMove } from '../../decisions/region/previous.ts';
import { lastPoll } from '../../decisions/rollout/window.ts';
import { targetOf } from '../../model/replica-name.ts';
import { machineFor } from '../../ports/engine-ports.ts';
import { sleepOf } from '../../ports/sleep-port.ts';
import type { MovedVersion } from '../../records/data-version.ts';
import { type ArriveRequest, isMove, type MoveRequest } from '../../records/move.ts';
import type { Deployable } from '../../records/replica.ts';
import {
  flipsOf,
  isStopped,
  lastServed,
  onDuty,
  servedSite,
  sleepingArrivalOf,
  type TargetRecord,
} from '../../records/target.ts';
import { isInStages, type TransactionRecord } from '../../records/transaction.ts';
import type { TargetActor } from '../actor/actor.ts';
import { spanMs } from '../actor/apply.ts';
import type { Withdrawal } from '../api.ts';
import type { EngineCore } from '../core.ts';
import { INTAKE_ATTEMPTS } from '../intake/intake.ts';
import { put, type Versioned } from '../journal.ts';
import { whyUnread } from '../state/state-check.ts';
import { recordSleepingArrival } from './arrive-asleep.ts';
import { frozenCommandOf } from './frozen-command.ts';
import { REGION, takeInMove } from './move-intake.ts';
import type { LocalStanding, MovesApi, SealedPlan } from './moves-api.ts';
import { prepareArrival } from './prepare-arrival.ts';
import { recordDeliveredVersion, recordDelivery } from './record-delivery.ts';

/** The engine's side of moves in a region. Accepts each move, and replies once it has progressed far enough. */
export class MoveCoordinator implements MovesApi {
  readonly #core: EngineCore;
  readonly #actorOf: (target: string) => TargetActor;
  readonly #collect: (target: string) => void;
  readonly #cancel: (command: Withdrawal) => Promise<Outcome<unknown>>;
  readonly #listeners = new Set<(target: string) => void>();
  /** By target: resolved by the actor's next turn. */
  readonly #turns = new Map<string, PromiseWithResolvers<void>>();
  /** The state of each target that the listeners were last notified of. */
  readonly #lastReported = new WeakMap<TargetActor, string>();
  /**
   * Caches the schema in each lease file, by the version of the target's record. That is safe because whatever changes
   * the schema changes the record afterwards.
   */
  readonly #schemas = new Map<string, { readonly version: string; readonly current: string }>();

  constructor(
    core: EngineCore,
    actorOf: (target: string) => TargetActor,
    collect: (target: string) => void,
    cancel: (command: Withdrawal) => Promise<Outcome<unknown>>,
  ) {
    this.#cancel = cancel;
    this.#collect = collect;
    this.#core = core;
    this.#actorOf = actorOf;
    core.ports.sleep?.subscribe((target) => this.changed(target));
  }

  async read(target: string): Promise<Evidence<LocalStanding>> {
    const { journal, library, ports } = this.#core;
    const stored = await journal.read('target', target);
    // A removal deletes the record but keeps the receipts, which tell a removed target from an unknown one.
    if (stored === null) return (await journal.read('receipts', target)) === null ? absent : seen(REMOVED);
    const record = stored.value;
    const queue = await Promise.all(record.queue.map((id) => journal.read('transaction', id)));
    const commands = queue.flatMap((tx) => (tx === null || isMove(tx.value.request) ? [] : [tx.value]));
    // The `down` of a revoked build runs outside the queue.
    const unqueued = record.restart === null ? null : await journal.read('transaction', record.restart);
    const atWork = unqueued?.value.request.kind === 'down' ? unqueued.value : commands[0];

    const rollout = rolloutOf(queue[0]?.value);
    const isAtRest = (tx: TransactionRecord): boolean => HARMLESS.has(tx.state.phase) || this.#hasCanaryStarted(tx);

    const last = lastRelease(record);
    const plan = last === null || record.down?.left === true ? null : await library.anyPlan(last.plan);
    // A release without `region` takes its service out of the region.
    const leftRegion = plan !== null && plan.region === undefined && commands.length === 0;
    // An unreadable hold counts as engaged (I8).
    const isHeld = (await ports.freeze.readHold(target)).kind !== 'absent';
    const jobs = await journal.read('jobs', target);
    const [asleep, sleep] = [sleepingArrivalOf(record), sleepOf(ports.sleep, record)];

    return seen({
      state: isAdmitted(record) ? 'admitted' : 'stopped',
      wanted: leftRegion ? 'removed' : (stoppedBy(record, atWork) ?? (isHeld ? 'held' : 'running')),
      admitted: last === null ? null : { plan: last.plan, release: last.release },
      busy: commands.length > 0,
      ...((await frozenCommandOf(journal, record)) !== null && { isFrozen: true }),
      ...(rollout && { rollout }),
      ...(jobs && { jobs: progressOf(jobs.value.jobs) }),
      ...(sleep && { sleep }),
      ...(asleep && { hasArrivedAsleep: true, jobs: asleep.jobs }),
      ...(record.cut !== undefined && { isMigrating: true }),
      ...(!commands.every(isAtRest) && { isSwitching: true }),
      ...(last && plan?.region && { writer: { plan: last.plan, release: last.release } }),
      // Before its first start here, only the claim knows the schemas of the data.
      ...(!asleep && plan?.region && plan.launch && plan.state && (await this.#schemasOf(stored, plan.state))),
    });
  }

  /** Whether a rollout's candidate has served its share, and so is past any migration of its start. */
  #hasCanaryStarted(tx: TransactionRecord): boolean {
    const answers = isInStages(tx) ? this.#actorOf(tx.target).runs.get(tx.id)?.effects.answers : undefined;
    return answers !== undefined && lastPoll(answers)?.refused === null;
  }

  /** The state's schemas, for the region. Only a lease file is read: a lease row in a store moves with that store. */
  async #schemasOf(stored: Versioned<TargetRecord>, state: StateContract): Promise<Pick<LocalStanding, 'schemas'>> {
    const { target, migrated, instance } = stored.value;
    const left = migrated?.left ?? [];
    if (state.lease !== 'file') return { schemas: { current: state.schema, left } };
    const [known, version] = [this.#schemas.get(target), `${instance} ${stored.generation}`];
    if (known?.version === version) return { schemas: { current: known.current, left } };
    const rows = await machineFor(this.#core.ports, target).lease.read(state);
    const current = rows.kind === 'seen' ? Object.values(rows.value)[0]?.stateSchema : undefined;
    if (current === undefined) return {};
    this.#schemas.set(target, { version, current });
    return { schemas: { current, left } };
  }

  prepare(target: string, seal: () => Promise<Outcome<SealedPlan>>): Promise<Outcome<Deployable>> {
    const preparing = this.#core.building('seal', target, async () => {
      const sealed = await seal();
      if (!sealed.ok) return sealed;
      try {
        const prepared = await prepareArrival(this.#core.reader, target, sealed.value);
        if (prepared.ok) await this.#core.releases?.registry.add([prepared.value]);
        return prepared;
      } finally {
        this.#actorOf(target).invalidate();
      }
    });
    // A member that only keeps copies ends no transaction, so nothing else would delete its old releases.
    return preparing.finally(() => this.#collect(target));
  }

  async retainPrevious(target: string, live: Digest, subject: Deployable): Promise<void> {
    const { journal, library } = this.#core;
    const state = (await library.plan(subject.plan))?.state;
    const previous = { ...subject, transaction: REGION.actor, ...(state && { stateSchema: state.schema }) };
    for (let attempt = 0; attempt < INTAKE_ATTEMPTS; attempt += 1) {
      const stored = await journal.read('target', target);
      const next = stored && withReleaseBeforeMove(stored.value, live, previous);
      if (stored === null || next === null) return;
      await journal.commit([put('target', target, next, stored.generation)], []);
      this.#actorOf(target).invalidate();
    }
  }

  async stage(target: string, subject: Deployable): Promise<Outcome<'staged'>> {
    const { ports, library, journal, releases } = this.#core;
    // Refuse a revoked build now, before the current home stops its program for an arrival that would fail.
    const revoked = whyNotPermitted({ barred: releases?.registry.barred }, subject.build, 'restart');
    if (revoked !== null) return refused(revoked);
    const [plan, stored] = await Promise.all([library.plan(subject.plan), journal.read('target', target)]);

    // Start the lease driver's thread and the attendant now, so that they do not add to the downtime of the move.
    const { lease, channel, route } = machineFor(ports, target);
    // A server that moves with the service is not asked, because it may have ended with the old home.
    const owner = plan?.state && plan.region?.storeIn === undefined ? await lease.readClaim(plan.state) : null;
    if (plan?.state && owner?.kind === 'unknown' && traitsOf(plan.state).hasServer) {
      return refused(whyUnread(plan.state, owner.because));
    }
    if (plan?.health.kind === 'attended') await channel.prepareToAttend?.();

    const isIdle = stored !== null && onDuty(stored.value) === null && stored.value.queue.length === 0;
    const staged = plan?.route && isIdle ? await route.stage(target, plan.route, []) : null;
    return staged?.ok === false ? staged : ok('staged');
  }

  delivered(target: string, stamp: number, state: StateContract, version?: MovedVersion): Promise<Outcome<'recorded'>> {
    const { reader } = this.#core;
    return recordDelivery(reader, target, stamp, state)
      .then((recorded) => (recorded.ok ? recordDeliveredVersion(reader, target, version) : recorded))
      .finally(() => this.#actorOf(target).invalidate());
  }

  async arrive(target: string, request: Omit<ArriveRequest, 'kind'>): Promise<Outcome<{ readonly startMs: number }>> {
    const { journal, library } = this.#core;
    const withinMs = arrivalLimitMs(await library.plan(request.subject.plan), request.withinMs);
    const before = await journal.read('target', target);
    // The claim may be of a later boot by now, and no longer say how far the jobs had come.
    const { id: _id, stamp: _stamp, ...past } = (before && sleepingArrivalOf(before.value)) ?? {};
    const moved = await this.#move(target, { kind: 'arrive', ...request, ...past, withinMs });
    if (!moved.ok) return moved;
    if (moved.value?.result?.outcome === 'admitted') return ok({ startMs: startMsOf(moved.value) });
    const earlier = (await journal.read('target', target))?.value.arrival?.transaction;
    const stored = earlier === undefined ? null : await journal.read('transaction', earlier);
    return ok({ startMs: stored === null ? 0 : startMsOf(stored.value) });
  }

  async arriveAsleep(target: string, request: SleepingArrivalRequest): Promise<Outcome<'recorded'>> {
    const { reader, journal, library } = this.#core;
    // A leave answers before it has cleaned up.
    while (!this.#core.stopped) {
      const turn = this.#nextTurn(target);
      if ((await journal.read('target', target))?.value.move === undefined) break;
      await turn;
    }
    const plan = await library.plan(request.subject.plan);
    // A server that moves with the service sleeps too, and a query of its database would wake it.
    const state = plan?.region?.storeIn === undefined ? plan?.state : null;
    const delivered = state
      ? await this.delivered(target, request.stamp, state, request.version)
      : await recordDeliveredVersion(reader, target, request.version);
    if (!delivered.ok) return delivered;
    return recordSleepingArrival(reader, target, request).finally(() => this.#actorOf(target).invalidate());
  }

  async leave(target: string): Promise<Outcome<'left'>> {
    const moved = await this.#move(target, { kind: 'leave' });
    return moved.ok ? ok('left') : moved;
  }

  async cancelForDrain(target: string): Promise<Outcome<unknown>> {
    const { journal } = this.#core;
    const stored = await journal.read('target', target);
    const id = stored?.value.queue[0];
    const firstInQueue = id === undefined ? undefined : (await journal.read('transaction', id))?.value;
    const transaction =
      firstInQueue && rolloutOf(firstInQueue)
        ? firstInQueue.id
        : stored && (await frozenCommandOf(journal, stored.value));
    if (transaction === null) return ok(null);
    const operationId = `${transaction}-${DRAIN_ACTOR}`;
    return this.#cancel({ ...REGION, actor: DRAIN_ACTOR, kind: 'cancel', operationId, transaction });
  }

  async switchReport(target: string): ReturnType<MovesApi['switchReport']> {
    const { ports, library, journal } = this.#core;
    const stored = await journal.read('target', target);
    const last = stored === null ? null : lastRelease(stored.value);
    if (last === null) return absent;
    const plan = await library.anyPlan(last.plan);
    if (plan === null) return unknown(`the plan ${last.plan} is not recorded`);
    if (plan.route === null) return seen({ held: 0, failed: 0 });
    return machineFor(ports, target).route.switchReport(plan.route.name);
  }

  subscribe(listener: (target: string) => void): void {
    this.#listeners.add(listener);
  }

  /** Called after an actor's turn. */
  turned(actor: TargetActor | undefined): void {
    if (actor === undefined) return;
    this.#turns.get(actor.target)?.resolve();
    this.#turns.delete(actor.target);
    if (this.#listeners.size === 0) return;
    const record = actor.record?.value;
    const { firstInQueue } = actor;
    const command = firstInQueue && [
      firstInQueue.clock.frozenSince,
      rolloutOf(firstInQueue),
      this.#hasCanaryStarted(firstInQueue),
    ];
    const fingerprint =
      JSON.stringify(record && [onDuty(record)?.incarnation, record.down, record.queue, command]) ?? '';
    if (fingerprint !== this.#lastReported.get(actor)) this.changed(targetOf(actor.target));
    this.#lastReported.set(actor, fingerprint);
  }

  changed(target: string): void {
    for (const listener of this.#listeners) listener(target);
  }

  stop(): void {
    for (const { resolve } of this.#turns.values()) resolve();
  }

  #nextTurn(target: string): Promise<void> {
    const turn = this.#turns.get(target) ?? Promise.withResolvers<void>();
    this.#turns.set(target, turn);
    return turn.promise;
  }

  async #move(target: string, request: MoveRequest): Promise<Outcome<TransactionRecord | null>> {
    const { reader, journal } = this.#core;
    const actor = this.#actorOf(target);
    // The move may be stored even if the store's reply was lost.
    const taken = await takeInMove(reader, target, request).finally(() => actor.invalidate());
    if (!taken.ok) return taken;
    if (taken.value === null) return ok(null);
    while (!this.#core.stopped) {
      const turn = this.#nextTurn(target);
      const tx = actor.runs.get(taken.value)?.tx ?? (await journal.read('transaction', taken.value))?.value;
      if (tx === undefined) break;
      if (isAnswered(tx)) return tx.result?.refusal ? refused(tx.result.refusal) : ok(tx);
      await turn;
    }
    return refused(refusal('move-interrupted', `The daemon ends before the ${request.kind} of ${target} has.`));
  }
}

/** The phases in which a command changes neither the data nor the admitted release. */
const HARMLESS: ReadonlySet<string> = new Set(['queued', 'planned', 'materialized', 'sealed', 'draining', 'complete']);

/** The rollout that a command holds in its stages, unless it is being aborted. */
function rolloutOf(tx: TransactionRecord | undefined): LocalStanding['rollout'] {
  if (tx === undefined || !isInStages(tx) || tx.withdrawal !== null) return undefined;
  const subject = 'subject' in tx.state ? tx.state.subject : null;
  return subject === null ? undefined : { revision: subject.revision, isSplit: tx.isSplit === true };
}

const lastRelease = (record: TargetRecord) => lastServed(record) ?? flipsOf(record)[0] ?? null;

/** A site whose last flip was given up may serve nothing, so the region lets it arrive again (I9). */
function isAdmitted(record: TargetRecord): boolean {
  const site = servedSite(record);
  return site === null ? onDuty(record) !== null : site.unfinished === undefined;
}

const REMOVED: LocalStanding = { state: 'stopped', wanted: 'removed', admitted: null, busy: false };

/**
 * A target counts as stopped from the moment the intent is recorded, so that no failover starts what an operator is
 * stopping.
 */
function stoppedBy(record: TargetRecord, firstInQueue: TransactionRecord | undefined): 'down' | 'removed' | null {
  const kind =
    firstInQueue?.state.phase === 'stopping' || firstInQueue?.state.phase === 'removing'
      ? firstInQueue.request.kind
      : null;
  if (kind === 'remove') return 'removed';
  return kind === 'down' || (isStopped(record) && record.down?.left !== true) ? 'down' : null;
}

/** Whether a move is far enough to reply to the region. The reply waits for no drain, cleanup or replica. */
const isAnswered = ({ ended, state }: TransactionRecord): boolean =>
  ended ||
  state.phase === 'draining' ||
  state.phase === 'scaling' ||
  (state.phase === 'stopping' && state.fenced === true);

function startMsOf({ log }: TransactionRecord): number {
  const entered = (name: string) => log.find(({ phase }) => phase === name);
  // A program that has no gate is started only inside its handover.
  const [from, to] = [entered('candidate-started') ?? entered('incumbent-fenced'), entered('route-published')];
  return from === undefined || to === undefined ? 0 : Math.round(spanMs(from.at, to.at));
}
