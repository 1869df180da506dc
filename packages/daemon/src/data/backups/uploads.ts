// Joins the pieces of an upload into one stream. Small requests pass every proxy, and can be sent again.
import { PassThrough } from 'node:stream';
import { messageOf, type Outcome, ok, refusal, refused, type Timers, Turns } from '@idunn/kernel';

/** An upload is forgotten if no piece comes for this long. */
export const UPLOAD_IDLE_MS = 300_000;

export interface BackupPiece {
  readonly upload: string;
  /** The size of the whole file. */
  readonly size: number;
  readonly offset: number;
  readonly bytes: Uint8Array;
}

/** Stores the whole file, and returns its path. */
type Keep = (content: AsyncIterable<Uint8Array>, signal: AbortSignal) => Promise<Outcome<string>>;
type Progress = Outcome<{ readonly receivedBytes: number; readonly file: string | null }>;

interface OpenUpload {
  readonly id: string;
  readonly size: number;
  readonly content: PassThrough;
  readonly abort: AbortController;
  readonly kept: Promise<Outcome<string>>;
  receivedBytes: number;
  cancelExpiry?: () => void;
}

const BROKEN_OFF = refusal('upload-incomplete', 'The upload was interrupted, or another one has replaced it.', {
  remedy: 'Upload the file again.',
});

/** The uploads in progress. A service has one upload at a time, and a new one replaces it. */
export class BackupUploads {
  readonly #timers: Timers;
  readonly #open = new Map<string, OpenUpload>();
  readonly #turns = new Turns();

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  /** Answers once the piece is passed on. Only the first piece calls `keep`, and the last one waits for its end. */
  add(target: string, piece: BackupPiece, keep: Keep): Promise<Progress> {
    return this.#turns.take(target, async (): Promise<Progress> => {
      if (piece.offset === 0 && this.#open.get(target)?.id !== piece.upload) this.#begin(target, piece, keep);
      const upload = this.#open.get(target);
      if (upload === undefined || upload.id !== piece.upload) return refused(BROKEN_OFF);
      upload.cancelExpiry?.();
      const progress = await passOn(upload, piece);
      if (this.#open.has(target)) upload.cancelExpiry = this.#timers.after(UPLOAD_IDLE_MS, () => this.#end(target));
      return progress;
    });
  }

  close(): void {
    for (const target of this.#open.keys()) this.#end(target);
  }

  #begin(target: string, { upload: id, size }: BackupPiece, keep: Keep): void {
    this.#end(target);
    const [content, abort] = [new PassThrough(), new AbortController()];
    const kept = keep(content, abort.signal)
      .catch((error: unknown) => refused({ ...BROKEN_OFF, reason: `The upload failed: ${messageOf(error)}.` }))
      .finally(() => content.destroy());
    this.#open.set(target, { id, size, content, abort, kept, receivedBytes: 0 });
  }

  #end(target: string): void {
    const upload = this.#open.get(target);
    this.#open.delete(target);
    upload?.cancelExpiry?.();
    upload?.abort.abort();
    upload?.content.destroy();
  }
}

/**
 * Writes a piece to the upload's stream. A piece at the wrong offset is ignored, and the answer says where to resume.
 */
async function passOn(upload: OpenUpload, { offset, bytes }: BackupPiece): Promise<Progress> {
  const { content, size } = upload;
  if (offset + bytes.length > size) return refused(refusal('request-invalid', 'The piece ends after the file.'));
  if (offset === upload.receivedBytes && content.writable) {
    upload.receivedBytes += bytes.length;
    const taken = Promise.withResolvers<unknown>();
    content.once('close', taken.resolve).write(bytes, taken.resolve);
    await taken.promise;
    content.off('close', taken.resolve);
    if (upload.receivedBytes === size) content.end();
  }
  const { receivedBytes } = upload;
  if (content.writable) return ok({ receivedBytes, file: null });
  const kept = await upload.kept;
  return kept.ok ? ok({ receivedBytes, file: kept.value }) : kept;
}
