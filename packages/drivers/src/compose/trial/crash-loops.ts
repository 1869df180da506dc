// Finds containers that run, but only restart a failing program inside, as gunicorn and supervisord do. Such a
// container is busy for ever, and Docker sees no exit.
import type { ComposeContext } from '../context.ts';
import { containersOf, lastLines } from '../run/engine-api.ts';

const LOG_LINES = 200;
const FAILURE = /error|exception|fatal|panic|traceback|exited/i;

/** Times, process ids and addresses differ in each round of a loop. */
const withoutNumbers = (line: string): string => line.replaceAll(/[\da-f]*\d[\da-f]*/gi, '0');

/** Whether a log has grown between two checks by a failure, and only by lines that it had before. Pure. */
export function repeatsFailure(before: readonly string[], after: readonly string[]): boolean {
  const [printed, known] = [new Set(before), new Set(before.map(withoutNumbers))];
  const added = after.filter((line) => !printed.has(line));
  const isNothingNew = added.every((line) => known.has(withoutNumbers(line)));
  return isNothingNew && added.some((line) => FAILURE.test(line));
}

/** Returns a function that gives the ids of the containers which have only repeated a failure since its last call. */
export function watchCrashLoops(context: ComposeContext, project: string): () => Promise<ReadonlySet<string>> {
  let logs: ReadonlyMap<string, readonly string[]> = new Map();
  return async () => {
    const seen = await containersOf(context, project);
    const running = seen.ok ? seen.value.filter(({ isRunning }) => isRunning) : [];
    // The lines are only compared, so they need no redaction.
    const read = running.map(async (one) => [one.id, await lastLines(context, one, LOG_LINES, String)] as const);
    const before = logs;
    logs = new Map(await Promise.all(read));
    return new Set([...logs].flatMap(([id, lines]) => (repeatsFailure(before.get(id) ?? [], lines) ? id : [])));
  };
}
