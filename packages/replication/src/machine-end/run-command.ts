import { homedir } from 'node:os';
import { killGroup, type Timers } from '@idunn/kernel';
import { onlyThese, withNothing } from '@idunn/kernel/helper';
import { PathTrust } from '@idunn/kernel/ownership';
import { runToEnd } from '@idunn/kernel/programs';

const PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';
/** Timeout for the program. The region lets another member call it no earlier than 70 s after this call began. */
export const COMMAND_LIMIT_MS = 60_000;
/** The limits on standard output and on the error output that is shown, in characters. */
const OUTPUT_LIMIT = 65_536;
const COMPLAINT_LIMIT = 300;

export type CommandResult = { readonly printed: string } | { readonly failure: string };

/** Runs the operator's program by argv. Returns its output only if it exits with status 0. */
export async function runCommand([program = '', ...words]: readonly string[], timers: Timers): Promise<CommandResult> {
  const untrusted = await new PathTrust().check(program);
  if (untrusted !== null) return { failure: `${program} is not run, because ${untrusted.because}; ${untrusted.mend}` };
  let [printed, complaint] = ['', ''];
  const { error, exceeded, code, signal } = await withNothing((nothing) =>
    runToEnd(program, words, {
      cwd: '/',
      env: { PATH, HOME: homedir() },
      // Use a separate process group, so that none of its children can turn a machine off after the timeout.
      detached: true,
      kill: killGroup,
      stdio: onlyThese(['ignore', 'pipe', 'pipe'], nothing),
      limitMs: COMMAND_LIMIT_MS,
      timers,
      onStdout(text, stop) {
        printed += text;
        if (printed.length > OUTPUT_LIMIT) stop();
      },
      onStderr(text) {
        complaint = (complaint + text).slice(-COMPLAINT_LIMIT);
      },
    }),
  );
  const detail = complaint.trim().replaceAll(/\s+/g, ' ');
  const failed = (how: string): CommandResult => ({
    failure: `${program} ${how}${detail === '' ? '' : ` (${detail})`}`,
  });
  if (exceeded === 'time') return failed(`did not end within ${COMMAND_LIMIT_MS / 1_000} s`);
  if (exceeded === 'output') return failed(`printed more than ${OUTPUT_LIMIT} characters`);
  if (error?.errno !== undefined) return failed(`cannot be started: ${error.code}`);
  if (code !== 0) return failed(code === null ? `was ended by ${signal}` : `ended with exit status ${code}`);
  return { printed };
}
