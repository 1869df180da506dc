import { dirname, join } from 'node:path';
import { createPrivate, makeDirectory, namesIn, unlinkIfThere } from '@idunn/system/files';
import { type ActivationFiles, directoryName, filesNamed } from '../activations/activation-directory.ts';

/** The files of an activation, with those that the process supervisor adds. */
export interface ProcessFiles extends ActivationFiles {
  /** A fifo whose write end the program inherits. End of file signals its death. */
  readonly alive: string;
  /** A fifo for the program's standard output and error. */
  readonly output: string;
  /** Created exclusively before the start, so that an activation starts only once. */
  readonly ticket: string;
  /** Identity of the started process. */
  readonly process: string;
  /** The launcher's instructions. */
  readonly orders: string;
  /** The socket on which the launcher waits for its grant. */
  readonly gate: string;
  /** The launcher creates this file before it execs the program. */
  readonly opened: string;
  /** Marks that no process of a retired activation remained. */
  readonly gone: string;
}

export const processFiles = (runtime: string, activation: string): ProcessFiles =>
  processFilesNamed(runtime, directoryName(activation));

export function processFilesNamed(runtime: string, name: string): ProcessFiles {
  const files = filesNamed(runtime, name);
  const { directory, own } = files;
  return {
    ...files,
    alive: `${own}/alive`,
    output: `${own}/output`,
    ticket: `${own}/ticket.json`,
    process: `${own}/process.json`,
    orders: `${directory}/orders.json`,
    gate: `${directory}/gate.sock`,
    opened: `${directory}/opened.json`,
    gone: join(runtime, 'gone', name),
  };
}

/** The limit on `gone` markers. Each is needed only briefly, until the records move past its retirement. */
const MARKS_LIMIT = 1_000;

/**
 * Marks that no process of an activation remains, before its ticket is deleted. Otherwise a daemon that crashes before
 * the next record would find a status that stays unknown for ever (I6, I9).
 */
export async function markGone(files: ProcessFiles): Promise<void> {
  const directory = dirname(files.gone);
  const marks = await namesIn(directory);
  if (marks.length >= MARKS_LIMIT) for (const mark of marks) await unlinkIfThere(join(directory, mark));
  await makeDirectory(directory);
  await createPrivate(files.gone, '');
}
