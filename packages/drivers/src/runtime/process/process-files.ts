import { dirname, join } from 'node:path';
import { createPrivate, makeDirectory, namesIn, unlinkIfThere } from '../../system/files.ts';
import { type ActivationFiles, directoryName, filesNamed } from '../activations/activation-directory.ts';

/** The files of an activation, with those that the process supervisor adds. */
export interface ProcessFiles extends ActivationFiles {
  /** A fifo whose write end the program inherits: its end of file tells the death. */
  readonly alive: string;
  /** A fifo that takes its standard output and error. */
  readonly output: string;
  /** Created exclusively before the one start. */
  readonly ticket: string;
  /** Identity of the started process. */
  readonly process: string;
  /** What a launcher is told. */
  readonly orders: string;
  /** Made by the launcher, which listens there for its grant. */
  readonly gate: string;
  /** Made by the launcher before it becomes the program. */
  readonly opened: string;
  /** Says of an activation that was retired that nobody was left of it. */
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

/** Marks that are kept: each matters from its retirement until the records have gone on, which takes moments. */
const MARKS_LIMIT = 1_000;

/**
 * Says that nobody was left of an activation, before its ticket goes that could show it: who dies before it has
 * recorded the next step must not find an unknown that nothing ends (I6, I9).
 */
export async function markGone(files: ProcessFiles): Promise<void> {
  const directory = dirname(files.gone);
  const marks = await namesIn(directory);
  if (marks.length >= MARKS_LIMIT) for (const mark of marks) await unlinkIfThere(join(directory, mark));
  await makeDirectory(directory);
  await createPrivate(files.gone, '');
}
