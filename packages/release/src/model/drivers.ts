// What a plan says to a driver other than the built-in ones. A plan for those has none of it, and keeps its digest.

import type { ContainerContract, NomadContract, SystemdSettings } from '@idunn/schemas/plan-types';

/** Who starts and holds a program in the daemon's place. */
export type ManagerContract = SystemdContract | ContainerContract | NomadContract;

/** A transient unit for each activation. */
export type SystemdContract = Omit<SystemdSettings, 'relaxed'> & { readonly relaxed: readonly Protection[] };

/** What a unit has unless its binding names it in `workload.relax`. */
export const PROTECTIONS = [
  'protect-system',
  'protect-home',
  'protect-kernel',
  'protect-proc',
  'private-tmp',
  'private-devices',
  'system-call-filter',
  'address-families',
  'restrict-namespaces',
] as const;
export type Protection = (typeof PROTECTIONS)[number];
