import { withExtraFaults } from './extra-faults.ts';
import type { HomeScenario } from './home.ts';
import { type Restoration, type RivalScenario, withRareFaults } from './rare-faults.ts';
import { type RevocationOrder, withRevocationOrders } from './revocation-orders.ts';
import { type Dice, dice } from './seed.ts';
import type { FaultName, Strike } from './strikes.ts';
import type { Behaviour } from './world/behaviour.ts';
import { BEHAVIOURS } from './world/behaviour.ts';
import type { DriverFlaw } from './world/postgres-plan.ts';
import type { TargetShape } from './world/sources.ts';
import type { Answering } from './world/traffic.ts';
import type { Unreadable } from './world/world.ts';

/**
 * In order: the engine dies, the machine reboots, the serving process dies, the candidate dies, or the observer goes
 * away until every deadline of a deployment has passed.
 */
export type Disruption = 'death' | 'reboot' | 'incumbent' | 'candidate' | 'observer';

export type RolloutVerb = 'pause' | 'resume' | 'advance' | 'advance-all' | 'abort';

/** The network to another machine fails. Only the scenarios in `machines/` have such a network. */
export interface NetworkCut {
  readonly atMs: number;
  /** The cut waits for this many points after `atMs`. There is one before and one after each call to the machine. */
  readonly point?: number;
  readonly forMs: number;
  /** After this time, calls that wait on the network are lost. A shorter cut is only a delay. */
  readonly noticedAfterMs: number;
  /** Halfway through, the engine dies, its machine boots, or the other machine boots. */
  readonly meanwhile?: 'death' | 'reboot' | 'reboot-there';
}

/** What is done to the world, and when; everything else follows from the seed. */
export interface Scenario {
  readonly seed: number;
  /** The target that every other one waits for. */
  readonly observerTarget?: string;
  /** How many commands may wait in a target's queue. The default is the engine's own limit. */
  readonly queueDepth?: number;
  readonly shapes: Readonly<Record<string, TargetShape>>;
  readonly deploys: readonly {
    readonly target: string;
    readonly atMs: number;
    readonly behaviour: Behaviour;
    readonly revision: number;
    /** A schema that earlier builds do not accept. */
    readonly newSchema?: boolean;
    /** Flips the target's kind for this build: a program that embeds Idunn becomes an attended one, or the reverse. */
    readonly otherKind?: boolean;
    /** Requested as a rollback to the release that an earlier deployment of the same ref sealed. */
    readonly rollback?: boolean;
    /** The change of contracts that its operator allows: from one revision to another. */
    readonly allows?: readonly [number, number];
    /** Requested as a split with this share. */
    readonly split?: number;
  }[];
  /** The crash point at which the engine first dies, or `null`. */
  readonly crashAt: number | null;
  /** A fault that strikes at a crash point, in addition to the engine's own death. */
  readonly disruption?: { readonly at: number; readonly what: Disruption };
  /** A fault for the first effect, reading or durable write after a crash point that it can apply to. */
  readonly meets?: { readonly at: number; readonly fault: FaultName };
  /** Chance of death at each later crash point, and of a lost answer at each effect. */
  readonly crashChance: number;
  readonly lostChance: number;
  /** Chance of an answer that comes late, and of an effect that is carried out twice. */
  readonly lateChance?: number;
  readonly doubledChance?: number;
  /**
   * The chances of a false answer, of an effect that later ones overtake, and of a full disk under the record store.
   */
  readonly wrongChance?: number;
  readonly overtakenChance?: number;
  readonly fullChance?: number;
  /** Faults that strike at a fixed time, whatever is in progress. */
  readonly timedFaults?: readonly { readonly atMs: number; readonly target: string; readonly fault: FaultName }[];
  /** Faults at the moment at which a transaction enters a phase, once each. */
  readonly strikes?: readonly Strike[];
  /** Chance of an uncertain answer of the record store at each write. */
  readonly uncertainChance: number;
  readonly kills: readonly { readonly target: string; readonly atMs: number }[];
  readonly freezes: readonly {
    readonly target: string;
    readonly fromMs: number;
    readonly untilMs: number;
    readonly unreadable: boolean;
  }[];
  readonly holds: Scenario['freezes'];
  /** The machine reboots. */
  readonly reboots: readonly { readonly atMs: number }[];
  /** Operators' commands other than deployments. */
  readonly orders: readonly {
    readonly atMs: number;
    readonly kind: 'cancel' | 'expire' | 'restart' | 'rollback' | 'restore' | 'down' | 'remove' | RolloutVerb;
    readonly target: string;
    /** What a restore reads; a good backup by default. */
    readonly file?: string;
    readonly withCode?: true;
    /** With `advance`: the share of a split. */
    readonly split?: number;
    /** The operator reads the status, waits this long, and sends what it showed as preconditions. */
    readonly thinksMs?: number;
  }[];
  readonly revocationOrders?: readonly RevocationOrder[];
  readonly observerDown: readonly { readonly fromMs: number; readonly untilMs: number }[];
  /** Another authority, with records of its own, over the same state root. */
  readonly rival?: RivalScenario;
  readonly unreadable?: readonly {
    readonly what: Unreadable;
    readonly target: string;
    readonly fromMs: number;
    readonly untilMs: number;
  }[];
  readonly restored?: Restoration;
  /** What a region does with the target whose shape has `region`. */
  readonly home?: HomeScenario;
  /** How builds answer their share of requests, by ref. The default is to answer well. */
  readonly answering?: Readonly<Record<string, Answering>>;
  /** The proxy restarts, and forgets every share that is not kept. */
  readonly proxyRestarts?: readonly { readonly atMs: number }[];
  readonly wallSteps: readonly { readonly atMs: number; readonly byMs: number }[];
  readonly flaw?: DriverFlaw;
  readonly cuts?: readonly NetworkCut[];
}

export const NO_FAULTS: Omit<Scenario, 'seed' | 'shapes' | 'deploys'> = {
  crashAt: null,
  crashChance: 0,
  lostChance: 0,
  uncertainChance: 0,
  kills: [],
  freezes: [],
  holds: [],
  reboots: [],
  orders: [],
  observerDown: [],
  wallSteps: [],
};

/** When the last thing that the scenario does to the world is over. */
export const lastFaultMs = (scenario: Scenario): number =>
  Math.max(
    0,
    scenario.restored?.atMs ?? 0,
    ...(scenario.cuts ?? []).map(({ atMs, forMs }) => atMs + forMs),
    ...[
      ...scenario.kills,
      ...scenario.reboots,
      ...scenario.orders,
      ...(scenario.revocationOrders ?? []),
      ...scenario.wallSteps,
      ...(scenario.proxyRestarts ?? []),
      ...(scenario.home?.moves ?? []),
      ...(scenario.timedFaults ?? []),
    ].map(({ atMs }) => atMs),
    ...[...scenario.freezes, ...scenario.holds, ...scenario.observerDown, ...(scenario.unreadable ?? [])].map(
      ({ untilMs }) => untilMs,
    ),
  ) + 1_000;

const ONE: Readonly<Record<string, TargetShape>> = { app: { stores: 1, routed: true } };

/** A stateful target whose programs know nothing of Idunn, so they start behind a gate. */
export const GATED: TargetShape = { stores: 1, routed: true, attended: true };
/** A target with its state in PostgreSQL, where one build writes at a time. */
export const POSTGRES: TargetShape = { ...GATED, postgres: {} };
/** A target with its state in PostgreSQL, where two builds may write side by side. */
export const OVERLAPPING: TargetShape = { ...GATED, postgres: { overlap: true } };
/** A target with its state in SQLite, where two builds may write side by side. */
export const SHARING: TargetShape = { ...GATED, shared: {} };
/** A target whose incumbent and candidate cannot run side by side. */
export const ALONE: TargetShape = { stores: 1, routed: true, alone: true };

/** One target, two deployments: the second has an incumbent. */
export const twoDeploys = (second: Behaviour, shape: TargetShape = { stores: 1, routed: true }): Scenario => ({
  ...NO_FAULTS,
  seed: 1,
  shapes: { app: shape },
  deploys: [
    { target: 'app', atMs: 10, behaviour: 'good', revision: 1 },
    { target: 'app', atMs: 200, behaviour: second, revision: 2 },
  ],
});

/** A scenario with one deployment, whose admitted process is killed once. */
export const diesOnce = (behaviour: Behaviour, shape: TargetShape): Scenario => ({
  ...NO_FAULTS,
  seed: 1,
  shapes: { app: shape },
  deploys: [{ target: 'app', atMs: 10, behaviour, revision: 1 }],
  kills: [{ target: 'app', atMs: 900 }],
});

/** How a target's programs are started: half of them as programs that know Idunn and may overlap. */
function kindOf(roll: Dice): Pick<TargetShape, 'attended' | 'alone' | 'mixed'> {
  if (roll.hits(0.5)) return {};
  return { attended: roll.hits(0.6), alone: roll.hits(0.4), mixed: roll.hits(0.3) };
}

/** Rollbacks and downs use a separate random stream, so that most seeds keep their scenario. */
const APART = 0xbac3;

type Order = Scenario['orders'][number];

const ordersOf = (roll: Dice, chance: number, kinds: readonly Order['kind'][], targets: readonly string[]): Order[] =>
  Array.from({ length: roll.hits(chance) ? roll.between(1, 3) : 0 }, () => ({
    atMs: roll.between(10, 9_000),
    kind: roll.pick(kinds),
    target: roll.pick(targets),
  }));

/** Makes the random stream for preconditions independent of the others. */
const CONDITIONAL = 0x1f5e;

const someConditional = (roll: Dice, orders: readonly Order[]): Order[] =>
  orders.map((order) => (roll.hits(0.3) ? { ...order, thinksMs: roll.between(0, 800) } : order));

/** The scenario of a seed: a few targets and deployments, with any kind of fault. */
export const scenarioOf = (seed: number): Scenario => withRevocationOrders(drawn(seed));

function drawn(seed: number): Scenario {
  const roll = dice(seed);
  const shapes: Record<string, TargetShape> = { ...ONE };
  if (roll.hits(0.6)) shapes['app'] = { ...kindOf(roll), stores: roll.between(0, 3), routed: roll.hits(0.8) };
  if (roll.hits(0.3)) shapes['other'] = { ...kindOf(roll), stores: roll.between(0, 2), routed: roll.hits(0.5) };
  const targets = Object.keys(shapes);
  const deploys = Array.from({ length: roll.between(1, 4) }, (_, index) => ({
    target: roll.pick(targets),
    atMs: index === 0 ? 10 : roll.between(10, 8_000),
    behaviour: roll.hits(0.45) ? ('good' as const) : roll.pick(BEHAVIOURS),
    revision: roll.between(1, 3),
    newSchema: roll.hits(0.1),
    otherKind: roll.hits(0.1),
  }));
  const span = (): { fromMs: number; untilMs: number } => {
    const fromMs = roll.between(0, 6_000);
    return { fromMs, untilMs: fromMs + roll.between(50, 2_000) };
  };
  const several = <T>(chance: number, make: () => T): T[] => (roll.hits(chance) ? [make()] : []);
  return withExtraFaults(
    withRareFaults({
      seed,
      shapes,
      deploys,
      crashAt: roll.hits(0.7) ? roll.between(1, 120) : null,
      crashChance: roll.hits(0.4) ? 0.01 : 0,
      lostChance: roll.hits(0.4) ? 0.03 : 0,
      uncertainChance: roll.hits(0.3) ? 0.05 : 0,
      kills: Array.from({ length: roll.hits(0.5) ? roll.between(1, 5) : 0 }, () => ({
        target: roll.pick(targets),
        atMs: roll.between(200, 20_000),
      })),
      freezes: several(0.3, () => ({ target: roll.pick(targets), unreadable: roll.hits(0.3), ...span() })),
      holds: several(0.2, () => ({ target: roll.pick(targets), unreadable: roll.hits(0.3), ...span() })),
      reboots: several(0.15, () => ({ atMs: roll.between(100, 12_000) })),
      orders: someConditional(dice(seed ^ CONDITIONAL), [
        ...ordersOf(roll, 0.4, ['cancel', 'expire', 'restart'], targets),
        ...ordersOf(dice(seed ^ APART), 0.15, ['rollback', 'rollback', 'down'], targets),
      ]),
      observerDown: several(0.2, span),
      wallSteps: several(0.3, () => ({ atMs: roll.between(0, 6_000), byMs: roll.pick([-3_600_000, 3_600_000]) })),
      lateChance: roll.hits(0.2) ? 0.03 : 0,
      doubledChance: roll.hits(0.2) ? 0.05 : 0,
    }),
  );
}
