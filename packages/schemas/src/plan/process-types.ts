// A process type is a named process of a service: the main program of a recipe, its `[[process]]` or `[[job]]`, or a
// service of a compose file. Code that lists, names or limits processes reads them here, whatever runs them.
import type {
  ContainerContract,
  KubernetesContract,
  NomadContract,
  ProjectContract,
  SystemdSettings,
} from './types.ts';

export interface ProcessType {
  readonly name: string;
  /** `main`: the program or container behind the route. `one-off`: it runs to its end in each deployment. */
  readonly role: 'main' | 'worker' | 'one-off' | 'job';
  /**
   * The process type has a container of its own, with its own limits. Otherwise it runs in the main program's process
   * tree.
   */
  readonly hasContainer: boolean;
  /** The ready-made image that its container runs; `null` for a built image, and without a container. */
  readonly image: string | null;
  /** The binding's limits that apply to it. */
  readonly limits: { readonly memoryBytes: number | null; readonly cpuMillis: number | null };
  /** The ports that it publishes beside the route. */
  readonly ports: readonly {
    readonly port: number;
    readonly listen: { readonly host: string; readonly port: number };
  }[];
}

/** The name of a recipe's main program in logs. */
export const MAIN_PROCESS = 'main';

type OtherManager = Pick<SystemdSettings | ContainerContract | NomadContract | KubernetesContract, 'driver'>;
type Managed = { readonly manager?: ProjectContract | OtherManager };

type Limits = { readonly memoryBytes: number | null; readonly cpuMillis?: number | null };

/** The part of a launch that says which processes it has. */
interface Launch extends Managed {
  readonly limits: Limits;
  readonly companions?: readonly { readonly name: string }[];
  readonly jobs?: readonly { readonly id: string }[];
}

/** The outline of a launch's Compose project; `null` for any other launch. */
export const projectOf = (launch: Managed | undefined): ProjectContract | null =>
  launch?.manager?.driver === 'compose' ? launch.manager : null;

/** A static release has no launch, and so no process. */
export function processTypesOf(launch: Launch | undefined): readonly ProcessType[] {
  if (launch === undefined) return [];
  const project = projectOf(launch);
  return project === null ? ofRecipe(launch) : ofProject(project);
}

function ofRecipe({ limits: { memoryBytes, cpuMillis = null }, companions = [], jobs = [] }: Launch): ProcessType[] {
  const shared = { hasContainer: false, image: null, limits: { memoryBytes, cpuMillis }, ports: [] };
  return [
    { ...shared, name: MAIN_PROCESS, role: 'main' },
    ...companions.map(({ name }): ProcessType => ({ ...shared, name, role: 'worker' })),
    ...jobs.map(({ id }): ProcessType => ({ ...shared, name: id, role: 'job' })),
  ];
}

const ofProject = ({ services, website, limits, ports }: ProjectContract): ProcessType[] =>
  services.map(({ name, image, isOneOff }) => ({
    name,
    role: name === website?.service ? 'main' : isOneOff ? 'one-off' : 'worker',
    hasContainer: true,
    image,
    limits: limits?.[name] ?? { memoryBytes: null, cpuMillis: null },
    ports: ports.filter(({ service }) => service === name),
  }));

/** The process types that have containers of their own. */
export function containersOf(launch: Managed | undefined): readonly ProcessType[] {
  const project = projectOf(launch);
  return project === null ? [] : ofProject(project);
}

/** The binding's grants that the containers use, such as `host-path:/srv/media` (I11). */
export const containerGrantsOf = (launch: Managed | undefined): readonly string[] => projectOf(launch)?.grants ?? [];

/** The name of what runs outside Idunn, and gives its data and ports to the first deployment. */
export const takeOverOf = (launch: Managed | undefined): string | undefined => projectOf(launch)?.takeOver;

/** Tells apart runs of one commit with different images. `undefined` if the commit alone decides what runs. */
export const imagesMarkOfLaunch = (launch: Managed | undefined): string | undefined => projectOf(launch)?.imagesMark;
