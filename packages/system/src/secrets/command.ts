import type { CommandSecret } from '@idunn/config';
import {
  killGroup,
  ON_WINDOWS,
  type Outcome,
  OWN_GROUP,
  ok,
  refusal,
  refused,
  type Timers,
  windowsDirectory,
  withWindowsVariables,
} from '@idunn/kernel';
import { onlyThese, withNothing } from '@idunn/kernel/helper';
import { PathTrust } from '@idunn/kernel/ownership';
import { runToEnd } from '@idunn/kernel/programs';
import { bareLine, SECRET_LIMIT_BYTES } from '@idunn/kernel/text';
import { windowsCommand } from '../batch-file.ts';

const PATH = '/usr/local/bin:/usr/bin:/bin';

/**
 * Runs the operator's command by argv and returns its output. Standard error is discarded: after a failure the secret
 * is unknown, so that text could not be redacted (F30).
 */
export async function runSecretCommand(
  { name, command: [program = '', ...words], timeoutMs }: CommandSecret,
  environment: Readonly<Record<string, string>>,
  timers: Timers,
): Promise<Outcome<Buffer>> {
  const failed = (how: string): Outcome<never> =>
    refused(refusal('secret-command-failed', `The command ${program} of secret ${name} ${how}.`));
  const untrusted = await new PathTrust().check(program);
  if (untrusted !== null) {
    const reason = `The command ${program} of secret ${name} is not run: ${untrusted.because}.`;
    return refused(refusal('secret-command-failed', reason, { remedy: `Name another program, or ${untrusted.mend}` }));
  }
  const command = windowsCommand(program, words);
  if ('fault' in command) return failed(`cannot be started: ${command.fault}`);
  const { error, exceeded, code, signal, stdoutBytes } = await withNothing((nothing) =>
    runToEnd(command.program, command.words, {
      cwd: ON_WINDOWS ? windowsDirectory() : '/',
      env: ON_WINDOWS ? withWindowsVariables(environment) : { PATH, ...environment },
      windowsVerbatimArguments: command.windowsVerbatimArguments,
      // Without a terminal, a command that wants a password fails at once.
      ...OWN_GROUP,
      kill: killGroup,
      stdio: onlyThese(['ignore', 'pipe', 'ignore'], nothing),
      limitBytes: SECRET_LIMIT_BYTES,
      limitMs: timeoutMs,
      timers,
    }),
  );
  if (exceeded === 'time') {
    return failed(`did not end within ${timeoutMs} ms (secret.${name}.timeout_ms in the binding)`);
  }
  if (exceeded === 'output') return failed(`printed more than ${SECRET_LIMIT_BYTES} bytes`);
  if (error?.errno !== undefined) return failed(`cannot be started: ${error.code}`);
  if (code !== 0) return failed(code === null ? `was ended by ${signal}` : `ended with exit status ${code}`);
  const value = bareLine(stdoutBytes);
  return value.length === 0 ? failed('printed nothing') : ok(value);
}
