import type { EngineApi, HomePort, HomeStanding, MovesApi, ServiceRelations } from '@idunn/authority';
import type { Plan } from '@idunn/config';
import { type Outcome, ok, refusal, refused, StoreFault } from '@idunn/kernel';
import type { EngineInstance } from './ports/engine-instance.ts';
import { storesOf } from './ports/lease.ts';
import type { Behaviour } from './world/behaviour.ts';
import { ELSEWHERE, planFor, refOf, sealedFor, type TargetShape } from './world/sources.ts';
import type { World } from './world/world.ts';

/** What a region does with one target. The region's own decisions have a simulator of their own. */
export interface HomeScenario {
  readonly target: string;
  /**
   * With `leaves`, the service moves to another machine. With `returns`, it leaves, cannot flush its data, and arrives
   * here again under the same stamp.
   */
  readonly moves: readonly {
    readonly atMs: number;
    readonly what: 'leaves' | 'returns' | 'arrives' | 'arrives-down' | 'arrives-asleep' | 'wakes';
  }[];
  /** The claim after a reboot: the local data counts, a copy must arrive, or the service is elsewhere. */
  readonly afterBoot?: 'here' | 'arrives' | 'elsewhere';
  /** How the package that arrives behaves; a good one by default. */
  readonly behaviour?: Behaviour;
  readonly bucketAway?: true;
  readonly pinFails?: true;
  /** What the other members say of their services at a time. */
  readonly others?: (nowMs: number) => Readonly<Record<string, ServiceRelations>>;
}

export const ARRIVAL_MS = 2_500;
/** How long a boot takes to read its claim, and the region's retry delay. */
const READ_MS = 300;
const ATTEMPTS = 3;

type Task = 'leave' | 'release' | 'take' | 'arrive' | 'deliver' | 'arrive-asleep';
const AFTER_TAKE = { arrives: 'arrive', 'arrives-down': 'deliver', 'arrives-asleep': 'arrive-asleep' } as const;

/** A stand-in for the claims' engine. It keeps a standing, and asks each new engine to do the remaining tasks. */
export class StandInHome {
  readonly #scenario: HomeScenario;
  readonly #world: World;
  readonly #plan: Plan;
  #standing: HomeStanding = { kind: 'unclaimed' };
  #stamp = 0;
  #tasks: Task[] = [];
  #attempts = 0;
  #changed: () => void = () => undefined;
  #moves: MovesApi | null = null;
  #working: MovesApi | null = null;

  constructor(scenario: HomeScenario, shape: TargetShape, world: World) {
    this.#scenario = scenario;
    this.#world = world;
    const ref = refOf(scenario.behaviour ?? 'good', 9);
    this.#plan = planFor(scenario.target, ref, shape, 'events-v1');
    world.plans.set(this.#plan.source.commit, this.#plan);
    world.refs.set(this.#plan.source.commit, ref);
    // The arriving release was already rehearsed on the machine that deployed it.
    world.ledger.note({ kind: 'rehearsed', release: sealedFor(this.#plan).release, passed: true });
    world.ledger.note({ kind: 'announced', target: scenario.target, revision: this.#plan.source.commit });
    for (const { atMs, what } of scenario.moves) world.time.after(atMs, () => this.#requestMove(what));
  }

  get isIdle(): boolean {
    return this.#tasks.length === 0 && this.#standing.kind !== 'unknown';
  }

  portFor(instance: EngineInstance): HomePort {
    const { target: own, bucketAway, others } = this.#scenario;
    this.#moves = null;
    return {
      standing: (target) => (target === own ? this.#standing : { kind: 'unclaimed' }),
      announce: (target, { release }) =>
        instance.effect('announce', (): Outcome<{ stamp: number }> => {
          if (bucketAway === true) return refused(refusal('bucket-unreachable', 'The simulated bucket is away.'));
          if (this.#standing.kind === 'unclaimed') this.#set({ kind: 'here', stamp: (this.#stamp = 1) });
          const revision = this.#world.releases.get(release)?.revision ?? '';
          this.#world.ledger.note({ kind: 'announced', target, revision });
          return ok({ stamp: this.#stamp });
        }),
      pin: (target) =>
        instance.effect('pin-copy', () => {
          if (this.#scenario.pinFails === true || this.#standing.kind !== 'here') {
            return refused(refusal('copy-unfinished', 'The simulated bucket is slow.'));
          }
          this.#world.ledger.note({ kind: 'pinned', target });
          return ok(null);
        }),
      ...(others && { others: () => instance.read(() => new Map(Object.entries(others(this.#world.time.nowMs)))) }),
      subscribe: (listener) => {
        this.#changed = () => instance.deliver(() => listener(own));
      },
    };
  }

  started({ moves }: EngineApi): void {
    this.#moves = moves;
    void this.#work();
  }

  rebooted(): void {
    const { kind } = this.#standing;
    if (kind === 'unclaimed' || kind === 'elsewhere') return;
    this.#tasks = [];
    this.#set({ kind: 'unknown', because: 'the bucket has not answered yet' });
    const { time } = this.#world;
    const { bootId } = time;
    time.after(READ_MS, () => {
      if (time.bootId !== bootId) return;
      const { afterBoot = 'here' } = this.#scenario;
      if (afterBoot === 'here' && kind === 'here') return this.#set({ kind, stamp: (this.#stamp += 1) });
      if (afterBoot === 'elsewhere') this.#set({ kind: 'elsewhere', machine: 'web2' });
      this.#tasks = afterBoot === 'elsewhere' ? ['leave'] : ['leave', 'take', 'arrive'];
      void this.#work();
    });
  }

  #requestMove(what: HomeScenario['moves'][number]['what']): void {
    const { kind } = this.#standing;
    if (what === 'wakes') this.#tasks.push('arrive');
    else if (what !== 'leaves' && what !== 'returns') {
      const isAway =
        this.#tasks.length === 0 ? kind === 'elsewhere' || kind === 'unclaimed' : this.#tasks.at(-1) === 'release';
      if (isAway) this.#tasks.push('take', AFTER_TAKE[what]);
    } else if (kind === 'here') {
      this.#set({ kind: 'moving', stamp: this.#stamp });
      this.#tasks.push('leave', what === 'leaves' ? 'release' : 'arrive');
    }
    void this.#work();
  }

  async #work(): Promise<void> {
    const moves = this.#moves;
    if (moves === null || this.#working === moves) return;
    this.#working = moves;
    for (let task = this.#tasks[0]; task !== undefined && this.#moves === moves; task = this.#tasks[0]) {
      const isDone = await this.#do(task, moves).catch((fault: unknown) => {
        if (fault instanceof StoreFault) return false;
        throw fault;
      });
      if (isDone) this.#tasks.shift();
      else await this.#world.time.sleep(READ_MS);
    }
    if (this.#working === moves) this.#working = null;
  }

  async #do(task: Task, moves: MovesApi): Promise<boolean> {
    const { target } = this.#scenario;
    if (task === 'arrive') return this.#arrive(moves);
    if (task === 'deliver' || task === 'arrive-asleep') return this.#deliver(moves, task === 'arrive-asleep');
    if (task === 'release') this.#set({ kind: 'elsewhere', machine: 'web2' });
    if (task === 'take') this.#take();
    if (task !== 'leave') return true;
    const left = await moves.leave(target);
    if (left.ok) this.#world.moved(target, 'left');
    return left.ok;
  }

  #prepare(moves: MovesApi): ReturnType<MovesApi['prepare']> {
    const release = sealedFor(this.#plan);
    return moves.prepare(this.#scenario.target, () => {
      this.#world.releases.set(release.release, release);
      return Promise.resolve(ok({ plan: this.#plan, release }));
    });
  }

  async #deliver(moves: MovesApi, isAsleep: boolean): Promise<boolean> {
    const [{ state }, { target }, stamp] = [this.#plan, this.#scenario, this.#stamp];
    // A copy carries no owner claim.
    this.#world.stateOf(this.#scenario.target).claim = null;
    const subject = await this.#prepare(moves);
    if (!subject.ok) return false;
    const arrival = { stamp, subject: subject.value, dataUntilMs: this.#world.time.clock.wallMs() };
    const recorded = isAsleep ? moves.arriveAsleep(target, arrival) : state && moves.delivered(target, stamp, state);
    if ((await recorded)?.ok === false) return false;
    this.#set({ kind: 'here', stamp: this.#stamp });
    return true;
  }

  async #arrive(moves: MovesApi): Promise<boolean> {
    const { target } = this.#scenario;
    const world = this.#world;
    const subject = await this.#prepare(moves);
    if (!subject.ok) return false;
    world.moved(target, 'asked');
    const arrived = await moves.arrive(target, { stamp: this.#stamp, subject: subject.value, withinMs: ARRIVAL_MS });
    if (!arrived.ok && arrived.refusal.code === 'intake-uncertain') return false;
    world.moved(target, arrived.ok ? 'arrived' : 'failed', arrived.ok ? null : arrived.refusal.code);
    this.#attempts = arrived.ok ? 0 : this.#attempts + 1;
    if (arrived.ok) this.#set({ kind: 'here', stamp: this.#stamp });
    else if (this.#attempts % ATTEMPTS === 0) this.#tasks.splice(1, 0, 'leave', 'release');
    return this.#attempts % ATTEMPTS === 0;
  }

  /**
   * Installs the data of a home that died. Its rows disagree and name an unknown activation, and its lease file was not
   * copied.
   */
  #take(): void {
    const { target } = this.#scenario;
    this.#stamp += 2;
    this.#set({ kind: 'moving', stamp: this.#stamp });
    const { state } = this.#plan;
    if (state === null) return;
    const root = this.#world.stateOf(target);
    const epoch = (this.#stamp - 1) * 1_000_000 + 1;
    root.claim = { schema: 'idunn.owner-claim/v1', fleet: 'web2', target, stateId: 'theirs', highestEpoch: epoch };
    this.#world.ledger.note({ kind: 'delivered', target, schema: state.schema });
    root.rows.clear();
    root.file.clear();
    const row = { stateId: 'theirs', activation: ELSEWHERE.activation, release: null, stateSchema: state.schema };
    const stores = state.lease === 'rows' ? storesOf(state) : [];
    for (const [index, id] of stores.entries()) root.rows.set(id, { ...row, epoch: epoch + index, nonce: null });
  }

  #set(standing: HomeStanding): void {
    this.#standing = standing;
    this.#world.ledger.note({ kind: 'standing', target: this.#scenario.target, standing });
    this.#changed();
  }
}
