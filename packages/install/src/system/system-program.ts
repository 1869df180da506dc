import { runToEnd } from '@idunn/kernel/programs';

/** The result of a system program. `code` is `null` if it could not be started or was killed by a signal. */
export interface Ran {
  readonly code: number | null;
  readonly out: string;
  /** The program's error output, or why it could not be started. */
  readonly said: string;
}

/** `useradd` and `sysctl` are in directories that a user's own PATH often lacks. */
export const SYSTEM_PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

/** Runs a system program by argv. It finds the user's systemd even after `su` or `sudo -u`. */
export async function runSystemProgram([program, ...args]: readonly [string, ...string[]], input = ''): Promise<Ran> {
  const env = { PATH: SYSTEM_PATH, LC_ALL: 'C.UTF-8', XDG_RUNTIME_DIR: `/run/user/${process.geteuid?.()}` };
  const { error, code, stdout, stderr } = await runToEnd(program, args, { env, cwd: '/', input });
  const why = error?.code === 'ENOENT' ? `${program} is not installed` : (error?.message ?? '');
  return { code, out: stdout, said: stderr.trim() || why.trim() };
}
