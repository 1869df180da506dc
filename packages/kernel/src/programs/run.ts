// The `idunn` command loads this file at each start, so it must import little.
import { type ChildProcess, spawn } from 'node:child_process';
import { addAbortListener } from 'node:events';
import type { Readable } from 'node:stream';
import { systemTimers } from '../system/timers.ts';
import type { OutputReader, ProgramResult, ProgramSettings } from './model.ts';

const LIMIT_BYTES = 1_024 * 1_024;

/** Runs a program by argv, and returns its standard output. Rejects with a `ProgramError` if the program fails. */
export async function outputOf(program: string, args: readonly string[], options?: ProgramSettings): Promise<string> {
  const result = await runToEnd(program, args, options);
  if (result.error !== null) throw result.error;
  return result.stdout;
}

/**
 * Runs a program by argv, and returns how it ended. A missing or failing program is a result too. The call rejects only
 * if Node's `spawn` throws, as it does for a null byte in an argument or a `uid` that this user may not take.
 */
export async function runToEnd(
  program: string,
  args: readonly string[],
  options: ProgramSettings = {},
): Promise<ProgramResult> {
  const { input, limitMs, timers = systemTimers, limitBytes = LIMIT_BYTES, ...others } = options;
  const { signal, kill = 'SIGTERM', onSpawn, onStdout, onStderr, ...forSpawn } = others;
  // At an abort, Node itself sends SIGTERM and reports an `AbortError` without waiting.
  const isAbortedByNode = kill === 'SIGTERM';
  const child = spawn(program, args, { ...forSpawn, signal: isAbortedByNode ? signal : undefined });
  const run = new Run(child, kill);
  onSpawn?.(child);
  const stdoutChunks = read(child.stdout, onStdout, limitBytes, () => run.stopForOutput('stdout'));
  const stderrChunks = read(child.stderr, onStderr, limitBytes, () => run.stopForOutput('stderr'));
  const cancelTimer = limitMs === undefined ? null : timers.after(limitMs, () => run.stopForTime());
  const onAbort = signal === undefined || isAbortedByNode ? null : addAbortListener(signal, () => run.kill());
  // A program may exit before it has read its input. Its exit code then says why.
  if (input !== undefined) child.stdin?.on('error', () => undefined).end(input);

  const { fault, ...end } = await run.ended;
  cancelTimer?.();
  onAbort?.[Symbol.dispose]();
  const stdoutBytes = Buffer.concat(stdoutChunks);
  const stderr = Buffer.concat(stderrChunks).toString();
  const failure = (): Error =>
    fault ?? Object.assign(new Error(`Command failed: ${[program, ...args].join(' ')}\n${stderr}`), end);
  return {
    ...end,
    error: end.code === 0 ? null : Object.assign(failure(), { stderr }),
    // The text is decoded on demand, because the output may be a large archive.
    get stdout(): string {
      return stdoutBytes.toString();
    },
    stdoutBytes,
    stderr,
  };
}

/** Passes a stream to its reader. Without a reader, the returned list collects the stream up to the limit. */
function read(
  stream: Readable | null,
  reader: OutputReader | undefined,
  limitBytes: number,
  stop: () => void,
): readonly Buffer[] {
  if (reader !== undefined) {
    stream?.setEncoding('utf8').on('data', (text: string) => reader(text, stop));
    return [];
  }
  const chunks: Buffer[] = [];
  let bytes = 0;
  stream?.on('data', (chunk: Buffer) => {
    if (bytes < limitBytes) chunks.push(chunk.subarray(0, limitBytes - bytes));
    bytes += chunk.length;
    if (bytes > limitBytes) stop();
  });
  return chunks;
}

interface End extends Pick<ProgramResult, 'code' | 'signal' | 'exceeded'> {
  /** A failure that the exit code does not show, such as a failed start. */
  readonly fault: Error | null;
}

/** Waits for one child to end, and remembers why it was stopped. */
class Run {
  readonly #child: ChildProcess;
  readonly #kill: NonNullable<ProgramSettings['kill']>;
  readonly #end = Promise.withResolvers<End>();
  readonly ended: Promise<End> = this.#end.promise;
  #exceeded: End['exceeded'] = null;
  #fault: Error | null = null;

  constructor(child: ChildProcess, kill: NonNullable<ProgramSettings['kill']>) {
    this.#child = child;
    this.#kill = kill;
    child.on('close', (code, signal) => this.#finish(code, signal));
    child.on('error', (error) => {
      this.#fault = error;
      this.#closePipes();
      this.#finish(null, null);
    });
  }

  kill(): void {
    // A child that did not start has no pid.
    if (this.#child.pid === undefined) return;
    try {
      if (typeof this.#kill === 'function') this.#kill(this.#child);
      else this.#child.kill(this.#kill);
    } catch {
      // The error is ignored: the remaining processes belong to another user, and cannot be killed.
    }
  }

  stopForTime(): void {
    this.#stop('time');
  }

  stopForOutput(stream: 'stdout' | 'stderr'): void {
    const error = new RangeError(`${stream} maxBuffer length exceeded`);
    this.#fault = Object.assign(error, { code: 'ERR_CHILD_PROCESS_STDIO_MAXBUFFER' });
    this.#stop('output');
  }

  #stop(exceeded: 'time' | 'output'): void {
    this.#exceeded ??= exceeded;
    this.#closePipes();
    this.kill();
    if (typeof this.#kill === 'function') this.#finish(null, null);
  }

  /** The program's own children may hold the pipes open, and Node reports `close` only once the pipes are closed. */
  #closePipes(): void {
    this.#child.stdout?.destroy();
    this.#child.stderr?.destroy();
  }

  #finish(exitCode: number | null, signal: End['signal']): void {
    const code = this.#fault === null ? exitCode : null;
    this.#end.resolve({ code, signal, exceeded: code === 0 ? null : this.#exceeded, fault: this.#fault });
  }
}
