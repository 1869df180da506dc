import { type Mutation, moment, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { incarnationKey } from '@idunn/readiness';
import { mayPauseReplicas } from '../../decisions/replicas/pausing.ts';
import { furtherUpTo, isFurther, orderId, replicaName, targetOf } from '../../model/replica-name.ts';
import { withoutLease } from '../../model/replica-plan.ts';
import type { FurtherReplica, ReplicaOrder, ReplicaPort, ReplicaState } from '../../ports/replica-port.ts';
import { askedEntry, requesterIn } from '../../records/requester.ts';
import { scaleOf } from '../../records/scale.ts';
import { QUEUE_LIMIT, type TargetRecord } from '../../records/target.ts';
import { newTransaction, type TransactionRecord } from '../../records/transaction.ts';
import type { TargetActor } from '../actor/actor.ts';
import type { EngineApi, EngineEvent } from '../api.ts';
import type { EngineCore } from '../core.ts';
import { blankTarget } from '../intake/intake.ts';
import { put } from '../journal.ts';
import { Library } from '../library.ts';
import { aboutOf } from '../show.ts';
import { type Family, replicaPorts } from './replica-ports.ts';

interface Deps {
  readonly actors: ReadonlyMap<string, TargetActor>;
  actorOf(name: string): TargetActor;
  readonly submit: EngineApi['submit'];
}

/** Coordinates the actors of a target's replicas. Passes orders to the additional replicas, and their events back. */
export class ReplicaCoordinator implements ReplicaPort {
  readonly #core: EngineCore;
  readonly #around: Deps;
  readonly #furtherLibrary: Library;
  readonly #cores = new Map<string, EngineCore>();
  readonly #turns = new Map<string, Promise<unknown>>();

  constructor(core: EngineCore, around: Deps) {
    this.#core = core;
    this.#around = around;
    this.#furtherLibrary = new Library(core.journal, withoutLease);
  }

  /** The engine as one replica's actor sees it. */
  coreOf(name: string): EngineCore {
    const known = this.#cores.get(name);
    if (known !== undefined) return known;
    const core = this.#core;
    const ports = replicaPorts(core.ports, core.journal, name, this.#family(targetOf(name)), this);
    const library = isFurther(name) ? this.#furtherLibrary : core.library;
    const own = Object.assign(Object.create(core) as EngineCore, { ports, library, reader: { ...core.reader, ports } });
    this.#cores.set(name, own);
    return own;
  }

  /** The actors of all replicas of a target, starting with the first replica. */
  actorsOf(target: string): readonly TargetActor[] {
    const { actors } = this.#around;
    const first = actors.get(target);
    if (first === undefined) return [];
    const further = furtherUpTo(scaleOf(first.record?.value).highest).map((one) =>
      actors.get(replicaName(target, one)),
    );
    return [first, ...further.filter((actor) => actor !== undefined)];
  }

  /** Reports a further replica's event under its target's name, and wakes the command that waits for it. */
  publicEvents(event: EngineEvent): readonly EngineEvent[] {
    if (!isFurther(event.target)) return [event];
    const { target, replica } = aboutOf(event.target);
    if (event.event === 'incident') return [{ ...event, target, detail: `replica ${replica}: ${event.detail}` }];
    const first = this.#around.actors.get(target);
    const renamed = { ...event, ...aboutOf(event.target) };
    const transaction = first?.firstInQueue?.id;
    if (transaction === undefined || event.transaction !== orderId(transaction, replica ?? 1)) return [renamed];
    first?.wake();
    if (event.event !== 'outcome') return [renamed];
    const text = event.outcome === 'done' ? 'ended' : (event.refusal?.code ?? `serves ${event.revision?.slice(0, 12)}`);
    return [renamed, { event: 'progress', at: event.at, target, transaction, step: `replica ${replica}`, text }];
  }

  read(transaction: string, target: TargetRecord, pauses = false): Promise<readonly FurtherReplica[]> {
    const { journal } = this.#core;
    const readReplica = async (replica: number): Promise<FurtherReplica> => {
      const [name, id] = [replicaName(target.target, replica), orderId(transaction, replica, pauses)];
      // Read the order first, so that the record is never older than a finished order.
      const order = (await journal.read('transaction', id))?.value ?? null;
      const record = (await journal.read('target', name))?.value ?? null;
      return { replica, record, order, waitsOn: this.#around.actors.get(name)?.runs.get(id)?.waiting?.wait ?? null };
    };
    return Promise.all(furtherUpTo(scaleOf(target).highest).map(readReplica));
  }

  furtherState(target: string): ReplicaState {
    const further = this.actorsOf(target).slice(1);
    const available = further.filter(({ record, restarts }) => record?.value.admitted && !restarts.waits);
    if (available.length === 0) return 'waits';
    return available.some(({ record, restarts }) => record?.value.restart === null && !restarts.isGone)
      ? 'runs'
      : 'returns';
  }

  async order(transaction: string, replica: number, order: ReplicaOrder): Promise<Outcome<'ordered'>> {
    const { journal, ports } = this.#core;
    const command = (await journal.read('transaction', transaction))?.value;
    if (command === undefined) throw new Error(`${transaction} is not recorded`);
    const [name, id] = [replicaName(command.target, replica), orderId(transaction, replica, mayPauseReplicas(command))];
    if (order.kind === 'cancel') {
      const by = requesterIn(command.withdrawal ?? command);
      const result = await this.#around.submit({ ...by, kind: 'cancel', operationId: `${id}-cancel`, transaction: id });
      return result.ok ? ok('ordered') : result;
    }

    try {
      if ((await journal.read('transaction', id)) !== null) return ok('ordered');
      const stored = await journal.read('target', name);
      const record = stored?.value ?? blankTarget(name, command.machine);
      if (record.queue.length > QUEUE_LIMIT) return refused(refusal('queue-full', `Replica ${replica} is behind.`));

      const { request, writes } = await this.#requestOf(name, id, order);
      const { instance, machine, operation } = command;
      const [by, intakeAt] = [requesterIn(command), moment(ports.clock)];
      const tx = newTransaction({ id, target: name, instance, machine, operation, ...by, request, intakeAt });
      const state =
        request.kind === 'replicate' ? ({ phase: 'planned', plan: request.subject.plan } as const) : tx.state;
      const body = { transaction: id, operation, request };
      const result = await journal.commit(
        [
          put('transaction', id, { ...tx, state }, 'absent'),
          put('target', name, { ...record, queue: [...record.queue, id] }, stored?.generation ?? 'absent'),
          ...writes,
        ],
        [askedEntry(by, { kind: 'command.accepted', subject: name, atMs: intakeAt.wallMs, body })],
      );
      return result.kind === 'committed' ? ok('ordered') : refused(refusal('intake-uncertain', 'Its record changed.'));
    } finally {
      // Invalidate even after a lost reply, because the order may have been stored.
      this.#around.actorOf(name).invalidate();
    }
  }

  /**
   * Turns an order into a replica's request. A further replica's Expected document is a copy of the first replica's,
   * with its own replica number, so the observer judges each replica separately (I4). The copy expects no state,
   * because only the first replica gets an epoch.
   */
  async #requestOf(
    name: string,
    transaction: string,
    order: ReplicaOrder,
  ): Promise<{ readonly request: TransactionRecord['request']; readonly writes: readonly Mutation[] }> {
    if (order.kind !== 'replicate') {
      return {
        request: order.kind === 'remove' ? { kind: 'remove', deleteState: false } : { kind: 'restart' },
        writes: [],
      };
    }
    const first = await this.#core.library.incarnation(order.first.incarnation);
    if (first === null) throw new Error('the incarnation is not recorded');
    const expected = { ...first.expected, ...aboutOf(name), state: null };
    const incarnation = incarnationKey(expected);
    const writes = [put('incarnation', incarnation, { ...first, incarnation, target: name, expected, transaction })];
    return { request: { kind: 'replicate', subject: { ...order.first, incarnation } }, writes };
  }

  #family(target: string): Family {
    const { library } = this.#core;
    const first = (): TargetActor | undefined => this.#around.actors.get(target);
    return {
      isShared: () => scaleOf(first()?.record?.value).highest > 1,
      isStopping: () => [...(first()?.runs.values() ?? [])].some(({ tx }) => tx.state.phase === 'stopping'),
      ownerOf: async (incarnation) => {
        const owner = (await library.incarnation(incarnation))?.target ?? target;
        // A route member of an unrecorded replica belongs to the first replica, which replaces it.
        return (this.#around.actors.get(owner)?.record ?? null) === null || targetOf(owner) !== target ? target : owner;
      },
      contract: async () => {
        const plan = first()?.record?.value.admitted?.plan;
        return plan === undefined ? null : ((await library.plan(plan))?.route ?? null);
      },
      inTurn: (change) => {
        const changed = (this.#turns.get(target) ?? Promise.resolve()).then(change);
        this.#turns.set(target, Promise.allSettled([changed]));
        return changed;
      },
    };
  }
}
