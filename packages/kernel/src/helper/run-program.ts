import { spawn } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import type { Timers } from '../clock.ts';
import { parseJsonOrNull } from '../json.ts';
import { backgroundWork } from './background.ts';
import { workTimers } from './time-limit.ts';

/** The default timeout. */
const LIMIT_MS = 600_000;
/** The limit on captured output, in characters. */
const SAID_LIMIT = 262_144;

export interface CopyContext {
  /** The id to put into the program's environment, so that a later daemon can find it. */
  readonly activation: string;
  readonly timers: Timers;
  readonly signal: AbortSignal;
  readonly limitMs?: number;
  /** The longest answer, in characters. */
  readonly answerLimit?: number;
}

export interface Failed {
  readonly kind: 'failed';
  readonly because: string;
}

/**
 * Runs one of Idunn's helper programs with JSON input and output. Disk and process failures are returned, not thrown.
 */
export function runProgram<Answer>(program: URL, orders: object, context: CopyContext): Promise<Answer | Failed> {
  const { activation, timers, signal, limitMs = LIMIT_MS, answerLimit = SAID_LIMIT } = context;
  const file = fileURLToPath(program);
  return new Promise((resolve) => {
    let said = '';
    let complained = '';
    const conditions = file.endsWith('.ts') ? ['--conditions=source'] : [];
    const child = spawn(process.execPath, ['--no-warnings', ...conditions, file], {
      cwd: '/',
      env: { IDUNN_ACTIVATION: activation },
      stdio: ['pipe', 'pipe', 'pipe'],
    });
    backgroundWork.getStore()?.addChild(child);
    const stop = (): void => void child.kill('SIGKILL');
    const withdraw = workTimers(timers).after(limitMs, () => {
      complained = `it took more than ${limitMs / 60_000} minutes`;
      stop();
    });
    signal.addEventListener('abort', stop, { once: true });
    if (signal.aborted) stop();
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      said = (said + text).slice(0, answerLimit);
    });
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      complained = (complained + text).slice(-SAID_LIMIT);
    });
    child.on('error', (error) => {
      complained += error.message;
    });
    child.on('close', () => {
      withdraw();
      signal.removeEventListener('abort', stop);
      const because = complained.trim() || 'its process exited without a result';
      resolve((parseJsonOrNull(said) as Answer | null) ?? { kind: 'failed', because });
    });
    child.stdin.on('error', () => {}).end(JSON.stringify(orders));
  });
}
