import type { ProjectContract } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { InspectedContainer } from '../inspected.ts';
import { serviceOf } from './containers.ts';
import { nameAmong } from './describe.ts';

/**
 * The container that a command runs in: the named one, else the website's, else the only one. Of two versions of the
 * website, the one with the id `serving` is chosen. Pure.
 */
export function chooseContainer(
  target: string,
  containers: readonly InspectedContainer[],
  outline: Pick<ProjectContract, 'services' | 'website'> | null,
  requestedName: string | undefined,
  serving?: string,
): Outcome<InspectedContainer> {
  const services = outline?.services ?? [];
  const longRunning = services.filter(({ isOneOff }) => !isOneOff);
  const name =
    requestedName ?? outline?.website?.service ?? (longRunning.length === 1 ? longRunning[0]?.name : undefined);
  const ofService = containers.filter((candidate) => serviceOf(candidate) === name);
  // The name is either a service's, or that of one numbered container, such as `web-2`.
  const matching =
    ofService.length > 0 ? ofService : containers.filter((candidate) => nameAmong(containers, candidate) === name);
  const alive = matching.filter(({ State }) => State.Pid > 0);
  const running = alive.find(({ Id }) => Id === serving) ?? alive[0];
  if (running !== undefined) return ok(running);

  if (matching.length > 0 || services.some((candidate) => candidate.name === name)) {
    const remedy = `Run idunn status ${target} and idunn logs ${target} ${name} to see why.`;
    return refused(refusal('exec-not-serving', `The container ${name} of ${target} is not running.`, { remedy }));
  }

  const names = containers.map((candidate) => nameAmong(containers, candidate));
  const problem = name === undefined ? 'has several containers and no website' : `has no container ${name}`;
  const example = names[containers.findIndex(({ State }) => State.Pid > 0)] ?? 'CONTAINER';
  const remedy = `Name one of them, as in: idunn exec ${target} ${example} -- COMMAND`;
  return refused(refusal('container-unknown', `${target} ${problem}. It has ${names.join(', ')}.`, { remedy }));
}
