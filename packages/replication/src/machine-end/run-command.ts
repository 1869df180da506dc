import { spawn } from 'node:child_process';
import { homedir } from 'node:os';
import type { Timers } from '@idunn/kernel';
import { onlyThese, withNothing } from '@idunn/kernel/helper';
import { PathTrust } from '@idunn/kernel/ownership';

const PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';
/** Timeout for the program. The region lets another member call it no earlier than 70 s after this call began. */
export const COMMAND_LIMIT_MS = 60_000;
/** In characters. */
const OUTPUT_LIMIT = 65_536;
const COMPLAINT_LIMIT = 300;

export type CommandResult = { readonly printed: string } | { readonly failure: string };

/** Runs the operator's program by argv. Returns its output only if it exits with status 0. */
export async function runCommand([program = '', ...words]: readonly string[], timers: Timers): Promise<CommandResult> {
  const untrusted = await new PathTrust().check(program);
  if (untrusted !== null) return { failure: `${program} is not run, because ${untrusted.because}; ${untrusted.mend}` };
  const child = withNothing((nothing) =>
    spawn(program, words, {
      cwd: '/',
      env: { PATH, HOME: homedir() },
      // Use a separate process group, so that none of its children can turn a machine off after the timeout.
      detached: true,
      stdio: onlyThese(['ignore', 'pipe', 'pipe'], nothing),
    }),
  );
  const { promise, resolve } = Promise.withResolvers<CommandResult>();
  let [printed, complaint] = ['', ''];
  const fail = (how: string): void => {
    const said = complaint.trim().replaceAll(/\s+/g, ' ');
    resolve({ failure: `${program} ${how}${said === '' ? '' : ` (${said})`}` });
  };
  const giveUp = (how: string): void => {
    fail(how);
    for (const stream of [child.stdout, child.stderr]) stream?.destroy();
    try {
      if (child.pid !== undefined) process.kill(-child.pid, 'SIGKILL');
    } catch {
      // The process group is already empty.
    }
  };
  const withdraw = timers.after(COMMAND_LIMIT_MS, () => giveUp(`did not end within ${COMMAND_LIMIT_MS / 1_000} s`));
  child.stdout?.setEncoding('utf8').on('data', (text: string) => {
    printed += text;
    if (printed.length > OUTPUT_LIMIT) giveUp(`printed more than ${OUTPUT_LIMIT} characters`);
  });
  child.stderr?.setEncoding('utf8').on('data', (text: string) => {
    complaint = (complaint + text).slice(-COMPLAINT_LIMIT);
  });
  child.on('error', ({ code }: NodeJS.ErrnoException) => fail(`cannot be started: ${code}`));
  child.on('close', (code, signal) => {
    if (code === 0) resolve({ printed });
    else fail(code === null ? `was ended by ${signal}` : `ended with exit status ${code}`);
  });
  return promise.finally(withdraw);
}
