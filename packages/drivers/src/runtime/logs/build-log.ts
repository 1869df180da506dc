// Lets `idunn logs` show a build while it runs, and after it has failed. The runner has already redacted the output.
import { randomUUID } from 'node:crypto';
import { appendFile } from 'node:fs/promises';
import { join } from 'node:path';
import { isDigest, refused } from '@idunn/kernel';
import type { ReleaseProgress, ReleaseService } from '@idunn/release';
import { buildErrorIn } from './build-error.ts';
import { FAILURE_LOG_BYTES, fieldsOf, linesOf, makeRoom, wholeLog, withKeptLog } from './failure-log.ts';
import { BUILD_OUTPUT } from './port.ts';

type Note = Parameters<ReleaseProgress>[0];

export const withBuildLogs = (logs: string, port: ReleaseService): ReleaseService => ({
  ...port,
  // Planning installs the language, which may take longer than the build.
  async planAny(order, signal) {
    await using output = outputFile(join(logs, order.target), order.progress, () => true);
    return await port.planAny({ ...order, progress: output.progress }, signal);
  },
  async seal(plan, signal, progress) {
    // Only a step's output starts a log file, so that a reused build does not push out the log of the real build. A
    // bare digest does not count, since that is all that Idunn's own `install` step notes.
    const isOfStep = ({ step, text }: Note): boolean => plan.steps.some(({ id }) => id === step) && !isDigest(text);
    await using output = outputFile(join(logs, plan.target), progress, isOfStep);
    const sealed = await port.seal(plan, signal, output.progress);
    // Finish the output file first, because the log of a failure must be the newer file.
    await output[Symbol.asyncDispose]();
    const detail = sealed.ok || signal.aborted ? {} : fieldsOf(sealed.refusal.detail);
    if (sealed.ok || typeof detail['log'] !== 'string') return sealed;
    // The step's own log is copied, because the next build replaces the staging directory.
    const text = await wholeLog(detail['log']);
    const errorLine = sealed.refusal.code === 'step-failed' ? buildErrorIn(linesOf(text)) : undefined;
    const why = errorLine === undefined ? sealed.refusal : { ...sealed.refusal, detail: { ...detail, errorLine } };
    return refused(await withKeptLog(why, { logs, target: plan.target, part: 'build', text }));
  },
});

/** Passes each note on, and appends it to a new file, from the first one that `isFirst` accepts. */
function outputFile(directory: string, forward: ReleaseProgress | undefined, isFirst: (note: Note) => boolean) {
  const file = join(directory, `${BUILD_OUTPUT.prefix}${randomUUID()}${BUILD_OUTPUT.extension}`);
  let writing: Promise<void> | null = null;
  let unwritten = '';
  let bytesLeft = FAILURE_LOG_BYTES;
  const write = (): Promise<void> => {
    const text = unwritten;
    unwritten = '';
    return appendFile(file, text, { mode: 0o600 });
  };
  const progress: ReleaseProgress = (note) => {
    forward?.(note);
    if (note.text === '' || bytesLeft <= 0 || (writing === null && !isFirst(note))) return;
    writing ??= makeRoom(directory, BUILD_OUTPUT.prefix);
    // Queue a write unless one is already waiting. Its failure is ignored, so that a full disk loses only the log.
    if (unwritten === '') writing = writing.then(write).catch(() => undefined);
    const line = `${note.step}: ${note.text}\n`;
    bytesLeft -= Buffer.byteLength(line);
    unwritten += bytesLeft > 0 ? line : 'idunn: the rest of this output is left out\n';
  };
  return { progress, [Symbol.asyncDispose]: async (): Promise<void> => writing ?? undefined };
}
