import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { whyUnable } from '../../../system/sandbox/unable.ts';

/** How long a trial of the sandbox may take, in milliseconds. */
const TRIAL_MS = 10_000;

/** Bubblewrap's `/dev/shm` is writable only by its caller, but under a root daemon the program has another user. */
export const READ_ONLY_MACHINE = '--ro-bind / / --dev /dev --chmod 1777 /dev/shm --proc /proc'.split(' ');

/** The paths that a rehearsal sees in its sandbox. */
export interface SandboxView {
  /** Mounted over the live state, which is then unreachable from inside. */
  readonly copy: string;
  readonly stateRoot: string;
  readonly activationDirectory: string;
  /** Where the rehearser writes its result. */
  readonly ownDirectory: string;
  readonly cwd: string;
  /** The bubblewrap arguments for the artifact's writable paths. */
  readonly writable?: readonly string[];
  /** Whether the sandbox shares the machine's network. */
  readonly network?: boolean;
}

/**
 * The argv prefix of the sandbox: the copy at the state's path, an isolated network, and everything else read-only. The
 * sandbox and all its processes die with the daemon.
 */
export const sandboxWords = (bubblewrap: string, view: SandboxView): readonly string[] =>
  [
    [bubblewrap, ...(view.network ? [] : ['--unshare-net']), '--unshare-pid', '--unshare-ipc', '--die-with-parent'],
    READ_ONLY_MACHINE,
    ['--bind-try', '/tmp', '/tmp', '--bind-try', '/var/tmp', '/var/tmp'],
    ['--bind', view.activationDirectory, view.activationDirectory],
    ['--bind', view.ownDirectory, view.ownDirectory],
    ['--bind', view.copy, view.stateRoot],
    view.writable ?? [],
    ['--chdir', view.cwd, '--'],
  ].flat();

/** Returns the path of `bwrap` if a test sandbox works on this machine, or the reason why not. */
export type FindSandbox = () => Promise<Outcome<string>>;

/** Caches success only, because the operator may fix the cause of a failure. */
export function createSandboxFinder(find: () => string | null): FindSandbox {
  let works: string | null = null;
  return async () => {
    const bubblewrap = find();
    if (bubblewrap === null) return refused(refusal('bubblewrap-missing', 'Bubblewrap is not installed.', INSTALL));
    if (bubblewrap === works) return ok(works);
    const said = await trial(bubblewrap);
    if (said !== null) return refused(await whyUnable(bubblewrap, process.getuid?.() ?? 0, said));
    works = bubblewrap;
    return ok(works);
  };
}

const INSTALL = { remedy: 'Install bubblewrap, for example with apt-get install bubblewrap.' };

/** Runs `true` in a sandbox. Returns the error output on failure. */
async function trial(bubblewrap: string): Promise<string | null> {
  const nowhere = { copy: '/tmp', stateRoot: '/tmp', activationDirectory: '/tmp', ownDirectory: '/tmp', cwd: '/' };
  const [file = '', ...words] = sandboxWords(bubblewrap, nowhere);
  return promisify(execFile)(file, [...words, '/bin/true'], { env: {}, timeout: TRIAL_MS }).then(
    () => null,
    (error: Error & { readonly stderr?: string }) => error.stderr || error.message,
  );
}
