// Reads from the status of a project how each of its containers is doing. Pure.
import type { DeepReadonly, TargetStatus } from '@idunn/client';
import type { ProcessFacts } from '../process-facts.ts';

type Status = DeepReadonly<Pick<TargetStatus, 'project' | 'transaction'>>;
type Container = NonNullable<Status['project']>['containers'][number];

export const areContainersUnseen = ({ project }: Status): boolean => project?.unknownBecause !== undefined;

/** `restarted` is how often the engine has restarted the service. Returns `null` if that is no project. */
export function containerFacts({ project, transaction }: Status, restarted: number): readonly ProcessFacts[] | null {
  if (project === undefined) return null;
  // The engine restarts a project when its first website has exited. Without one, it does when all containers have.
  const website = project.containers.find(({ isWebsite }) => isWebsite);
  return project.containers
    .flatMap((one) => ofContainer(one, (website ?? one) === one ? restarted : 0) ?? [])
    .map((facts) => ({ ...facts, isRestarting: transaction?.kind === 'continuity' }));
}

function ofContainer(container: Container, restarted: number): ProcessFacts | null {
  const { name: id, service: name, state, restarts, stops = 0, exitCode, trouble, since, isOneOff } = container;
  // A one-off is meant to exit, and its failure has already failed the deployment.
  if (since === null || state === 'unknown' || isOneOff) return null;
  const isRunning = exitCode === null;
  return {
    id,
    name,
    noun: 'container',
    isRunning,
    // An operator who stops a container sees it come back, and may well stop it again.
    exits: Math.max(0, Math.max(restarts + Number(!isRunning), restarted) - stops),
    hasFailed: exitCode === 0 ? false : restarted > stops || (trouble !== null && (!isRunning || restarts > 0)),
    how: isRunning ? null : `exited with code ${exitCode}`,
    sinceMs: Date.parse(since),
  };
}
