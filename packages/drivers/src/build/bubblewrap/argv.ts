import {
  emptied,
  MADE_FILES,
  type Mount,
  NO_CAPABILITIES,
  OWN_PROC_AND_DEV,
  PLACES,
  readOnly,
  type Sandbox,
  type Shown,
  STEP_USER,
  TO_CHANGE_USER,
  writable,
} from '@idunn/system';

/** Descriptors that bubblewrap is started with, beyond the standard three. */
export const DESCRIPTORS = { words: 3, status: 4, seccomp: 5, made: 6 } as const;

/**
 * How a build step drops its privileges. `root`: the sandbox is made by root, and the program is started as an
 * unprivileged user of the machine. `user-namespace`: the sandbox is made in a user namespace of Idunn's own user.
 */
export type Privilege = 'root' | 'user-namespace';

export interface SandboxContext {
  readonly privilege: Privilege;
  readonly shown: readonly Shown[];
  readonly devices?: { readonly paths: readonly string[]; readonly groups: readonly number[] };
  /** Host directories of the stage. */
  readonly stage: { readonly tree: string; readonly inputs: string; readonly home: string; readonly temporary: string };
  /** Relative to the tree; empty for the tree itself. */
  readonly directory: string;
  readonly environment: Readonly<Record<string, string>>;
  /** Whether a seccomp filter is passed on its descriptor. */
  readonly filtered: boolean;
}

/** The sandbox of a build step. It can write only to its stage. */
export function stepSandbox(context: SandboxContext): Sandbox {
  const { privilege, shown, stage, directory, environment, filtered } = context;
  const devices = context.devices?.paths ?? [];
  return {
    namespaces: ['pid', 'ipc', 'net', 'uts', 'cgroup-try'],
    capabilities: privilege === 'root' ? TO_CHANGE_USER : NO_CAPABILITIES,
    mounts: [
      emptied('/'),
      writable(PLACES.temporary, stage.temporary),
      ...shown,
      ...Object.keys(MADE_FILES).map(
        (destination, index): Mount => ({ kind: 'text', descriptor: DESCRIPTORS.made + index, destination }),
      ),
      ...OWN_PROC_AND_DEV,
      ...devices.map((path): Mount => ({ kind: 'with-devices', source: path, destination: path })),
      writable(PLACES.tree, stage.tree),
      writable(PLACES.home, stage.home),
      readOnly(PLACES.inputs, stage.inputs),
    ],
    cwd: directory === '' ? PLACES.tree : `${PLACES.tree}/${directory}`,
    step: {
      environment,
      mapsUser: privilege === 'user-namespace',
      statusDescriptor: DESCRIPTORS.status,
      seccompDescriptor: filtered ? DESCRIPTORS.seccomp : null,
    },
  };
}

/** The command prefix that drops the remaining privileges and all capabilities. */
export function becomeNobody(privilege: Privilege, groups: readonly number[] = []): readonly string[] {
  if (privilege === 'user-namespace') return [];
  const { uid, gid } = STEP_USER;
  const further = groups.length === 0 ? '--clear-groups' : `--groups=${groups.join(',')}`;
  return ['/usr/bin/setpriv', '--reuid', `${uid}`, '--regid', `${gid}`, further, '--inh-caps=-all', '--'];
}

/**
 * The command prefix that limits processes in a user namespace, which the kernel counts separately since 5.14. `limit`
 * is `null` if a control group enforces it, or if there is none.
 */
export const countProcesses = (limit: number | null): readonly string[] =>
  limit === null ? [] : ['/usr/bin/prlimit', `--nproc=${limit}:${limit}`, '--'];
