import { createReadStream, type ReadStreamOptions } from 'node:fs';

/**
 * The bytes of a file, which is open only while a loop reads them. A read stream opens its file at once: if its job is
 * cancelled before anything reads it, the file stays open, and a failure to open it ends the process.
 */
export async function* fileChunks(file: string, options: ReadStreamOptions = {}): AsyncGenerator<Buffer> {
  // With a signal that has aborted already, Node opens the file and never closes it.
  options.signal?.throwIfAborted();
  yield* createReadStream(file, options);
}

/**
 * Whether Node reports that the garbage collector has closed a forgotten `FileHandle`. Unlike other uncaught errors,
 * this one interrupts no code, so the process can safely go on.
 */
export const isCollectedHandle = (error: unknown): boolean =>
  error instanceof Error && error.message.startsWith('A FileHandle object was closed during garbage collection');
