import { type ChildProcess, type StdioOptions, spawn } from 'node:child_process';
import { closeSync, mkdirSync, openSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import type { Readable } from 'node:stream';
import type { Code } from '../catalogue/index.ts';
import type { Timers } from '../clock.ts';
import { type Outcome, ok, type Refusal, refusal, refused } from '../refusal.ts';

/** A program of Idunn that runs beside the daemon and outlives it. */
export interface HelperLaunch {
  /** The name shown to users, such as `router`. */
  readonly name: string;
  /** The program and its options. The program writes one line to descriptor 3: `{"ready":…}` or `{"refused":…}`. */
  readonly argv: readonly [string, ...string[]];
  /** The helper's whole environment. Empty by default. */
  readonly environment?: Readonly<Record<string, string>>;
  /** Files that the program creates. Their directories are created before it starts. */
  readonly files: readonly string[];
  readonly logFile: string;
  readonly failed: Code;
  /** Called with the helper's pid right after the spawn. */
  readonly onSpawn?: ((pid: number) => void) | undefined;
  /** If set, the child gets an IPC channel to its parent, and this is called with the child while it starts. */
  readonly speak?: (child: ChildProcess) => void;
}

const START_MS = 15_000;
const STDERR_TAIL_CHARACTERS = 2_000;

/** Starts a helper in its own session, so that it outlives its parent. Resolves once the helper is serving. */
export async function startHelper(launch: HelperLaunch, timers: Timers): Promise<Outcome<'serving'>> {
  const stderrFile = `${launch.logFile}.stderr`;
  let child: ChildProcess;
  try {
    for (const path of [...launch.files, launch.logFile]) mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    const stderr = openSync(stderrFile, 'w', 0o600);
    const [file, ...args] = launch.argv;
    const channel = launch.speak === undefined ? [] : (['ipc'] as const);
    const stdio: StdioOptions = ['ignore', 'ignore', stderr, 'pipe', ...channel];
    child = spawn(file, args, { detached: true, cwd: '/', env: { ...launch.environment }, stdio });
    closeSync(stderr);
  } catch (error) {
    return failed(launch, String(error), null);
  }
  if (child.pid !== undefined) launch.onSpawn?.(child.pid);
  launch.speak?.(child);
  const line = await firstLine(child, timers);
  child.unref();
  switch (line.kind) {
    case 'line': {
      const message = JSON.parse(line.text) as { readonly refused?: Refusal };
      return message.refused === undefined ? ok('serving') : refused(message.refused);
    }
    case 'ended':
      return failed(launch, line.because, tail(stderrFile));
    case 'late':
      child.kill('SIGKILL');
      return failed(launch, `it did not serve within ${START_MS} ms`, tail(stderrFile));
  }
}

type FirstLine =
  | { readonly kind: 'line'; readonly text: string }
  | { readonly kind: 'ended'; readonly because: string }
  | { readonly kind: 'late' };

/** Waits for the first line on the helper's ready pipe, or for the pipe to close. */
function firstLine(child: ChildProcess, timers: Timers): Promise<FirstLine> {
  return new Promise((resolve) => {
    const pipe = child.stdio[3] as Readable;
    let text = '';
    const withdraw = timers.after(START_MS, () => settle({ kind: 'late' }));
    const settle = (line: FirstLine): void => {
      withdraw();
      pipe.destroy();
      resolve(line);
    };
    child.on('error', (error) => settle({ kind: 'ended', because: error.message }));
    pipe.setEncoding('utf8');
    pipe.on('data', (chunk: string) => {
      text += chunk;
      const end = text.indexOf('\n');
      if (end !== -1) settle({ kind: 'line', text: text.slice(0, end) });
    });
    pipe.on('end', () => settle({ kind: 'ended', because: 'it ended before it served' }));
  });
}

function failed(launch: HelperLaunch, because: string, stderr: string | null): Outcome<never> {
  const detail = stderr === null || stderr === '' ? {} : { detail: { stderr } };
  return refused(refusal(launch.failed, `The ${launch.name} could not be started: ${because}.`, detail));
}

function tail(path: string): string | null {
  try {
    return readFileSync(path, 'utf8').slice(-STDERR_TAIL_CHARACTERS);
  } catch {
    return null;
  }
}
