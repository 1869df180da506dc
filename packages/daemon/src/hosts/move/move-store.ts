import { backupVersionOf, type EngineApi, targetOf } from '@idunn/authority';
import { networkPeersOf } from '@idunn/config';
import { type Outcome, refusal, refused, Turns } from '@idunn/kernel';
import type { PlanOrder } from '@idunn/release';
import { RecordCache } from '../../apps/previews/record-cache.ts';
import type { DaemonContext } from '../../core/context.ts';
import { readDataRecords, readRecord } from '../../core/records.ts';
import { builtLast } from '../../deploy/verify/dossier.ts';
import { calledOff } from './decide.ts';
import {
  isPreparing,
  isUnderWay,
  MOVE_KIND,
  type MoveMember,
  memberOf,
  moveSchema,
  type ServiceMoveRecord,
} from './record.ts';

/** Commands that must not wait for a build. */
const URGENT: ReadonlySet<string> = new Set(['down', 'restart', 'rollback']);

export const stillMoving = (service: string): Outcome<never> =>
  refused(
    refusal('deployment-under-way', `${service} is moving to another machine.`, {
      remedy: `Try again when the move has ended; idunn status ${service} shows it.`,
    }),
  );

/** The records of moves, and what they mean for planning and for other commands. */
export class MoveStore {
  readonly records: RecordCache<ServiceMoveRecord>;
  /** One queue for each app. Moves and commands are accepted in the same queue, so that each sees the other. */
  readonly #intake = new Turns();
  /** For each app, the controller that aborts its running move. */
  readonly runs = new Map<string, AbortController>();
  readonly #context: DaemonContext;

  private constructor(context: DaemonContext, records: RecordCache<ServiceMoveRecord>) {
    this.#context = context;
    this.records = records;
  }

  static async open(context: DaemonContext): Promise<MoveStore> {
    return new MoveStore(context, await RecordCache.open(context.store, MOVE_KIND, moveSchema));
  }

  /** Runs `work` in the queue of the services that would move with this one. */
  inTurn<T>(target: string, work: () => Promise<T>): Promise<T> {
    const { bindings } = this.#context.fleet.last.fleet;
    const app = bindings.get(target)?.binding.part_of ?? target;
    const peers = networkPeersOf(bindings.values(), bindings.get(app)?.binding).map((peer) => peer.target);
    return this.#intake.take([app, ...peers].toSorted()[0] ?? app, work);
  }

  /** The move that is under way for this app or part. */
  of(target: string): ServiceMoveRecord | undefined {
    return this.records
      .all()
      .find((move) => isUnderWay(move) && move.members.some((member) => member.target === target));
  }

  /**
   * Pins a moving service to the move's commit. Otherwise a restore on the new machine would plan the newest commit,
   * which may never have gone live.
   */
  pinned(order: PlanOrder): PlanOrder {
    const ref = order.ref ?? this.#member(order.target)?.ref;
    return ref ? { ...order, ref } : order;
  }

  /**
   * The service's last build. The engine forgets the old machine's releases, but the next plan must keep their versions
   * of tools and images.
   */
  async builtLast(target: string): ReturnType<typeof builtLast> {
    const { store } = this.#context;
    const live = this.#member(target)?.live;
    const stored = live && (await readRecord(store, 'plan', live.plan));
    return live && stored ? { plan: stored.plan, release: live.release } : builtLast(store, target);
  }

  /**
   * The data version of a moving service, from the records. A move does not change the version, but a restore that
   * keeps the database cannot determine it.
   */
  async dataVersion(target: string): Promise<ReturnType<typeof backupVersionOf>> {
    const records = this.of(target)?.isRecovery === false && (await readDataRecords(this.#context.store, target));
    return records ? backupVersionOf(records) : {};
  }

  /** Ends this service's move if it has stopped nothing yet. */
  async callOff(target: string, actor: string): Promise<void> {
    const service = this.of(target)?.service;
    if (service === undefined) return;
    const move = await this.records.update(service, (current) =>
      current && isPreparing(current) ? calledOff(current, actor) : current,
    );
    if (move?.state === 'returned') this.runs.get(service)?.abort();
  }

  /** Wraps the engine to refuse other commands for a moving app. A start after the move's backup would lose writes. */
  guard(engine: EngineApi): EngineApi {
    const submit: EngineApi['submit'] = (command) => {
      if (!('target' in command)) return engine.submit(command);
      const target = targetOf(command.target);
      return this.inTurn(target, async () => {
        if (URGENT.has(command.kind)) await this.callOff(target, command.actor);
        const move = this.of(target);
        return move && !move.operations.includes(command.operationId)
          ? stillMoving(move.service)
          : engine.submit(command);
      });
    };
    return { ...engine, submit };
  }

  #member(target: string): MoveMember | undefined {
    const move = this.of(target);
    return move && memberOf(move, target);
  }
}
