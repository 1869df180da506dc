import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { until } from './until.ts';

/** A program that runs, with what it has printed so far. */
export function begin(program: string, words: readonly string[]) {
  const child = spawn(program, words);
  const [out, err]: [Buffer[], Buffer[]] = [[], []];
  child.stdout.on('data', (bytes: Buffer) => out.push(bytes));
  child.stderr.on('data', (bytes: Buffer) => err.push(bytes));
  const ended = once(child, 'close').then(([code]) => {
    const bytes = Buffer.concat(out);
    return { code: code as number | null, bytes, out: String(bytes), err: String(Buffer.concat(err)) };
  });
  const says = (what: RegExp) =>
    until(
      () => String(Buffer.concat([...out, ...err])),
      (text) => what.test(text),
    );
  return { child, ended, says };
}
