import type { Plan } from '../model/plan.ts';

/** The columns of the table. The daemon's own machine, with the built-in drivers, refuses nothing and has no column. */
export const PLACES = {
  systemd: 'systemd',
  container: 'container',
  nomad: 'Nomad',
  compose: 'Compose project',
  agent: 'Linux agent',
  windows: 'Windows agent',
  cluster: 'cluster',
  region: 'region',
  haproxy: 'HAProxy',
  nginx: 'nginx',
  replicas: 'several replicas',
} as const;

/** Where or how a target runs, such as on an agent, in a cluster or behind nginx. Each place refuses some features. */
export type TargetPlace = keyof typeof PLACES;

const PLACE_OF_DRIVER: Readonly<Record<string, TargetPlace>> = {
  systemd: 'systemd',
  container: 'container',
  nomad: 'nomad',
  compose: 'compose',
  kubernetes: 'cluster',
  haproxy: 'haproxy',
  nginx: 'nginx',
  'nginx-stream': 'nginx',
};

/** The places of workload and route drivers. A built-in driver has none. */
export const placesOfDrivers = (...drivers: readonly (string | undefined)[]): readonly TargetPlace[] =>
  drivers.flatMap((driver) => PLACE_OF_DRIVER[driver ?? ''] ?? []);

/** The places of a machine with an agent. Whatever a Linux agent refuses, a Windows agent refuses too. */
export const placesOfAgent = (platform: 'linux' | 'windows' = 'linux'): readonly TargetPlace[] =>
  platform === 'windows' ? ['agent', 'windows'] : ['agent'];

const placesOf = (
  region: unknown,
  replicas: number,
  ...drivers: readonly (string | undefined)[]
): readonly TargetPlace[] => [
  ...(region === undefined ? [] : (['region'] as const)),
  ...placesOfDrivers(...drivers),
  ...(replicas > 1 ? (['replicas'] as const) : []),
];

/** The fields of a binding that choose places. Importing `Binding` would make a cycle. */
interface Choices {
  readonly region?: unknown;
  readonly replicas: number;
  readonly workload: { readonly driver: string };
  readonly route?: { readonly driver: string } | undefined;
}

/** The places that a binding chooses. Those of its machine are not among them: see `placesOfAgent`. */
export const placesOfBinding = ({ region, replicas, workload, route }: Choices): readonly TargetPlace[] =>
  placesOf(region, replicas, workload.driver, route?.driver);

export const placesOfPlan = ({ region, replicas = 1, launch, route }: Plan): readonly TargetPlace[] =>
  placesOf(region, replicas, launch.manager?.driver, route?.proxy?.driver);
