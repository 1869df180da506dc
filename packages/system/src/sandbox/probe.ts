// Finds out whether this machine can make a sandbox, by running one.
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { runToEnd } from '@idunn/kernel/programs';
import { type RunsAs, userWords } from '../user/setpriv.ts';
import { OWN_PROC_AND_DEV, readOnly } from './mounts.ts';
import { STEP_USER } from './places.ts';
import { sandboxCommand, separated } from './sandbox.ts';
import { whyUnable } from './unable.ts';

const PROBE_MS = 30_000;
const INSTALL = { remedy: 'Install bubblewrap, for example with apt-get install bubblewrap.' };

export const NOBODY: RunsAs = { ...STEP_USER, stateGid: null };

/**
 * Returns the path of `bwrap` if a sandbox works on this machine, or the reason why not. A success is remembered, so
 * that a passing fault never lets a program run unconfined. With `again`, the sandbox is run in any case.
 */
export type FindSandbox = (options?: { readonly again: boolean }) => Promise<Outcome<string>>;

export function createSandboxFinder(find: () => string | null): FindSandbox {
  let provenPath: string | null = null;
  return async ({ again } = { again: false }) => {
    const bubblewrap = find();
    if (bubblewrap === null) return refused(refusal('bubblewrap-missing', 'Bubblewrap is not installed.', INSTALL));
    if (bubblewrap === provenPath && !again) return ok(provenPath);
    const sandbox = { ...separated(), mounts: [readOnly('/'), ...OWN_PROC_AND_DEV], cwd: '/' };
    const probed = await probeSandbox(bubblewrap, sandboxCommand(bubblewrap, sandbox));
    if (probed.ok) provenPath = bubblewrap;
    return probed;
  };
}

/** Runs `true` behind a sandbox's argv prefix. By default root changes the user there, as it does for an app. */
export async function probeSandbox(
  bubblewrap: string,
  prefix: readonly string[],
  runs: RunsAs | null = process.getuid?.() === 0 ? NOBODY : null,
): Promise<Outcome<string>> {
  const output = await errorOutputOf([...prefix, ...userWords(runs), '/bin/true']);
  return output === null ? ok(bubblewrap) : refused(await whyUnable(bubblewrap, process.getuid?.() ?? 0, output));
}

/** Runs a short command. Returns `null` if it succeeds. */
export async function errorOutputOf([program = '', ...words]: readonly string[]): Promise<string | null> {
  const { error, stderr } = await runToEnd(program, words, { cwd: '/', env: {}, limitMs: PROBE_MS });
  return error === null ? null : stderr.trim() || error.message;
}
