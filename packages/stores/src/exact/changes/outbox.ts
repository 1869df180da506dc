// The packs and the list that wait to be sent.
import { randomBytes } from 'node:crypto';
import {
  closeSync,
  fsyncSync,
  mkdirSync,
  openSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import type { BlockCatalog } from './catalog.ts';
import { BLOCK_BYTES, newKey, PACK_BLOCKS, seal } from './format.ts';
import { listFileName, type OutgoingFile, outboxIn, packFileName, parseFileName } from './orders.ts';

const DRAFT = '.draft';

export class Outbox {
  readonly #directory: string;

  constructor(work: string) {
    this.#directory = outboxIn(work);
    mkdirSync(this.#directory, { recursive: true, mode: 0o700 });
  }

  /** Writes a durable file, and returns its size. */
  write(fileName: string, chunks: Iterable<Buffer>): number {
    using files = new DisposableStack();
    const path = join(this.#directory, fileName);
    const descriptor = files.adopt(openSync(path, 'w', 0o600), closeSync);
    for (const chunk of chunks) writeFileSync(descriptor, chunk);
    fsyncSync(descriptor);
    fsyncSync(files.adopt(openSync(this.#directory, 'r'), closeSync));
    return statSync(path).size;
  }

  /**
   * A list stays a temporary file until the catalog has committed it, because a list that is sent can never be taken
   * back.
   */
  draft(position: number, chunks: Iterable<Buffer>): number {
    return this.write(listFileName(position) + DRAFT, chunks);
  }

  /** Deletes each file that `isWanted` rejects. A temporary file that it accepts becomes a list. */
  tidy(isWanted: (file: Pick<OutgoingFile, 'kind' | 'name'>) => boolean): void {
    for (const fileName of readdirSync(this.#directory)) {
      const finalName = fileName.endsWith(DRAFT) ? fileName.slice(0, -DRAFT.length) : fileName;
      const [file, path] = [parseFileName(finalName), join(this.#directory, fileName)];
      if (file === null || !isWanted(file)) rmSync(path);
      else if (finalName !== fileName) renameSync(path, join(this.#directory, finalName));
    }
  }

  /** The packs, and then the list. */
  files(): readonly OutgoingFile[] {
    const files = readdirSync(this.#directory).flatMap((fileName) => {
      const [file, path] = [parseFileName(fileName), join(this.#directory, fileName)];
      return file === null ? [] : { ...file, fileName, path, bytes: statSync(path).size };
    });
    return files.toSorted((one, other) => other.kind.localeCompare(one.kind));
  }
}

/** Collects changed blocks into packs. */
export class PackWriter {
  blocks = 0;
  readonly #buffer = Buffer.allocUnsafe(PACK_BLOCKS * BLOCK_BYTES);
  readonly #catalog: BlockCatalog;
  readonly #outbox: Outbox;
  readonly #prefix: string;
  #name: string | null = null;
  #count = 0;

  /** `prefix` is the series and the position of the list that will name the packs. */
  constructor(catalog: BlockCatalog, outbox: Outbox, prefix: string) {
    this.#catalog = catalog;
    this.#outbox = outbox;
    this.#prefix = prefix;
  }

  add(block: Buffer): readonly [pack: string, index: number] {
    if (this.#count === PACK_BLOCKS) this.close();
    this.#name ??= `${this.#prefix}/${randomBytes(6).toString('base64url')}`;
    block.copy(this.#buffer, this.#count * BLOCK_BYTES);
    this.blocks += 1;
    return [this.#name, this.#count++];
  }

  close(): void {
    if (this.#name === null) return;
    const key = newKey();
    this.#outbox.write(packFileName(this.#name), [seal(this.#buffer.subarray(0, this.#count * BLOCK_BYTES), key)]);
    this.#catalog.run('INSERT INTO packs VALUES (?, ?, ?)', this.#name, key, this.#count);
    this.#catalog.run(
      'INSERT INTO pending (record) VALUES (?)',
      JSON.stringify(['pack', this.#name, key, this.#count]),
    );
    [this.#name, this.#count] = [null, 0];
  }
}
