// The description of a sandbox, and the one function that turns it into bubblewrap's arguments.
import { outsideProfile } from './apparmor.ts';
import { type Mount, mountArguments } from './mounts.ts';
import { STEP_USER } from './places.ts';

type Namespace = 'net' | 'pid' | 'ipc' | 'uts' | 'cgroup-try';

/** The capabilities that a root daemon leaves to the sandbox's first program. Other daemons have none to leave. */
type Capabilities = { readonly only: readonly string[] } | { readonly except: readonly string[] };

export interface Sandbox {
  /** The namespaces that the sandbox does not share with the machine. It always has its own mounts. */
  readonly namespaces: readonly Namespace[];
  readonly capabilities: Capabilities;
  /**
   * The sandbox's whole file system, in any order. A deeper mount wins, and so does the later of two at the same path.
   */
  readonly mounts: readonly Mount[];
  /** By default the caller's working directory. */
  readonly cwd?: string;
  readonly step?: StepSettings;
}

/** A build step inherits nothing from the daemon: no variable, session, host name or user id. */
interface StepSettings {
  readonly environment: Readonly<Record<string, string>>;
  /** Whether the step has a user namespace, because the daemon is not root. */
  readonly mapsUser: boolean;
  /** Bubblewrap reports on the first descriptor, and reads a filter of system calls from the second. */
  readonly statusDescriptor: number;
  readonly seccompDescriptor: number | null;
}

export const NO_CAPABILITIES: Capabilities = { only: [] };

/** The capabilities needed to enter a directory of another user, and for `setpriv` to become that user. */
export const TO_CHANGE_USER = { only: ['DAC_READ_SEARCH', 'SETUID', 'SETGID'] } as const;

/**
 * The capabilities of a program that stays root. It must not undo the mounts, open a file or a disk behind them, or
 * change the kernel.
 */
export const CONFINED_ROOT: Capabilities = {
  except: ['SYS_ADMIN', 'DAC_READ_SEARCH', 'MKNOD', 'SYS_RAWIO', 'SYS_MODULE', 'SYS_BOOT', 'SYS_TIME'],
};

/** The usual separation: a program sees no other process, and has only a loopback unless it gets the network. */
export const separated = ({ hasNetwork = false } = {}): Pick<Sandbox, 'namespaces' | 'capabilities'> => ({
  namespaces: hasNetwork ? ['pid', 'ipc'] : ['pid', 'ipc', 'net'],
  capabilities: CONFINED_ROOT,
});

/** Bubblewrap's arguments for a sandbox that ends with the daemon. Pure. */
export function sandboxArguments({ namespaces, capabilities, mounts, cwd, step }: Sandbox): readonly string[] {
  return [
    '--die-with-parent',
    ...namespaces.map((name) => `--unshare-${name}`),
    ...capabilityArguments(capabilities),
    ...(step === undefined ? [] : stepArguments(step)),
    ...mountArguments(mounts),
    ...(cwd === undefined ? [] : ['--chdir', cwd]),
  ];
}

/** The argv prefix that runs a program in the sandbox. */
export const sandboxCommand = (bubblewrap: string, sandbox: Sandbox): readonly [string, ...string[]] => [
  ...outsideProfile(bubblewrap),
  ...sandboxArguments(sandbox),
  '--',
];

function capabilityArguments(capabilities: Capabilities): readonly string[] {
  if ('except' in capabilities) return capabilities.except.flatMap((name) => ['--cap-drop', `CAP_${name}`]);
  return ['--cap-drop', 'ALL', ...capabilities.only.flatMap((name) => ['--cap-add', `CAP_${name}`])];
}

function stepArguments({ environment, mapsUser, statusDescriptor, seccompDescriptor }: StepSettings): string[] {
  const { uid, gid } = STEP_USER;
  return [
    mapsUser ? ['--unshare-user', '--disable-userns', '--uid', `${uid}`, '--gid', `${gid}`] : [],
    ['--new-session', '--clearenv', '--hostname', 'sandbox', '--json-status-fd', `${statusDescriptor}`],
    seccompDescriptor === null ? [] : ['--seccomp', `${seccompDescriptor}`],
    ...Object.entries(environment).map(([name, value]) => ['--setenv', name, value]),
  ].flat();
}
