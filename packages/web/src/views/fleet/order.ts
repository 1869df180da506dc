import type { FleetStatus, TargetHealth, TargetStatus } from '@idunn/client';
import type { ListedApp } from './apps.ts';

/** The order of the list: worst first. */
export const HEALTHS: readonly TargetHealth[] = [
  'unhealthy',
  'degraded',
  'waiting',
  'unknown',
  'deploying',
  'healthy',
  'asleep',
  'down',
  'never-run',
];

/** Idunn's own service, which every fleet has. */
export const OBSERVER = 'observer';

/** The observer is listed only while it needs attention. */
export const isListed = ({ target, health, incidents }: TargetStatus): boolean =>
  target !== OBSERVER || incidents.length > 0 || !['healthy', 'deploying', 'never-run'].includes(health);

export type StopStatus = TargetStatus['freezes'][number];

export const isFleetWide = ({ clearedBy }: StopStatus): boolean => clearedBy.endsWith(' --fleet');

/**
 * For each service, the others that a running batch deploys first. Until they are done, the service has no transaction
 * that shows it is waiting.
 */
export type Ahead = ReadonlyMap<string, readonly string[]>;

export function aheadIn(batches: FleetStatus['batches'] = []): Ahead {
  const entries = batches.flatMap(({ state, targets }) => {
    const unfinished = new Set(targets.filter((step) => step.state !== 'ended').map(({ target }) => target));
    return targets
      .filter((step) => state === 'running' && step.state === 'waiting' && step.kind === 'up')
      .map(({ target, after }) => [target, after.filter((other) => unfinished.has(other))] as const);
  });
  return new Map(entries.filter(([, others]) => others.length > 0));
}

/** The service was requested and never taken down, yet nothing runs: its first deployment did not succeed. */
export const isNotUp = ({ health, desired, down, away }: TargetStatus): boolean =>
  health === 'down' && desired === 'up' && down === undefined && away === undefined;

function needsAttention(status: TargetStatus, ahead: Ahead): boolean {
  const { target, health, incidents, hold, freezes, maintenance, failed, dependencies = [] } = status;
  const isStopped = [...freezes, hold].some((stop) => stop !== null && !isFleetWide(stop));
  const waits = health === 'waiting' || ahead.has(target) || dependencies.some(({ ready }) => !ready);
  return isStopped || waits || incidents.length > 0 || Boolean(maintenance ?? failed) || isNotUp(status);
}

function rankOf({ status, health, parts }: ListedApp, ahead: Ahead): number {
  const rank = status.target === OBSERVER && health === 'healthy' ? HEALTHS.length : HEALTHS.indexOf(health);
  const isMarked = [status, ...parts].some((service) => needsAttention(service, ahead));
  // An app that needs attention sorts before every healthy one.
  return isMarked ? Math.min(rank, HEALTHS.indexOf('healthy') - 0.5) : rank;
}

/** The matching apps, those with problems first. They keep their order within a rank. */
export function listed(apps: readonly ListedApp[], ahead: Ahead, text: string, health: string | null): ListedApp[] {
  const wanted = text.trim().toLowerCase();
  return apps
    .filter((app) => health === null || app.health === health)
    .filter(({ status, parts, previews }) => [status, ...parts, ...previews].some((one) => one.target.includes(wanted)))
    .map((app) => ({ app, rank: rankOf(app, ahead) }))
    .sort((one, other) => one.rank - other.rank)
    .map(({ app }) => app);
}

export interface Relation {
  readonly dependent: string;
  /** The providing service's name, or the capability in parentheses if no service of the fleet provides it. */
  readonly provider: string;
  readonly kind: string;
  readonly ready: boolean;
}

export interface Relations {
  readonly shown: readonly Relation[];
  readonly all: number;
}

/** At most `limit` relations that involve `wanted`. Those of services earlier in `wanted` take priority. */
export function relationsOf(
  targets: readonly TargetStatus[],
  ahead: Ahead,
  wanted: readonly TargetStatus[],
  limit: number,
): Relations {
  const priorities = new Map(wanted.map(({ target }, index) => [target, index]));
  const priorityOf = ({ dependent, provider }: Relation): number =>
    Math.min(priorities.get(dependent) ?? priorities.size, priorities.get(provider) ?? priorities.size);
  // The graph omits dependencies within one app, because the app's card already shows its parts.
  const owners = new Map(targets.map(({ target, partOf }) => [target, partOf ?? target]));
  const all = targets
    .flatMap(({ target: dependent, dependencies = [] }): Relation[] => [
      ...dependencies.map(({ provider, capability, kind, ready }) => ({
        dependent,
        provider: provider ?? `(${capability})`,
        kind,
        ready,
      })),
      ...(ahead.get(dependent) ?? [])
        .filter((other) => !dependencies.some(({ provider }) => provider === other))
        .map((provider) => ({ dependent, provider, kind: 'waits for', ready: true })),
    ])
    .filter(({ dependent, provider }) => owners.get(dependent) !== owners.get(provider))
    .filter((relation) => priorityOf(relation) < priorities.size)
    .sort((one, other) => priorityOf(one) - priorityOf(other));
  const shown = all.slice(0, limit);
  // Sort independently of health, so that the graph's layout stays stable.
  shown.sort((one, other) => (one.dependent + one.provider < other.dependent + other.provider ? -1 : 1));
  return { shown, all: all.length };
}
