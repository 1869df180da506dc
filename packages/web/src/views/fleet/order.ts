import type { TargetHealth, TargetStatus } from '@idunn/client';

/** The order of the list: trouble first. */
export const HEALTHS: readonly TargetHealth[] = [
  'unhealthy',
  'degraded',
  'waiting',
  'unknown',
  'deploying',
  'healthy',
  'down',
  'never-run',
];

/** Idunn's own service, which every fleet has. */
export const OBSERVER = 'observer';

export type StopStatus = TargetStatus['freezes'][number];

export const isFleetWide = ({ clearedBy }: StopStatus): boolean => clearedBy.includes('--fleet');

function rankOf({ target, health, incidents, hold, freezes }: TargetStatus): number {
  const rank = target === OBSERVER && health === 'healthy' ? HEALTHS.length : HEALTHS.indexOf(health);
  const isMarked = incidents.length > 0 || [...freezes, hold].some((stop) => stop !== null && !isFleetWide(stop));
  return isMarked ? Math.min(rank, HEALTHS.indexOf('healthy') - 0.5) : rank;
}

/** Those that match, trouble first. `targets` come by name, and keep that order within a rank. */
export function listed(targets: readonly TargetStatus[], text: string, health: string | null): TargetStatus[] {
  const wanted = text.trim().toLowerCase();
  return targets
    .filter((one) => (health === null || one.health === health) && one.target.includes(wanted))
    .map((target) => ({ target, rank: rankOf(target) }))
    .sort((one, other) => one.rank - other.rank)
    .map(({ target }) => target);
}

export interface Relation {
  readonly dependent: string;
  /** A service, or the capability where no service of the fleet provides it. */
  readonly provider: string;
  readonly kind: string;
  readonly ready: boolean;
}

export interface Relations {
  readonly shown: readonly Relation[];
  readonly all: number;
}

/** At most `limit` of the relations that touch `wanted`, those of its first services first. */
export function relationsOf(
  targets: readonly TargetStatus[],
  wanted: readonly TargetStatus[],
  limit: number,
): Relations {
  const place = new Map(wanted.map(({ target }, index) => [target, index]));
  const placeOf = ({ dependent, provider }: Relation): number =>
    Math.min(place.get(dependent) ?? place.size, place.get(provider) ?? place.size);
  const all = targets
    .flatMap(({ target, dependencies = [] }) =>
      dependencies.map(({ provider, capability, kind, ready }) => ({
        dependent: target,
        provider: provider ?? `(${capability})`,
        kind,
        ready,
      })),
    )
    .filter((relation) => placeOf(relation) < place.size)
    .sort((one, other) => placeOf(one) - placeOf(other));
  const shown = all.slice(0, limit);
  // In an order that health does not change, so that the picture stays.
  shown.sort((one, other) => (one.dependent + one.provider < other.dependent + other.provider ? -1 : 1));
  return { shown, all: all.length };
}
