import { fileURLToPath } from 'node:url';
import type { Timers } from '../clock.ts';
import { parseJsonOrNull } from '../json.ts';
import { COPY_STEP } from '../messages/codes.ts';
import { runToEnd } from '../programs/run.ts';
import { backgroundWork, noteKill } from './background.ts';
import { PROGRESS_MARK, PROGRESS_VARIABLE } from './copy-meter.ts';
import { copyListener } from './copy-progress.ts';
import { workTimers } from './time-limit.ts';

/** The default timeout. */
const LIMIT_MS = 600_000;
/** The limit on captured output, in characters. */
const OUTPUT_LIMIT = 262_144;
const PROGRESS_LINE = new RegExp(`${PROGRESS_MARK}(.*)\n`, 'g');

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

/** Passes the whole lines of progress in a program's standard error to `onProgress`, and returns the rest. */
export const withoutProgress = (output: string, onProgress?: (text: string) => void): string =>
  output.replaceAll(PROGRESS_LINE, (_, line: string) => {
    onProgress?.(line);
    return '';
  });

/**
 * Runs one of Idunn's helper programs with JSON input and output. Disk and process failures are returned, not thrown.
 */
export async function runProgram<Answer>(program: URL, orders: object, context: CopyContext): Promise<Answer | Failed> {
  const { activation, timers, signal, limitMs = LIMIT_MS, answerLimit = OUTPUT_LIMIT } = context;
  // The child inherits no options of Node, so this process applies its module hooks. Tests select the bundle with one.
  const file = fileURLToPath(import.meta.resolve(program.href));
  const conditions = file.endsWith('.ts') ? ['--conditions=source'] : [];
  let answer = '';
  let errors = '';
  const listener = copyListener();
  const { error, exceeded } = await runToEnd(process.execPath, ['--no-warnings', ...conditions, file], {
    cwd: '/',
    env: { IDUNN_ACTIVATION: activation, ...(listener && { [PROGRESS_VARIABLE]: '1' }) },
    input: JSON.stringify(orders),
    limitMs,
    timers: workTimers(timers),
    signal,
    kill: 'SIGKILL',
    onSpawn: (child) => backgroundWork.getStore()?.addChild(child),
    onStdout(text) {
      answer = (answer + text).slice(0, answerLimit);
    },
    onStderr(text) {
      const others = withoutProgress(errors + text, (line) => listener?.({ step: COPY_STEP, text: line }));
      errors = others.slice(-OUTPUT_LIMIT);
    },
  });
  if (exceeded === 'time') errors = `it took more than ${limitMs / 60_000} minutes`;
  if (error?.errno !== undefined) errors += error.message;
  const parsed = parseJsonOrNull(answer) as Answer | null;
  if (parsed !== null) return parsed;
  if (errors.trim() !== '') return { kind: 'failed', because: errors.trim() };
  noteKill('suspected');
  return { kind: 'failed', because: 'its process exited without a result' };
}
