// What the exit of a container means while its project serves. Pure.
import type { ProjectContainer } from '../run/engine-api.ts';
import { isFirstWebsite, type ServiceOutline } from '../run/outline.ts';
import { closureOf, policyRestarts } from '../run/services.ts';
import type { RunningProject } from './notes.ts';

export interface ObservedExit extends Pick<ProjectContainer, 'exitCode' | 'wasOutOfMemory'> {
  /** Whether Idunn saw the container exit without anybody having sent it a signal. */
  readonly endedByItself: boolean;
  /** The same program has completed before. */
  readonly hasCompletedBefore: boolean;
  readonly restarts: number;
}

/** What to do about an exited container. `left` means that it failed, and the compose file says not to restart it. */
export type ExitVerdict = 'completed' | 'left' | 'restart';

export function verdictOn(
  { isOneOff, policy, isFurtherWebsite }: Pick<ServiceOutline, 'isOneOff' | 'policy' | 'isFurtherWebsite'>,
  facts: ObservedExit,
): ExitVerdict {
  const { exitCode, wasOutOfMemory, endedByItself, hasCompletedBefore, restarts } = facts;
  if (isOneOff) return exitCode === 0 ? 'completed' : 'left';
  // Like the first website, a further one comes back whatever its policy says (I9).
  if (isFurtherWebsite || policyRestarts(policy, exitCode, restarts)) return 'restart';
  if (exitCode === 0 && (endedByItself || hasCompletedBefore)) return 'completed';
  return !endedByItself || wasOutOfMemory || policy.when === 'unset' ? 'restart' : 'left';
}

/** The first website's container, and those whose namespaces it joins. The activation ends with any of them. */
export function vitalContainers({ services, containers }: RunningProject): RunningProject['containers'] {
  const website = services.filter(isFirstWebsite).map(({ name }) => name);
  const vital = closureOf(website, (name) => services.find((one) => one.name === name)?.joins ?? []);
  return [...vital].flatMap((name) => containers.find(({ service }) => service === name) ?? []);
}

export interface ContainerEnding {
  readonly service: string;
  /** The container, or `undefined` if it has been removed. */
  readonly container: ProjectContainer | undefined;
}

/**
 * Returns the container whose exit or removal has ended the activation, or `null` while the activation lives. A removal
 * counts, because only a new start can create the container again. `verdicts` has the verdict on each exited container,
 * by id.
 */
export function endingOf(
  running: RunningProject,
  containers: readonly ProjectContainer[],
  verdicts: ReadonlyMap<string, ExitVerdict>,
): ContainerEnding | null {
  const vital = vitalContainers(running);
  const isIdle = !containers.some(({ isRunning }) => isRunning);
  for (const started of [...vital, ...running.containers]) {
    const container = containers.find(({ id }) => id === started.id);
    const isOneOff = running.services.some(({ name, isOneOff: is }) => is && name === started.service);
    const shouldRun = !isOneOff && (verdicts.get(started.id) ?? 'restart') === 'restart';
    if (container?.isRunning === true) continue;
    // A vital container always ends the activation. Any other does so only if it should be running, and either it was
    // removed or no container runs any more.
    if (vital.includes(started) || (shouldRun && (isIdle || container === undefined)))
      return { service: started.service, container };
  }
  return null;
}
