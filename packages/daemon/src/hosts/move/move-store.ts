import { backupVersionOf, type EngineApi, targetOf } from '@idunn/authority';
import { type AnyPlan, networkPeersOf } from '@idunn/config';
import { type Outcome, refusal, refused, Turns } from '@idunn/kernel';
import type { Planned, PlanOrder, ReleasePort } from '@idunn/release';
import { RecordCache } from '../../apps/previews/record-cache.ts';
import type { DaemonContext } from '../../core/context.ts';
import { readDataRecords, readRecord } from '../../core/records.ts';
import { builtLast } from '../../deploy/verify/dossier.ts';
import { calledOff } from './decide.ts';
import { FORWARDING_KIND, type ForwardingRecord, forwardingSchema } from './forwarding-record.ts';
import { MoveRecords } from './move-records.ts';
import { isPreparing, isUnderWay, type MoveMember, memberOf, type ServiceMoveRecord } from './record.ts';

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
  readonly records: MoveRecords;
  /** By target. */
  readonly forwardings: RecordCache<ForwardingRecord>;
  /** One queue for each app. Moves and commands are accepted in the same queue, so that each sees the other. */
  readonly #intake = new Turns();
  /** For each app, the controller that aborts its running move. */
  readonly runs = new Map<string, AbortController>();
  /** By target: the plan that a project was built with on the new machine, and the binding that it was made from. */
  readonly plansAhead = new Map<string, { readonly bindingText: string; readonly planned: Planned<AnyPlan> }>();
  readonly #context: DaemonContext;

  private constructor(context: DaemonContext, records: MoveRecords, forwardings: MoveStore['forwardings']) {
    this.#context = context;
    this.records = records;
    this.forwardings = forwardings;
  }

  static async open(context: DaemonContext): Promise<MoveStore> {
    const forwardings = await RecordCache.open(context.store, FORWARDING_KIND, forwardingSchema);
    return new MoveStore(context, await MoveRecords.open(context.store), forwardings);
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
   * The plan for a project's restore and start on the new machine. Visitors wait for those, and a new plan would run
   * Compose and ask registries. After a restart of the daemon, or an edit of the binding, there is none.
   */
  planAhead({ target, ref, retained }: Parameters<Required<ReleasePort>['planAny']>[0]): Planned<AnyPlan> | undefined {
    const [ahead, member] = [this.plansAhead.get(target), this.#member(target)];
    const isSame = ahead?.bindingText === this.#context.fleet.last.fleet.bindings.get(target)?.document.text;
    return isSame && retained === undefined && (ref ?? member?.ref) === member?.ref ? ahead?.planned : undefined;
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

  /** Whether a move starts this service now, with the code that ran on the same data until the move stopped it. */
  isResuming(target: string): boolean {
    const move = this.of(target);
    const step = move?.steps[move.position];
    return move?.isRecovery === false && step?.kind === 'start' && step.target === target;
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
