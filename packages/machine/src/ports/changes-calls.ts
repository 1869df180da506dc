import { Readable } from 'node:stream';
import { digestSchema as digest } from '@idunn/authority';
import type { ChangesPort, MovedData } from '@idunn/host';
import { z } from 'zod';
import { byName, count, done, list, name, object, outcome, state, text } from './common-shapes.ts';
import { type CallRows, type CallSubject, ofTarget } from './row.ts';
import { aboutBackup } from './state-calls.ts';
import { fromReadable, type RemoteStreams, type ServedStreams } from './streams.ts';
import { sendUpload, serveUpload } from './uploads.ts';

/** `read` and `write` return the id of a stream. */
export interface CarriedChanges extends Omit<ChangesPort, 'read' | 'write'> {
  read(data: MovedData, fileName: string): Promise<string>;
  write(data: MovedData, fileName: string): Promise<string>;
}

const data = { target: name, state, series: count };
const box = object({ ephemeral: text, encrypted: text });
const received = outcome(object({ stored: count.nullable(), file: text.nullable() }));
const about = (asked: MovedData): CallSubject => ({ target: asked.target, state: asked.state });
const ofFile = { args: z.tuple([object(data), name]), answer: text, about };

export const changesRows: CallRows<CarriedChanges> = {
  images: { args: z.tuple([name, digest]), answer: outcome(byName(text)), about: ofTarget },
  snapshot: {
    args: z.tuple([
      object({ ...data, about: aboutBackup, backupRoot: text.exactOptional(), release: digest.exactOptional() }),
    ]),
    answer: outcome(text),
    about: (asked) => ({ ...about(asked), backups: [asked.backupRoot] }),
    long: 'own',
  },
  cut: {
    args: z.tuple([
      object({
        ...data,
        stored: count.nullable(),
        of: z.union([z.enum(['new', 'same']), object({ backup: text })]),
        recipient: text,
      }),
    ]),
    answer: outcome(
      object({
        files: list(name),
        position: count.nullable(),
        isWhole: z.boolean(),
        dataBytes: count.exactOptional(),
        facts: text.exactOptional(),
        box,
      }),
    ),
    about: (asked) => ({ ...about(asked), backups: typeof asked.of === 'string' ? [] : [asked.of.backup] }),
    long: 'own',
  },
  read: ofFile,
  received: { args: z.tuple([object(data)]), answer: received, about, long: 'own' },
  write: ofFile,
  apply: {
    args: z.tuple([object({ ...data, facts: text.exactOptional(), box })]),
    answer: received,
    about,
    long: 'own',
  },
  end: { args: z.tuple([object(data)]), answer: done('ended'), about },
};

export const serveChanges = (port: ChangesPort, streams: ServedStreams): Pick<CarriedChanges, 'read' | 'write'> => ({
  read: async (...asked) => streams.opener()(fromReadable(Readable.from(port.read(...asked)))),
  write: async (...asked) => serveUpload(streams, (bytes) => port.write(...asked, bytes)),
});

export const remoteChanges = (calls: CarriedChanges, streams: RemoteStreams): ChangesPort => ({
  ...calls,
  async *read(...asked) {
    yield* streams.read(await calls.read(...asked));
  },
  async write(moved, fileName, bytes) {
    const stream = { id: await calls.write(moved, fileName), target: moved.target };
    return done('kept').parse(await sendUpload(streams, stream, bytes));
  },
});
