import { constants, existsSync } from 'node:fs';
import { type FileHandle, open, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { refusal, refused } from '@idunn/kernel';
import { SIDE_FILES } from '@idunn/kernel/state-files';
import { must } from '../copies/attempt.ts';
import { readNote, removeNote, writeNote } from '../copies/notes.ts';
import type { StorePlace } from '../copies/store-copier.ts';
import { chainTo, endOf, newestChain } from './chain.ts';
import type { Deps } from './deps.ts';
import type { Bytes, Span } from './piece.ts';
import { applyPiece, PieceShelf, type StoredPiece } from './piece-store.ts';
import { inspect } from './restore.ts';

/** Up to this many pieces are requested by name. Beyond that, they are listed and fetched in parallel. */
const BY_NAME = 8;

/** Deletes the followed copy of a store. */
export async function dropFollowed({ work }: StorePlace): Promise<void> {
  await removeNote(join(work, 'followed.json'));
  for (const side of ['', ...SIDE_FILES]) await rm(join(work, `followed${side}`), { force: true });
}

/** A local copy of another machine's database, under a temporary name. SQLite opens it only between two updates. */
export class FollowedDatabase {
  readonly stamp: number;
  readonly path: string;
  /** True if SQLite has checked the copy, at this position or an earlier one. */
  isChecked = false;
  readonly #deps: Deps;
  readonly #store: StorePlace;
  readonly #shelf: PieceShelf;
  readonly #note: string;
  /**
   * The copy is complete up to `position`, and may have pages of later positions up to `touched`. `null` until the note
   * is read.
   */
  #at: { position: number; touched: number } | null = null;

  constructor(deps: Deps, store: StorePlace, stamp: number) {
    this.#deps = deps;
    this.#store = store;
    this.stamp = stamp;
    this.#shelf = new PieceShelf(deps.bucket, store, stamp);
    this.path = join(store.work, 'followed');
    this.#note = `${this.path}.json`;
  }

  /**
   * Applies the bucket's new pieces, and returns whether a copy exists. `lists` forces a listing of the bucket, which
   * is the only way to find full and merged pieces.
   */
  async catchUp(lists: boolean, signal: AbortSignal): Promise<boolean> {
    const at = await this.#load();
    await this.#change(async (file) => {
      const isSettled = at.position > 0 && at.touched === at.position;
      if (isSettled && !lists && (await this.#byName(file, at.position + 4 * BY_NAME, signal)) === 'ended') return;
      const pieces = await this.#shelf.list();
      const newest = endOf(newestChain(pieces));
      if (newest < at.touched) throw new Error(`the bucket no longer holds position ${at.touched}`);
      await this.#take(file, chainTo(pieces, at.position, newest) ?? [], signal);
    });
    return at.position > 0;
  }

  /** Brings the copy to exactly `position`, syncs it, and returns its size. */
  async reach(position: number, signal: AbortSignal): Promise<number> {
    if ((await this.#load()).touched > position) await this.#drop();
    const at = await this.#load();
    await this.#change(async (file) => {
      if (at.position > 0 && position - at.position <= BY_NAME) await this.#byName(file, position, signal);
      if (at.position < position) await this.#take(file, await this.#shelf.chain(at.position, position), signal);
    });
    return (await stat(this.path)).size;
  }

  /** If the copy is damaged, deletes it and throws. The copy then starts from scratch. */
  async check(signal: AbortSignal): Promise<void> {
    const isEmpty = (await stat(this.path)).size === 0;
    const verdict = isEmpty ? null : await inspect({ kind: 'check', file: this.path }, this.#deps.timers, signal);
    this.isChecked = verdict?.kind !== 'damaged';
    if (verdict?.kind !== 'damaged') return;
    await this.#drop();
    const { id, service } = this.#store;
    const reason = `The database ${id} of ${service} cannot be fetched: the copy is damaged: ${verdict.because}.`;
    must(refused(refusal('copy-unfetched', reason, { remedy: refusal('database-damaged', reason).remedy })));
  }

  async #drop(): Promise<void> {
    await dropFollowed(this.#store);
    this.#at = null;
    this.isChecked = false;
  }

  async #load(): Promise<{ position: number; touched: number }> {
    if (this.#at !== null && (this.#at.touched === 0 || existsSync(this.path))) return this.#at;
    const note = await readNote<{ stamp: number; position: number }>(this.#note);
    if (note?.stamp !== this.stamp || !existsSync(this.path)) {
      await this.#drop();
      this.#at = { position: 0, touched: 0 };
    } else {
      // An earlier daemon may have got further than its note says, though not beyond what the bucket has.
      const newest = endOf(newestChain(await this.#shelf.list()));
      this.#at = { position: note.position, touched: Math.max(newest, note.position) };
    }
    return this.#at;
  }

  async #change(act: (file: FileHandle) => Promise<void>): Promise<void> {
    const before = this.#at?.position;
    await using file = await open(this.path, constants.O_RDWR | constants.O_CREAT, 0o600);
    try {
      await act(file);
    } finally {
      if (this.#at?.position !== before) {
        await file.datasync().catch(async (error: unknown) => {
          await this.#drop();
          throw error;
        });
        await writeNote(this.#note, { stamp: this.stamp, position: this.#at?.position }, 'process');
      }
    }
  }

  async #byName(file: FileHandle, limit: number, signal: AbortSignal): Promise<'ended' | 'reached'> {
    for (let from = this.#at?.position ?? limit; from < limit; from++) {
      const bytes = await this.#shelf.next(from, signal);
      if (bytes === null) return 'ended';
      await this.#apply(file, { from, to: from + 1 }, bytes, signal);
    }
    return 'reached';
  }

  async #take(file: FileHandle, chain: readonly StoredPiece[], signal: AbortSignal): Promise<void> {
    for await (const [piece, bytes] of this.#shelf.read(chain, signal)) await this.#apply(file, piece, bytes, signal);
  }

  async #apply(file: FileHandle, span: Span, bytes: Bytes, signal: AbortSignal): Promise<void> {
    const at = this.#at as { position: number; touched: number };
    at.touched = Math.max(at.touched, span.to);
    if (span.from === 0) this.isChecked = false;
    await applyPiece(file, span, bytes, signal);
    at.position = span.to;
  }
}
