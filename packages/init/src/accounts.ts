import { digestJson } from '@idunn/kernel';

/** A name for a target's user that no other target of any fleet gets. */
export const uniqueUser = (fleet: string, target: string): string =>
  `idunn-${target.replaceAll(/[^a-z0-9-]/g, '-').slice(0, 17)}-${digestJson([fleet, target]).slice(-6)}`;

/** The argv that creates a user who cannot log in. `group`: an existing one, or `null` for one of its own name. */
export function useradd(name: string, group: string | null): ['useradd', ...string[]] {
  const groups = group === null || group === name ? ['--user-group'] : ['--gid', group];
  return ['useradd', '--system', ...groups, '--home-dir', '/nonexistent', '--shell', '/usr/sbin/nologin', name];
}
