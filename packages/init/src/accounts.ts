import { digestJson } from '@idunn/kernel';

/** A user name for a target that is unique across all targets and fleets. */
export const uniqueUser = (fleet: string, target: string): string =>
  `idunn-${target.replaceAll(/[^a-z0-9-]/g, '-').slice(0, 17)}-${digestJson([fleet, target]).slice(-6)}`;

/**
 * The argv that creates a user who cannot log in. `group`: an existing group, or `null` for one with the user's name.
 */
export function useradd(name: string, group: string | null): ['useradd', ...string[]] {
  const groups = group === null || group === name ? ['--user-group'] : ['--gid', group];
  return ['useradd', '--system', ...groups, '--home-dir', '/nonexistent', '--shell', '/usr/sbin/nologin', name];
}
