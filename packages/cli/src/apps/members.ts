// Finds the parts that a command on an app also affects, and summarizes what happened to them.
import type { BatchTarget, TargetStatus } from '@idunn/client';
import type { Context } from '../context.ts';

export type AppPart = NonNullable<TargetStatus['parts']>[number] & {
  readonly isRunning: boolean;
  /** The part runs now, or ran until it was taken down. */
  readonly hasServed: boolean;
};

type ServiceStatus = Pick<TargetStatus, 'target' | 'parts' | 'admitted' | 'static' | 'down'>;

/** The parts of these services, without those that the caller may not see. */
function partsAmong(fleet: readonly ServiceStatus[], apps: readonly string[]): AppPart[] {
  const parts = fleet.flatMap(({ target, parts: own = [] }) => (apps.includes(target) ? own : []));
  return parts.flatMap((part) => {
    const view = fleet.find(({ target }) => target === part.target);
    const isRunning = Boolean(view?.admitted ?? view?.static ?? view?.down?.asleep);
    return view === undefined ? [] : { ...part, isRunning, hasServed: isRunning || view.down !== undefined };
  });
}

/** Reads the parts of these apps. A tenant or a deploy-only key gets none, because it acts on one service at a time. */
export async function readParts(
  { client, isTenant, environment }: Context,
  apps: readonly string[],
): Promise<AppPart[]> {
  if (isTenant) return [];
  const first = await client.status(apps.length === 1 ? apps[0] : undefined);
  if (!first.ok || first.value.targets.every(({ parts }) => parts === undefined)) return [];
  for (const file of new Set(first.value.faults.map((fault) => fault.file))) {
    environment.err.write(`warning: ${file} has a fault. If it binds a part of the app, that part is left out.\n`);
  }
  const fleetStatus = apps.length === 1 ? await client.status() : first;
  return fleetStatus.ok ? partsAmong(fleetStatus.value.targets, apps) : [];
}

/** Whether the part is a running server. An app's deployment starts its servers, but never restarts one. */
export const staysAsItIs = ({ server, isRunning }: AppPart): boolean => server !== undefined && isRunning;

/** Lists which members of an app were deployed. They are deployed separately, so their outcomes can differ. */
export function movedLine(
  ended: readonly Pick<BatchTarget, 'target' | 'outcome'>[],
  staying: readonly string[],
): string {
  const all = [...ended, ...staying.map((target) => ({ target, outcome: 'unchanged' }))];
  const labelOf = (outcome: string | null): string =>
    outcome === 'admitted' ? 'Deployed' : outcome === 'unchanged' ? 'Left running' : 'Not deployed';
  const groups = Map.groupBy(all, ({ outcome }) => labelOf(outcome));
  const lists = [...groups].map(([label, some]) => `${label}: ${some.map(({ target }) => target).join(', ')}.`);
  const isHalfWay = groups.has('Deployed') && groups.has('Not deployed');
  return [...lists, ...(isHalfWay ? ['What was deployed is not rolled back.'] : [])].join(' ');
}
