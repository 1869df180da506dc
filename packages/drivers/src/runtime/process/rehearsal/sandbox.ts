import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { whyUnable } from '../../../system/sandbox/unable.ts';

/** How long a trial of the sandbox may take, in milliseconds. */
const TRIAL_MS = 10_000;

/** Bubblewrap's `/dev/shm` is its caller's alone, and under a root daemon the program has another user. */
export const READ_ONLY_MACHINE = '--ro-bind / / --dev /dev --chmod 1777 /dev/shm --proc /proc'.split(' ');

/** What a rehearsal sees under its own names. */
export interface SandboxView {
  /** Shown in the place of the living state, which nobody inside can reach. */
  readonly copy: string;
  readonly stateRoot: string;
  readonly activationDirectory: string;
  /** Where the rehearser writes what came of it. */
  readonly ownDirectory: string;
  readonly cwd: string;
  /** The words that make the writable paths of its artifact. */
  readonly writable?: readonly string[];
  /** It keeps the machine's network. */
  readonly network?: boolean;
}

/**
 * Words before argv that give a program its copy under the state's own path, a network with nothing but itself, and
 * everything else to read only. It ends with the daemon that started it, and takes every process along.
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

/** Answers `bwrap` where this machine lets it keep a rehearsal to its copy, told by trying, or what is in the way. */
export type FindSandbox = () => Promise<Outcome<string>>;

/** What was seen to work is not tried again; what was in the way may be gone the next time. */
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

/** Starts a sandbox around a program that does nothing. Answers what was said where it failed. */
async function trial(bubblewrap: string): Promise<string | null> {
  const nowhere = { copy: '/tmp', stateRoot: '/tmp', activationDirectory: '/tmp', ownDirectory: '/tmp', cwd: '/' };
  const [file = '', ...words] = sandboxWords(bubblewrap, nowhere);
  return promisify(execFile)(file, [...words, '/bin/true'], { env: {}, timeout: TRIAL_MS }).then(
    () => null,
    (error: Error & { readonly stderr?: string }) => error.stderr || error.message,
  );
}
