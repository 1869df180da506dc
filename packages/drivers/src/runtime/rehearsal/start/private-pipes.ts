// Keeps the credentials of logged-in requests off the disk while a program answers them on a copy (S1). One fifo takes
// the requests to the rehearser. Another takes the program's output through the mask, before that reaches the log.
import { closeSync, constants, createWriteStream, fchownSync, openSync } from 'node:fs';
import { Socket } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import type { InspectionOrders } from '@idunn/authority';
import { type Timers, within } from '@idunn/kernel';
import type { SecretValue } from '@idunn/system';
import { type FileOwner, makeFifo } from '@idunn/system/files';
import { redactorOf, redactText } from '../../activations/log-file.ts';
import { closeOutput } from '../../process/output.ts';
import type { RunTask } from '../../process/tasks/task.ts';
import { credentialMask } from './credential-mask.ts';
import type { RehearsalPaths } from './place.ts';

/** A longer line is left out, because truncation could divide a credential, which the mask would then miss. */
const LINE_CHARACTERS = 262_144;
/** The longest wait for the rest of the output. A child that escaped its program could keep the fifo open for ever. */
const DRAIN_MS = 1_000;

interface PipesOrder {
  readonly requests: InspectionOrders['requests'];
  readonly place: RehearsalPaths;
  /** A directory that the rehearser can read, and the rehearser's user if that is not the daemon's. */
  readonly directory: string;
  readonly owner: FileOwner | null;
  readonly secrets: readonly SecretValue[];
  readonly timers: Timers;
}

export interface PrivatePipes {
  /** The fifo from which the rehearser reads the requests, as one line of JSON. */
  readonly requests: string;
  /** The fifo that takes the place of the program's log. */
  readonly log: string;
  /** Serves both fifos for as long as the task runs. */
  around(run: RunTask): RunTask;
}

/** `null` if no request is private. */
export function privatePipes({ requests, place, directory, owner, secrets, timers }: PipesOrder): PrivatePipes | null {
  const mask = credentialMask(requests);
  if (mask === null) return null;
  const redactor = redactorOf(secrets);
  // Secrets go first: the redactor would miss one of which the mask has hidden a part.
  const hide = (text: string): string => mask(redactText(redactor, text));
  const paths = { requests: join(directory, 'requests.pipe'), log: join(place.directory, 'log.pipe') };
  const around =
    (run: RunTask): RunTask =>
    async (signal) => {
      await Promise.all([makeFifo(paths.requests), makeFifo(paths.log)]);
      await using stack = new AsyncDisposableStack();

      // Opened for reading too, so that the open does not wait for the rehearser.
      const fd = openSync(paths.requests, constants.O_RDWR | constants.O_NOFOLLOW);
      const input = stack.adopt(new Socket({ fd, readable: false }), (socket) => void socket.destroy());
      if (owner !== null) fchownSync(fd, owner.uid, owner.gid);
      input.on('error', () => {}).write(`${JSON.stringify(requests)}\n`);

      const reading = openSync(paths.log, constants.O_RDONLY | constants.O_NONBLOCK);
      // Without a writer, the fifo would end before the program's log relay has opened it.
      const writing = openSync(paths.log, constants.O_WRONLY);
      const output = new Socket({ fd: reading, writable: false }).setEncoding('utf8');
      const log = createWriteStream(place.log, { flags: 'a', mode: 0o600 });
      // A log that cannot be written only costs the output of failed pages.
      const copied = pipeline(output, (chunks) => maskLines(chunks, hide), log).catch(() => undefined);
      stack.defer(async () => {
        await closeOutput(place.files, timers);
        closeSync(writing);
        await within(timers, DRAIN_MS, copied);
        output.destroy();
      });
      return await run(signal);
    };
  return { ...paths, around };
}

/** Passes on whole lines only, because a chunk may end within a credential. */
export async function* maskLines(
  chunks: AsyncIterable<string>,
  mask: (text: string) => string,
): AsyncGenerator<string> {
  let rest = '';
  let isTooLong = false;
  for await (const chunk of chunks) {
    const text: string = rest + (isTooLong ? chunk.replace(/^[^\n]*/, '') : chunk);
    const end = text.lastIndexOf('\n') + 1;
    if (end > 0) yield mask(text.slice(0, end));
    isTooLong = (isTooLong && end === 0) || text.length - end > LINE_CHARACTERS;
    rest = isTooLong ? '' : text.slice(end);
  }
  if (rest !== '') yield mask(rest);
}
