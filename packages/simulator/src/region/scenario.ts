import { type Dice, dice } from '../seed.ts';
import type { BackgroundFaults } from './world/background-faults.ts';
import type { GroupScenario } from './world/group.ts';

/** What can strike a machine at any instant, and at any point of its daemon. */
export const FAULTS = [
  'kill-daemon',
  'kill-programs',
  'power-cut',
  'reboot',
  'pause',
  'no-bucket',
  'no-restrictions',
  'no-peers',
  'isolated',
  'outage',
  'never-ready',
  'no-flush',
  'late-uploads',
] as const;
export type MachineFault = (typeof FAULTS)[number];

export const COMMANDS = [
  'deploy',
  'drain',
  'move',
  'rebalance',
  'down',
  'hold',
  'remove',
  'revoke',
  'migrate',
  'migrate-badly',
] as const;
/**
 * `declare-off` is an operator declaring a machine off that may still be running. No seed draws it, because it voids
 * the guarantees. `command` always has the same operation id.
 */
export type OperatorCommand =
  | (typeof COMMANDS)[number]
  | 'declare-off'
  | 'freeze'
  | 'split'
  | 'promote'
  | 'raise-floor'
  | 'command'
  | 'maintenance-on'
  | 'maintenance-off'
  | 'add-store'
  | 'add-database'
  | 'ask-for-site'
  | 'sleep'
  | 'wake'
  | 'set-secret'
  | 'remove-secret';

export interface RegionTimedEvent {
  readonly atMs: number;
  readonly what: MachineFault | OperatorCommand;
  readonly service: string;
  /** The machine by its number, or the one that is the service's home then. */
  readonly on: number | 'home';
  /** How long the fault lasts. Active faults end when the faults stop, but a machine may stay off. */
  readonly forMs: number;
}

/** A fault or command that hits a machine when its daemon passes a crash point. */
export interface RegionStrike {
  /** The point's number since `FIRST_FAULT_MS`, counted over all machines, or the first point with this name. */
  readonly point: number | string;
  readonly what: MachineFault | OperatorCommand;
  readonly forMs: number;
}

export interface RegionScenario {
  readonly seed: number;
  readonly members: number;
  /** Each service, and the machines on which `idunn up` is first given for it at the same time. */
  readonly services: Readonly<Record<string, readonly number[]>>;
  readonly warmCopies: number;
  /** The format with which an older version founded the region. */
  readonly floor?: number;
  /** Whether the region has a power switch. Without one, an operator declares a machine off. */
  readonly hasDriver: boolean;
  /** The machines belong to an Auto Scaling group, which takes the place of the power switch. */
  readonly group?: GroupScenario;
  /**
   * Every service has its only store in PostgreSQL, and fails over after an end proof or on silence. With `foreign`, it
   * has no store and fails over on silence: its database is none of Idunn's, so nothing fences it.
   */
  readonly server?: 'proof' | 'silence' | 'foreign';
  /** By service, what it uses on its own machine. */
  readonly beside?: Readonly<Record<string, readonly string[]>>;
  /** By service, the one of those whose data has the service's schema. */
  readonly storeIn?: Readonly<Record<string, string>>;
  /** With `foreign`: every service is a static site, so each member serves a copy of it. */
  readonly areSites?: boolean;
  readonly backgroundFaults: BackgroundFaults;
  readonly timeline: readonly RegionTimedEvent[];
  readonly strikes: readonly RegionStrike[];
  readonly faultsEndMs: number;
}

/** The members join before this time. The first deployments start at it. */
export const FIRST_FAULT_MS = 3_000;
export const FOR_EVER_MS = 3_600_000;
export const FAIR: BackgroundFaults = {
  lost: 0,
  late: 0,
  slow: 0,
  refused: 0,
  copiersOutlive: true,
  firstCopyMs: 200,
  skewMs: 0,
};

/** Two members and one service on the first, with no random faults. */
export const plain = (more: Partial<RegionScenario>): RegionScenario => ({
  seed: 1,
  members: 2,
  services: { shop: [1] },
  warmCopies: 1,
  hasDriver: false,
  backgroundFaults: FAIR,
  timeline: [],
  strikes: [],
  faultsEndMs: 30_000,
  ...more,
});

export const at = (
  atMs: number,
  what: RegionTimedEvent['what'],
  on: RegionTimedEvent['on'] = 'home',
  forMs: number = FOR_EVER_MS,
): RegionTimedEvent => ({ atMs, what, service: 'shop', on, forMs });

/** The home never hears of a revocation and dies. The only member left can read everything but the restrictions. */
export const REVOKED_UNHEARD: RegionScenario = plain({
  members: 3,
  timeline: [
    at(6_000, 'no-restrictions', 1),
    at(6_000, 'no-restrictions', 2, 40_000),
    at(7_000, 'revoke', 3),
    at(10_000, 'power-cut', 1),
    at(10_000, 'power-cut', 3),
  ],
  faultsEndMs: 55_000,
});

/** Draws a seed's scenario. Each seed uses only a few kinds of faults and commands, so that they often coincide. */
export function scenarioOf(seed: number): RegionScenario {
  const roll = dice(seed * 7_919 + 13);
  const members = roll.pick([2, 2, 2, 3, 3, 3, 4, 5]);
  const names = ['shop', 'wiki', 'forum'].slice(0, roll.pick([1, 1, 2, 3]));
  const faultsEndMs = roll.between(40_000, 150_000);
  const faults: readonly MachineFault[] = [
    roll.pick(FAULTS),
    roll.pick([...FAULTS, 'never-ready', 'never-ready']),
    ...FAULTS.filter(() => roll.hits(0.35)),
  ];
  const commands: readonly OperatorCommand[] = ['move', 'move', ...COMMANDS.filter(() => roll.hits(0.4))];
  const machine = (): number => roll.between(1, members);
  const timedEvent = (what: RegionTimedEvent['what']): RegionTimedEvent => ({
    atMs: roll.between(FIRST_FAULT_MS, faultsEndMs),
    what,
    service: roll.pick(names),
    on: roll.hits(0.6) ? 'home' : machine(),
    forMs: spanOf(roll),
  });
  const some = <T>(most: number, make: () => T): T[] => Array.from({ length: roll.between(0, most) }, make);
  return {
    seed,
    members,
    services: Object.fromEntries(names.map((name) => [name, roll.hits(0.15) ? [1, 2] : [machine()]])),
    warmCopies: roll.pick([0, 1, 1, 2]),
    hasDriver: roll.hits(0.5),
    backgroundFaults: {
      lost: roll.pick([0, 0, 0.02, 0.15]),
      late: roll.pick([0, 0, 0.02, 0.1]),
      slow: roll.pick([0, 0, 0.02, 0.1]),
      refused: roll.pick([0, 0, 0.02, 0.1]),
      copiersOutlive: roll.hits(0.5),
      firstCopyMs: roll.pick([100, 100, 2_000, 15_000]),
      skewMs: roll.pick([0, 0, 0, 3_600_000]),
    },
    timeline: [
      ...some(10, () => timedEvent(roll.pick(commands))),
      ...some(10, () => timedEvent('move')),
      ...some(4, () => timedEvent(roll.pick(faults))),
      ...some(2, () => ({ ...timedEvent('power-cut'), forMs: roll.pick([45_000, FOR_EVER_MS]) })),
    ],
    strikes: some(10, () => ({
      point: roll.between(1, roll.pick([200, 800])),
      what: roll.pick(['kill-daemon', 'kill-daemon', 'reboot', 'power-cut', roll.pick(faults), roll.pick(commands)]),
      forMs: spanOf(roll),
    })),
    faultsEndMs,
  };
}

const spanOf = (roll: Dice): number =>
  roll.hits(0.1) ? FOR_EVER_MS : roll.between(100, roll.pick([1_000, 5_000, 20_000, 60_000]));
