import { type Answer, answered, type Problem } from '@idunn/client';
import { runToEnd } from '@idunn/kernel/programs';
import { decline } from '../system/decline.ts';

/**
 * A daemon adopts the running processes before it responds, and a check reads all records. A slow disk may delay both.
 */
const LIMIT_MS = 180_000;
const OUTPUT_BYTES = 64 * 1024 * 1024;
const SHOWN_LINES = 20;

export type CommandRun =
  | { readonly ok: true; readonly out: string }
  | { readonly ok: false; readonly out: string; readonly lastOutput: string[] };

/** Runs a program with this command's environment, which locates the user's directories and npm's settings. */
export async function runCommand(program: string, words: readonly string[], limitMs = LIMIT_MS): Promise<CommandRun> {
  const { error, exceeded, stdout, stderr } = await runToEnd(program, words, { limitMs, limitBytes: OUTPUT_BYTES });
  if (error === null) return { ok: true, out: stdout };
  const why = exceeded === 'time' ? `it was ended after ${limitMs / 1_000} seconds` : stderr || error.message;
  return { ok: false, out: stdout, lastOutput: why.trimEnd().split('\n').slice(-SHOWN_LINES) };
}

/** The refusal that another `idunn` printed as JSON, if any. */
export const refusalIn = ({ out }: CommandRun): Problem['refusal'] | null =>
  out.includes('"idunn.refusal/v1"') ? (JSON.parse(out) as Problem).refusal : null;

/** Starts the daemon in the background through another version's command. */
export async function startThrough(command: string, fleet: string): Promise<Answer<'started'>> {
  const ran = await runCommand(command, ['--fleet', fleet, 'daemon', '--detach', '--json']);
  if (ran.ok) return answered('started');
  const refusal = refusalIn(ran);
  if (refusal !== null) return { ok: false, refusal };
  const remedy = 'Remove the cause, or move the fleet to a version that runs: idunn upgrade.';
  const detail = { lastOutput: ran.lastOutput };
  return decline('daemon-start-failed', `${command} did not start the daemon.`, { remedy, detail });
}
