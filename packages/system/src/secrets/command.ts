import { spawn } from 'node:child_process';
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
  const child = withNothing((nothing) =>
    spawn(command.program, command.words, {
      cwd: ON_WINDOWS ? windowsDirectory() : '/',
      env: ON_WINDOWS ? withWindowsVariables(environment) : { PATH, ...environment },
      windowsVerbatimArguments: command.windowsVerbatimArguments,
      // Without a terminal, a command that wants a password fails at once.
      ...OWN_GROUP,
      stdio: onlyThese(['ignore', 'pipe', 'ignore'], nothing),
    }),
  );
  const { promise, resolve } = Promise.withResolvers<Outcome<Buffer>>();
  let output = Buffer.alloc(0);
  const giveUp = (how: string): void => {
    resolve(failed(how));
    child.stdout?.destroy();
    try {
      killGroup(child);
    } catch {
      // The remaining processes of its group belong to another user.
    }
  };
  const late = `did not end within ${timeoutMs} ms (secret.${name}.timeout_ms in the binding)`;
  const withdraw = timers.after(timeoutMs, () => giveUp(late));
  child.stdout?.on('data', (chunk: Buffer) => {
    output = Buffer.concat([output, chunk]);
    if (output.length > SECRET_LIMIT_BYTES) giveUp(`printed more than ${SECRET_LIMIT_BYTES} bytes`);
  });
  child.on('error', ({ code }: NodeJS.ErrnoException) => resolve(failed(`cannot be started: ${code}`)));
  child.on('close', (code, signal) => {
    const value = bareLine(output);
    if (code !== 0) resolve(failed(code === null ? `was ended by ${signal}` : `ended with exit status ${code}`));
    else resolve(value.length === 0 ? failed('printed nothing') : ok(value));
  });
  return promise.finally(withdraw);
}
