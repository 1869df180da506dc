// The plan's settings for drivers other than the built-in ones. A plan for the built-in drivers has none of them, so
// its digest is unaffected.

import type {
  ContainerContract,
  KubernetesContract,
  NomadContract,
  ProjectContract,
  SystemdSettings,
} from '@idunn/schemas/plan-types';

/** The external manager that starts and supervises a program instead of the daemon. */
export type ManagerContract =
  SystemdContract | ContainerContract | NomadContract | KubernetesContract | ProjectContract;

/** The managers that run a program on one machine. */
export type MachineManager = Exclude<ManagerContract, KubernetesContract | ProjectContract>['driver'];

/** A transient unit for each activation. */
export type SystemdContract = Omit<SystemdSettings, 'relaxed'> & { readonly relaxed: readonly Protection[] };

/** The protections that a unit has, unless its binding lists them in `workload.relax`. */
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

/** The settings of a launch in a container, or `null`. */
export const containerOf = ({ manager }: { readonly manager?: ManagerContract }): ContainerContract | null =>
  manager?.driver === 'container' ? manager : null;
