import { dirname } from 'node:path';
import { MADE_FILES, PLACES, STEP_USER } from '../../system/sandbox/places.ts';
import { isBelow, type Shown } from '../../system/sandbox/view.ts';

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

/** Bubblewrap's arguments. They are passed through a pipe, so that no environment value appears in a command line. */
export function sandboxWords(context: SandboxContext): string[] {
  const { privilege, shown, stage, directory, environment, filtered } = context;
  const devices = context.devices?.paths ?? [];
  const environmentWords = Object.entries(environment).map(([name, value]) => ['--setenv', name, value]);
  const made = Object.keys(MADE_FILES).map((path, index) => [
    '--perms',
    '0444',
    '--ro-bind-data',
    String(DESCRIPTORS.made + index),
    path,
  ]);
  return [
    separation(privilege),
    ['--die-with-parent', '--new-session', '--clearenv', '--hostname', 'sandbox'],
    ['--json-status-fd', String(DESCRIPTORS.status)],
    filtered ? ['--seccomp', String(DESCRIPTORS.seccomp)] : [],
    ...environmentWords,
    // First, because the tools of a fleet in /tmp are mounted inside it.
    ['--bind', stage.temporary, PLACES.temporary],
    directories([...shown.map(({ destination }) => destination), ...Object.keys(MADE_FILES), PLACES.tree]),
    ...shown.map(shownWords),
    ...made,
    ['--proc', '/proc', '--dev', '/dev', '--perms', '1777', '--tmpfs', '/dev/shm'],
    directories(devices),
    ...devices.map((path) => ['--dev-bind', path, path]),
    ['--remount-ro', '/dev'],
    ['--bind', stage.tree, PLACES.tree],
    ['--bind', stage.home, PLACES.home],
    ['--ro-bind', stage.inputs, PLACES.inputs],
    ['--remount-ro', '/', '--chdir', directory === '' ? PLACES.tree : `${PLACES.tree}/${directory}`],
  ].flat();
}

/** Creates the parent directories of the mount points, which bubblewrap would make accessible only to its own user. */
function directories(places: readonly string[]): readonly string[] {
  const above = new Set<string>();
  for (const place of places) for (let at = dirname(place); at !== '/'; at = dirname(at)) above.add(at);
  const mounted = (path: string): boolean => places.some((place) => isBelow(path, place));
  return [...above]
    .filter((path) => !mounted(path))
    .toSorted()
    .flatMap((path) => ['--perms', '0755', '--dir', path]);
}

function separation(privilege: Privilege): readonly string[] {
  switch (privilege) {
    case 'root':
      return [...NAMESPACES, '--cap-drop', 'ALL', ...KEPT_FOR_A_MOMENT.flatMap((name) => ['--cap-add', name])];
    case 'user-namespace':
      return [
        '--unshare-all',
        '--unshare-user',
        '--disable-userns',
        '--cap-drop',
        'ALL',
        '--uid',
        String(STEP_USER.uid),
        '--gid',
        String(STEP_USER.gid),
      ];
  }
}

const NAMESPACES = ['--unshare-ipc', '--unshare-pid', '--unshare-net', '--unshare-uts', '--unshare-cgroup-try'];

/**
 * Needed to enter the tree, which only its user can access, and for `becomeNobody`, which then drops all capabilities.
 */
const KEPT_FOR_A_MOMENT = ['CAP_DAC_READ_SEARCH', 'CAP_SETUID', 'CAP_SETGID'];

function shownWords(shown: Shown): readonly string[] {
  switch (shown.kind) {
    case 'read-only':
      return ['--ro-bind', shown.source, shown.destination];
    case 'link':
      return ['--symlink', shown.target, shown.destination];
    case 'cover':
      return shown.what === 'file'
        ? ['--ro-bind', '/dev/null', shown.destination]
        : ['--perms', '0755', '--tmpfs', shown.destination, '--remount-ro', shown.destination];
  }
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
