import { access, constants, readFile } from 'node:fs/promises';

const own = /^0::(.*)$/m.exec(await readFile('/proc/self/cgroup', 'utf8'))?.[1];
const mount = /^\S+ (\S+) cgroup2 /m.exec(await readFile('/proc/mounts', 'utf8'))?.[1];

/** Why a target of several processes cannot run on this machine; `false` where it can. */
export const needsGroups: string | false = await access(`${mount}${own}`, constants.W_OK).then(
  () => false as const,
  () => 'no control group can be made here',
);
