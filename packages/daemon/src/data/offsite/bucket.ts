// The backups and markers in the off-site destination, which Idunn calls the bucket. No write is conditional, so every
// store will do.
import { createHash, randomUUID } from 'node:crypto';
import { createWriteStream } from 'node:fs';
import { rename, rm } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import type { StoredBackup } from '@idunn/client';
import { type Evidence, messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { decrypted, encrypted, encrypterFor, isWrongKey } from './age.ts';
import { newestFirst, storedAs } from './layout.ts';
import type { LocalBackup } from './local.ts';
import { markerAt, markerObject, markersIn, type RestoreMarker, type StoredMarker } from './markers.ts';
import { openPlace } from './places/open.ts';
import type { OffsitePlace, PlaceSettings } from './places/port.ts';

export class OffsiteBucket {
  readonly place: OffsitePlace;

  private constructor(place: OffsitePlace) {
    this.place = place;
  }

  /** Stays connected during `work`. An abort closes the connections. */
  static async use<T>(
    settings: PlaceSettings,
    work: (bucket: OffsiteBucket) => Promise<Outcome<T>>,
    signal?: AbortSignal,
  ): Promise<Outcome<T>> {
    const made = await openPlace(settings);
    if (!made.ok) return made;
    const close = (): void => made.value.close();
    signal?.addEventListener('abort', close);
    try {
      signal?.throwIfAborted();
      return await work(new OffsiteBucket(made.value));
    } finally {
      signal?.removeEventListener('abort', close);
      close();
    }
  }

  /** Writes, lists, reads and deletes one small object. */
  async test(): Promise<Outcome<unknown>> {
    const key = `idunn-test-${randomUUID()}`;
    const created = await this.place.create();
    const written = created.ok ? await this.place.upload(key, Readable.from([Buffer.from(key)])) : created;
    if (!written.ok) return written;
    const listed = await this.place.find(key);
    const read = known(await this.place.download(key), key);
    const content = read.ok ? await text(read.value) : null;
    const removed = await this.place.remove([key]);
    if (!listed.ok) return listed;
    if (!read.ok) return read;
    return content === key && listed.value.length === 1 ? removed : failed('The store does not show what was written.');
  }

  /** The backups in one fleet's folder, or in all, newest first. */
  async list(fleet?: string): Promise<Outcome<readonly StoredBackup[]>> {
    const listed = await this.place.find(`${fleet ?? '*'}/*/*.tar.gz.*`);
    if (!listed.ok) return listed;
    return ok(newestFirst(listed.value.flatMap((one) => storedAs(one.key, one.bytes, one.modifiedMs) ?? [])));
  }

  /** Encrypts as it uploads, and returns the object's file key. The object counts once the store shows its size. */
  async upload(
    { read, bytes }: Pick<LocalBackup, 'read' | 'bytes'>,
    object: string,
    recipients: readonly string[],
    signal: AbortSignal,
  ): Promise<Outcome<string>> {
    const encrypter = encrypterFor(recipients);
    if (!encrypter.ok) return encrypter;
    const plain = read();
    const content = await encrypted(encrypter.value, plain);
    // A failed upload stops reading. The file must still be closed, on whichever machine it is.
    const stored = await this.place.upload(object, content, signal).finally(() => void plain.return(undefined));
    const listed = stored.ok ? await this.place.find(object) : stored;
    if (!listed.ok) return listed;
    const [found, wanted] = [listed.value.find(({ key }) => key === object)?.bytes ?? 0, content.size(bytes)];
    if (found === wanted) return ok(content.fileKey);
    // Delete the object, so that it is not mistaken for a valid backup.
    await this.place.remove([object]);
    return failed(`The store shows ${found} of the ${wanted} bytes of ${object}.`);
  }

  /** The file gets its name once all of it was decrypted. */
  async download({ object }: StoredBackup, keys: readonly string[], file: string): Promise<Outcome<unknown>> {
    const content = known(await this.place.download(object), object);
    if (!content.ok) return content;
    const draft = join(dirname(file), `.${basename(file)}.partial`);
    try {
      await rm(draft, { force: true });
      const plain = await decrypted(keys, content.value);
      await pipeline(plain, createWriteStream(draft, { flags: 'wx', mode: 0o600, flush: true }));
      return ok(await rename(draft, file));
    } catch (error) {
      await rm(draft, { force: true });
      if (isWrongKey(error)) {
        const remedy = 'Use the key that idunn offsite init had when this backup was uploaded.';
        return refused(refusal('offsite-key-unusable', `The key does not open ${object}.`, { remedy }));
      }
      if ((error as NodeJS.ErrnoException).code === 'ENOSPC') {
        return refused(refusal('backup-no-space', `The disk of ${dirname(file)} has no room for ${object}.`));
      }
      const remedy =
        'Run the command again. If the object is damaged, name an older one that idunn offsite list shows.';
      return refused(refusal('offsite-failed', `${object} could not be fetched: ${String(error)}.`, { remedy }));
    }
  }

  /** Fetches and decrypts an object, and keeps only the digest. `offsite-failed` says that the object is damaged. */
  async digestOf(object: string, fileKey: string): Promise<Outcome<string>> {
    const content = known(await this.place.download(object), object);
    if (!content.ok) return content;
    const [bytes, transfer] = [content.value, { isBroken: false }];
    async function* watched(): AsyncGenerator<Uint8Array> {
      try {
        yield* bytes;
      } catch (error) {
        transfer.isBroken = true;
        throw error;
      }
    }
    const identity = { unwrapFileKey: () => Buffer.from(fileKey, 'hex') };
    try {
      return ok(await digestOfStream(await decrypted([identity], watched())));
    } catch (error) {
      if (transfer.isBroken) return refused(refusal('bucket-unreachable', `${object} broke off: ${messageOf(error)}.`));
      return failed(`${object} does not decrypt: ${messageOf(error)}.`);
    }
  }

  /** The markers in one fleet's folder, or in all. */
  async markers(fleet?: string): Promise<Outcome<readonly StoredMarker[]>> {
    const listed = await this.place.find(`${markersIn(fleet ?? '*')}*/from/*/to/*/*`);
    return listed.ok ? ok(listed.value.flatMap(({ key, modifiedMs }) => markerAt(key, modifiedMs) ?? [])) : listed;
  }

  mark(marker: RestoreMarker): Promise<Outcome<unknown>> {
    const content = `While this object exists, ${marker.from} does not run ${marker.target}.\n`;
    return this.place.upload(markerObject(marker), Readable.from([Buffer.from(content)]));
  }

  async unmark(markers: readonly RestoreMarker[]): Promise<Outcome<unknown>> {
    return markers.length === 0 ? ok(null) : this.place.remove(markers.map(markerObject));
  }

  remove(backups: readonly StoredBackup[]): Promise<Outcome<unknown>> {
    return this.place.remove(backups.map(({ object }) => object));
  }
}

export async function digestOfStream(chunks: AsyncIterable<Uint8Array>): Promise<string> {
  const hash = createHash('sha256');
  for await (const chunk of chunks) hash.update(chunk);
  return hash.digest('hex');
}

const failed = (reason: string): Outcome<never> => refused(refusal('offsite-failed', reason));

function known<T>(evidence: Evidence<T>, object: string): Outcome<T> {
  if (evidence.kind === 'seen') return ok(evidence.value);
  return evidence.kind === 'absent'
    ? refused(refusal('offsite-backup-missing', `The bucket has no ${object}.`))
    : refused(refusal('bucket-unreachable', evidence.because));
}
