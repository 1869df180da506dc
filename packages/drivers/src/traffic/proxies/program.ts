import { PathTrust } from '@idunn/kernel/ownership';
import { runToEnd } from '@idunn/kernel/programs';

const RUN_MS = 30_000;

/** Runs a proxy's program, unless another user could have modified it. `said` is its output as one line. */
export async function runProxy(
  { program }: { readonly program: string },
  ...words: string[]
): Promise<{ ok: boolean; said: string }> {
  const untrusted = await new PathTrust().check(program);
  if (untrusted !== null) return { ok: false, said: `${program} is not run, because ${untrusted.because}` };
  const { error, stdout, stderr } = await runToEnd(program, words, { cwd: '/', env: { LC_ALL: 'C' }, limitMs: RUN_MS });
  return { ok: error === null, said: (stdout + stderr).trim().replaceAll('\n', '; ') || (error?.message ?? '') };
}
