import type { EngineApi, Preconditions, TransactionResult } from '@idunn/authority';
import { type Refusal, StoreFault } from '@idunn/kernel';
import { pairBetween } from './contract-scenarios.ts';
import { BACKUPS } from './ports/restore.ts';
import type { RolloutVerb, Scenario } from './scenario.ts';
import type { Strike } from './strikes.ts';
import type { VirtualTime } from './virtual-time.ts';
import { commitOf, OTHER_KIND, refOf } from './world/sources.ts';

type SubmitReply = Awaited<ReturnType<EngineApi['submit']>>;

/** How long operators wait for a reply before they retry. */
const AGAIN_MS = 40;

const rejected = (refusal: Refusal): TransactionResult => ({
  outcome: 'rejected',
  incarnation: null,
  revision: null,
  durationMs: 0,
  ownMs: 0,
  writeGapMs: null,
  requests: { held: 0, failed: 0, longestHoldMs: 0 },
  refusal,
});

const isVerb = (kind: string): kind is RolloutVerb =>
  ['pause', 'resume', 'advance', 'advance-all', 'abort'].includes(kind);

/** Returns `null` if the store could not be written. The outcome is unknown, so the caller retries. */
async function nullOnStoreFault<T>(call: Promise<T>): Promise<T | null> {
  try {
    return await call;
  } catch (fault) {
    if (fault instanceof StoreFault) return null;
    throw fault;
  }
}

/** The operators who request a scenario's deployments, restarts, cancels and expiries, and the result of each. */
export class Operators {
  readonly #scenario: Scenario;
  readonly #time: VirtualTime;
  readonly #engine: () => EngineApi | null;
  /** The indexes of the orders that have got a reply. */
  readonly #ordered = new Set<number>();
  /** The transaction that each cancel or expiry named first, so that a retry names the same one. */
  readonly #orderedAbout = new Map<number, string>();
  /** The preconditions that the operator read for each order, and when. */
  readonly #seen = new Map<number, { readonly expect: Preconditions; readonly atMs: number }>();
  /** Transactions that orders started. They must end too. */
  readonly #alsoAwaited = new Map<string, TransactionResult | null>();
  readonly #receipts: (string | null)[];
  readonly results: (TransactionResult | null)[];
  /** For each order index: the code with which a rollout command was refused, or `null`. */
  readonly steered = new Map<number, string | null>();

  constructor(scenario: Scenario, time: VirtualTime, engine: () => EngineApi | null) {
    this.#scenario = scenario;
    this.#time = time;
    this.#engine = engine;
    this.#receipts = scenario.deploys.map(() => null);
    this.results = scenario.deploys.map(() => null);
  }

  get answered(): boolean {
    return [...this.results, ...this.#alsoAwaited.values()].every((result) => result !== null);
  }

  /** The transaction of the last deployment. */
  get last(): string | null | undefined {
    return this.#receipts.at(-1);
  }

  kindOf(transaction: string): Strike['kind'] {
    if (this.#receipts.includes(transaction)) return 'deploy';
    return this.#alsoAwaited.has(transaction) ? 'restart' : 'continuity';
  }

  /** The kind of every requested deployment, and of every other transaction that reported a phase. */
  kinds(phaseEvents: readonly { readonly transaction: string }[]): readonly Strike['kind'][] {
    const others = [...new Set(phaseEvents.map(({ transaction }) => transaction))].map((id) => this.kindOf(id));
    return [...this.#receipts.map(() => 'deploy' as const), ...others.filter((kind) => kind !== 'deploy')];
  }

  /** Retries with the same operation id until it gets a reply (I12). */
  async deploy(index: number): Promise<void> {
    const deploy = this.#scenario.deploys[index];
    if (deploy === undefined || this.#receipts[index] !== null || this.results[index] !== null) return;
    this.#time.after(AGAIN_MS, () => void this.deploy(index));
    const engine = this.#engine();
    if (engine === null) return;
    const { target, behaviour, revision, newSchema, otherKind } = deploy;
    const ref = `${refOf(behaviour, revision)}${newSchema === true ? '!' : ''}${otherKind === true ? OTHER_KIND : ''}`;
    const reply = await this.#asked(engine, {
      ...(deploy.rollback === true ? { kind: 'rollback', to: commitOf(target, ref) } : { kind: 'up', ref }),
      ...(deploy.split && { split: deploy.split }),
      ...(deploy.allows && { allowBreaking: pairBetween(deploy.allows) }),
      target,
      operationId: `operation-${index}`,
      actor: 'ada',
      tenant: 'local',
    });
    if (reply?.ok === true) this.#receipts[index] = reply.value.transaction;
    // This refusal ends the deployment here, because a real operator would go to the machine that it names.
    else if (reply?.refusal.code === 'service-elsewhere') this.results[index] ??= rejected(reply.refusal);
    await this.refresh();
  }

  /** An operator's order about the target's current work, retried with the same id until it gets a reply. */
  async order(order: Scenario['orders'][number], index: number): Promise<void> {
    if (this.#ordered.has(index)) return;
    this.#time.after(AGAIN_MS, () => void this.order(order, index));
    const engine = this.#engine();
    if (engine === null) return;

    // With `thinksMs`, the operator reads the preconditions first, and sends the order that much later.
    const reading = this.#seen.get(index);
    if (order.thinksMs !== undefined) {
      if (reading === undefined) return this.#look(engine, order.target, index);
      if (this.#time.nowMs < reading.atMs + order.thinksMs) return;
    }

    const conditions = reading && { expect: reading.expect };
    const common = { operationId: `order-${index}`, actor: 'ops', tenant: 'local', ...conditions };
    if (order.kind === 'cancel' || order.kind === 'expire') {
      const view = await engine.target(order.target);
      const transaction = this.#orderedAbout.get(index) ?? view?.transaction?.id ?? 'none';
      this.#orderedAbout.set(index, transaction);
      if ((await this.#asked(engine, { ...common, kind: order.kind, transaction })) === null) return;
    } else if (isVerb(order.kind)) {
      const verb = order.kind === 'advance-all' ? 'advance' : order.kind;
      const steering = { ...common, target: order.target, verb, all: order.kind === 'advance-all' } as const;
      const reply = await nullOnStoreFault(engine.rollouts.steer({ ...steering, split: order.split }));
      if (reply === null || (!reply.ok && reply.refusal.code === 'intake-uncertain')) return;
      this.steered.set(index, reply.ok ? null : reply.refusal.code);
    } else {
      const requests = {
        restart: { kind: 'restart' },
        rollback: { kind: 'rollback', to: null },
        restore: {
          kind: 'restore',
          file: order.file ?? BACKUPS.good,
          ...(order.withCode && { withCode: order.withCode }),
        },
        down: { kind: 'down' },
        remove: { kind: 'remove', deleteState: false },
      } as const;
      const reply = await this.#asked(engine, { ...common, ...requests[order.kind], target: order.target });
      if (reply === null) return;
      if (reply.ok) this.#alsoAwaited.set(reply.value.transaction, null);
    }
    this.#ordered.add(index);
  }

  async #look(engine: EngineApi, target: string, index: number): Promise<void> {
    const stateVersion = await engine.stateVersion();
    const generation = (await engine.target(target))?.generation ?? 0;
    if (!this.#seen.has(index)) this.#seen.set(index, { expect: { generation, stateVersion }, atMs: this.#time.nowMs });
  }

  #asked(engine: EngineApi, command: Parameters<EngineApi['submit']>[0]): Promise<SubmitReply | null> {
    return nullOnStoreFault(engine.submit(command));
  }

  /** Repeats the orders that restored records do not know. */
  async afterRestoration(): Promise<void> {
    const engine = this.#engine();
    if (engine === null) return;
    for (const [index, id] of this.#receipts.entries()) {
      if (id === null || this.results[index] !== null || (await engine.transaction(id)) !== null) continue;
      this.#receipts[index] = null;
      void this.deploy(index);
    }
    for (const [id, result] of this.#alsoAwaited) {
      if (result === null && (await engine.transaction(id)) === null) this.#alsoAwaited.delete(id);
    }
  }

  /** Reads the commands' results. With `all`, it also rereads those that had ended. */
  async refresh(all = false): Promise<void> {
    const engine = this.#engine();
    if (engine === null) return;
    for (const [index, id] of this.#receipts.entries()) {
      if (id === null || (!all && this.results[index] !== null)) continue;
      const view = await engine.transaction(id);
      if (view !== null) this.results[index] = view.result;
    }
    for (const [id, result] of this.#alsoAwaited) {
      if (result !== null) continue;
      const view = await engine.transaction(id);
      this.#alsoAwaited.set(id, view?.result ?? null);
      if (view?.followedBy !== undefined) this.#alsoAwaited.set(view.followedBy, null);
    }
  }
}
