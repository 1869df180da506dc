import type { LaunchContract } from './plan.ts';

/** Whether the program's manager allocates its users. The plan then has no `identity`. */
export const hasDynamicUser = ({ manager }: LaunchContract): boolean =>
  manager?.driver === 'systemd' && manager.dynamicUser;

/** Whether the program runs as a different user from the daemon. */
export const hasOwnUser = (launch: LaunchContract): boolean => launch.identity !== undefined || hasDynamicUser(launch);
