// Decides who the root of a container is on this machine.
import { readFileSync } from 'node:fs';
import type { ContainerContract } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { FileOwner } from '@idunn/system/files';
import { firstIdOf, HIGHEST_USER, RANGE_IDS, type SubordinateIds, subordinateIds } from '@idunn/system/user/id-range';
import type { EngineSecurity } from './model.ts';

export interface MachineIds {
  /** The entries of /etc/subuid and /etc/subgid. */
  readonly taken: SubordinateIds;
  /** The ids that exist. A machine that is a container itself has only a few. */
  readonly present: SubordinateIds;
}

export const machineIds = (): MachineIds => ({
  taken: [...subordinateIds('/etc/subuid'), ...subordinateIds('/etc/subgid')],
  present: [...readFileSync('/proc/self/uid_map', 'utf8').matchAll(/(\d+) +\d+ +(\d+)/g)].map(([, first, count]) => [
    Number(first),
    Number(count),
  ]),
});

interface RootRequest {
  readonly target: string;
  readonly root: NonNullable<ContainerContract['root']>;
  /** The id of the service's user; `undefined` under a daemon that is not root. */
  readonly user: number | undefined;
  readonly startsAsRoot: boolean;
}

/** The machine's ids for the container's root. `null`: the image runs as the service's user. */
export function rootOf(
  { target, root, user, startsAsRoot }: RootRequest,
  { isPodman, isRootless, remap }: Pick<EngineSecurity, 'isPodman' | 'isRootless' | 'remap'>,
  machine: MachineIds,
): Outcome<FileOwner | null> {
  // Rootless Docker or Podman already maps the root of each container to its own user.
  if (isRootless) return ok(null);
  const without = (because: string, remedy: string): Outcome<null> => {
    const reason = `The image of ${target} starts as root, which cannot be kept apart from the machine’s: ${because}.`;
    return startsAsRoot ? refused(refusal('container-root-unmapped', reason, { remedy })) : ok(null);
  };
  if (user === undefined) {
    return without('Idunn is not root, and the engine is', 'Run Idunn as root, or give it a rootless engine.');
  }
  if (remap !== null) return ok(remap);
  if (root === 'unmapped') return ok({ uid: 0, gid: 0 });
  const allow =
    `run idunn up ${target} --allow-root. The image then runs as with a plain docker run: its root is the machine’s ` +
    'root, so whatever breaks out of the container has the whole server.';
  if (!isPodman) return without('Docker maps no ids', `Use Podman, or Docker’s userns-remap. Or ${allow}`);
  if (user > HIGHEST_USER) {
    return without(`the id of workload.user is above ${HIGHEST_USER}`, `Name a system user there. Or ${allow}`);
  }
  const [first, end] = [firstIdOf(user), firstIdOf(user) + RANGE_IDS];
  if (!machine.present.some(([from, count]) => from <= first && end <= from + count)) {
    return without('this machine is a container with too few ids', `To go on, ${allow}`);
  }
  if (machine.taken.some(([from, count]) => from < end && first < from + count)) {
    const because = `/etc/subuid or /etc/subgid gives away some of its ids, ${first} to ${end - 1}`;
    return without(because, `Move or shorten that entry. Or ${allow}`);
  }
  return ok({ uid: first, gid: first });
}
