export type RuntimeCapability =
  /** The runtime gives a program a user of its own, if the binding names none. */
  | 'allocates-users'
  /** The runtime runs migrations itself, confined and never as root. So they need no sandbox of Idunn's. */
  | 'confines-tasks'
  /** The runtime gives a program a mount namespace, so writable paths need no bubblewrap. */
  | 'mounts'
  | 'runs-images';

/** What each value of `workload.driver` can do beyond running a program. */
const CAPABILITIES: Readonly<Record<string, readonly RuntimeCapability[]>> = {
  systemd: ['allocates-users', 'confines-tasks', 'mounts'],
  container: ['confines-tasks', 'mounts', 'runs-images'],
  compose: ['confines-tasks', 'mounts', 'runs-images'],
  kubernetes: ['confines-tasks', 'mounts', 'runs-images'],
};

export const runtimeHas = ({ driver }: { readonly driver: string }, capability: RuntimeCapability): boolean =>
  CAPABILITIES[driver]?.includes(capability) === true;
