import { execFile } from 'node:child_process';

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
export function runSystemProgram([program, ...args]: readonly [string, ...string[]], input = ''): Promise<Ran> {
  const env = { PATH: SYSTEM_PATH, LC_ALL: 'C.UTF-8', XDG_RUNTIME_DIR: `/run/user/${process.geteuid?.()}` };
  return new Promise((resolve) => {
    const child = execFile(program, args, { env, cwd: '/' }, (error, out, err) => {
      if (error === null) return resolve({ code: 0, out, said: err.trim() });
      const why = error.code === 'ENOENT' ? `${program} is not installed` : error.message;
      resolve({ code: typeof error.code === 'number' ? error.code : null, out, said: err.trim() || why.trim() });
    });
    child.stdin?.on('error', () => undefined).end(input);
  });
}
