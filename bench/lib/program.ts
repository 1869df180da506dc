import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { withScope } from '../../proofs/lib/stage.ts';
import type { Outcome, Run } from './benchmark.ts';

/**
 * Runs a program that prints an outcome as JSON, and its notes on standard error. A benchmark on the tests' Docker host
 * needs a program of its own, because that host starts it again in other namespaces.
 */
export const outcomeOf = (program: string, { quick, note }: Run): Promise<Outcome> =>
  withScope(async (scope) => {
    const words = [...process.execArgv, program, ...(quick ? ['--quick'] : [])];
    const child = spawn(process.execPath, words, { stdio: ['ignore', 'pipe', 'pipe'] });
    const closed = once(child, 'close');
    scope.after(async () => {
      child.kill();
      await closed;
    });
    child.stderr.setEncoding('utf8').on('data', (lines: string) => note(lines.trimEnd()));
    const [output, [code]] = await Promise.all([text(child.stdout), closed]);
    if (code !== 0) throw new Error(`The measurement ended with ${code}.`);
    return JSON.parse(output) as Outcome;
  });
