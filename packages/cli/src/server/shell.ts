import { type ChildProcess, spawn } from 'node:child_process';
import { pipeline, type Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { type Answer, answered } from '@idunn/client';
import { shellLine } from '@idunn/install/shell';
import { CHATTER_LIMIT_BYTES } from '../remote/greeting.ts';
import { remoteRefusal, type SshEnd } from '../remote/no-greeting.ts';
import { type SshDestination, sshWords } from '../remote/ssh.ts';

/**
 * Runs a program on a server that may have no Idunn yet. Its input is a stream, or this terminal, on which sudo can ask
 * for a password. With the terminal, the output is shown instead of returned.
 */
export async function runOverSsh(
  destination: SshDestination,
  argv: readonly string[],
  input: Readable | readonly string[] | 'terminal',
): Promise<Answer<SshEnd>> {
  const words = [...sshWords(destination), shellLine(argv)];
  const ssh =
    input === 'terminal'
      ? spawn('ssh', ['-tt', '-o', 'LogLevel=ERROR', ...words], { stdio: ['inherit', 2, 'inherit'] })
      : spawn('ssh', words);
  const { exitCode, out, err } = await endOfShell(ssh, input === 'terminal' ? [] : input);
  if (exitCode instanceof Error) return { ok: false, refusal: remoteRefusal('ssh-missing', exitCode.message) };
  return answered({ exitCode, out, err });
}

/** Feeds a shell its input, here or behind ssh, and waits for its exit. An `Error` means that it did not start. */
export async function endOfShell(
  child: ChildProcess,
  input: Readable | readonly string[],
): Promise<{ readonly exitCode: number | null | Error; readonly out: string; readonly err: string }> {
  const exited = new Promise<number | null | Error>((resolve) => child.on('exit', resolve).on('error', resolve));
  // Ignore write errors, because the program's output shows why it accepted no input.
  if (child.stdin !== null) pipeline(input, child.stdin, () => undefined);
  let err = '';
  child.stderr?.setEncoding('utf8').on('data', (chunk: string) => (err = (err + chunk).slice(-CHATTER_LIMIT_BYTES)));
  const [out, exitCode] = await Promise.all([child.stdout === null ? '' : text(child.stdout), exited]);
  // Do not wait for standard error to close, because a master connection that ssh left running may keep it open.
  await new Promise(setImmediate);
  child.stderr?.destroy();
  return { exitCode, out, err };
}
