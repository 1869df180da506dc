export type RuntimeCapability =
  /** The runtime gives a program a user of its own, if the binding names none. */
  | 'allocates-users'
  /** The runtime runs migrations itself, confined and never as root. So they need no sandbox of Idunn's. */
  | 'confines-tasks'
  /** The runtime gives a program a mount namespace, so writable paths need no bubblewrap. */
  | 'mounts'
  | 'runs-images'
  /** The runtime finds the data that a container has written outside its stores. */
  | 'finds-own-data'
  /** The runtime starts the processes in place of Idunn, and creates their control groups. */
  | 'manages-processes'
  /** No program sees the files of its release, so not even root can change them. */
  | 'hides-release'
  /**
   * The runtime builds or pulls a release's images and keeps them. The release only names them. A build asks the
   * runtime each time, because only its cache knows what has changed.
   */
  | 'keeps-images'
  /** A build sees the commit's Git history and tags. */
  | 'builds-from-history'
  /** A service may have several process types that each take requests. So it names the one behind each website. */
  | 'several-websites'
  /** Each process type has its own number of containers. */
  | 'scales-process-types'
  /** The service's containers reach a link by its name and port, through a relay that logs in for them. */
  | 'relays-links';

/** What each value of `workload.driver` can do beyond running a program. */
const CAPABILITIES: Readonly<Record<string, readonly RuntimeCapability[]>> = {
  systemd: ['allocates-users', 'confines-tasks', 'mounts', 'manages-processes'],
  container: ['confines-tasks', 'mounts', 'runs-images', 'finds-own-data', 'manages-processes'],
  nomad: ['manages-processes'],
  compose: [
    'confines-tasks',
    'mounts',
    'runs-images',
    'finds-own-data',
    'manages-processes',
    'hides-release',
    'keeps-images',
    'builds-from-history',
    'several-websites',
    'scales-process-types',
    'relays-links',
  ],
  kubernetes: ['confines-tasks', 'mounts', 'runs-images', 'manages-processes', 'hides-release'],
};

export const runtimeHas = ({ driver }: { readonly driver: string }, capability: RuntimeCapability): boolean =>
  CAPABILITIES[driver]?.includes(capability) === true;

/** Like `runtimeHas`, for the runtime that a plan's launch names. */
export const launchHas = (
  launch: { readonly manager?: { readonly driver: string } } | undefined,
  capability: RuntimeCapability,
): boolean => launch?.manager !== undefined && runtimeHas(launch.manager, capability);
