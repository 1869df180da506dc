import { execFile } from 'node:child_process';
import { PathTrust } from '@idunn/kernel/ownership';

const RUN_MS = 30_000;

/** Runs a proxy's program, unless another user could have modified it. `said` is its output as one line. */
export async function runProxy(
  { program }: { readonly program: string },
  ...words: string[]
): Promise<{ ok: boolean; said: string }> {
  const untrusted = await new PathTrust().check(program);
  if (untrusted !== null) return { ok: false, said: `${program} is not run, because ${untrusted.because}` };
  return new Promise((done) => {
    execFile(program, words, { cwd: '/', env: { LC_ALL: 'C' }, timeout: RUN_MS }, (error, out, err) =>
      done({ ok: error === null, said: (out + err).trim().replaceAll('\n', '; ') || (error?.message ?? '') }),
    );
  });
}
