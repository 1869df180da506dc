// Changes the files of the received tree to what the catalog says. Each step is safe to repeat.
import {
  chmodSync,
  closeSync,
  constants,
  ftruncateSync,
  linkSync,
  lstatSync,
  mkdirSync,
  openSync,
  type Stats,
  symlinkSync,
  unlinkSync,
  writeSync,
} from 'node:fs';
import { removeTree } from '@idunn/kernel/trees';
import { punchHole } from '../blocks.ts';
import { applyMetadata, makeFifo } from '../metadata.ts';
import { SYNCED_SINGLY, syncCopy } from '../mirror-index.ts';
import { bytesOf, type RawPath, rawPath } from '../names.ts';
import { contentStamp } from '../written.ts';
import { type BlockCatalog, parentOf } from './catalog.ts';
import type { ListedTreeEntry } from './format.ts';
import type { ApplyOrders } from './orders.ts';
import { REPLACED, touch } from './read-list.ts';

type TouchedRow = Readonly<{ path: RawPath; kept: number; entry: string | null }>;

/** As `kept`: the entry is as the catalog says, but for its blocks and metadata. */
const PLACED = 2 ** 53;
const statusOf = (file: Buffer): Stats | undefined => lstatSync(file, { throwIfNoEntry: false });

export class ReceivedTree implements Disposable {
  readonly #catalog: BlockCatalog;
  readonly #top: string;
  readonly #owner: ApplyOrders['owner'];
  readonly #written = new Set<RawPath>();
  #open: { readonly path: RawPath; readonly descriptor: number; readonly size: number } | undefined;

  constructor(catalog: BlockCatalog, top: string, owner: ApplyOrders['owner']) {
    this.#catalog = catalog;
    this.#top = top;
    const [uid = 0, gid = 0] = [process.geteuid?.(), process.getegid?.()];
    this.#owner = owner ?? (uid === 0 ? undefined : { uid, gid });
  }

  /** Creates, removes and resizes the touched entries, each directory before what is in it. */
  async place(): Promise<void> {
    const sql = 'SELECT path, kept, entry FROM touched LEFT JOIN entries USING (path) WHERE kept < ? ORDER BY path';
    for (const { path, kept, entry } of this.#catalog.each<TouchedRow>(sql, PLACED)) {
      // What lay in a removed directory has gone with it, and its path may lead through a link now.
      if (entry === null && this.#catalog.entry(parentOf(path))?.kind !== 'directory') continue;
      const file = this.#toChange(path);
      const status = statusOf(file);
      if (kept === REPLACED && status?.isDirectory() === true) await removeTree(file);
      else if (kept === REPLACED && status !== undefined) unlinkSync(file);
      else if (status?.isDirectory() === true || status?.isFile() === true) chmodSync(file, status.mode | 0o700);
      if (entry !== null) this.#create(file, JSON.parse(entry), kept);
    }
    this.#catalog.run('UPDATE touched SET kept = ? WHERE kept < ?', PLACED, PLACED);
  }

  #create(file: Buffer, { kind, size, target = '' }: ListedTreeEntry, kept: number): void {
    if (kind === 'file') {
      using files = new DisposableStack();
      const flags = constants.O_WRONLY | constants.O_NOFOLLOW | (kept === REPLACED ? constants.O_CREAT : 0);
      const descriptor = files.adopt(openSync(file, flags, 0o600), closeSync);
      if (kept >= 0 && kept < size) ftruncateSync(descriptor, kept);
      ftruncateSync(descriptor, size);
    } else if (kept !== REPLACED) return;
    else if (kind === 'directory') mkdirSync(file, { mode: 0o700 });
    else if (kind === 'symlink') symlinkSync(bytesOf(target), file);
    else if (kind === 'fifo' && !makeFifo(file)) throw new Error(`the named pipe ${file.toString()} cannot be made`);
  }

  /** Writes blocks into a file, but nothing past its end. `isZeros` makes a hole where the file system can. */
  write(path: RawPath, position: number, bytes: Buffer, isZeros: boolean): void {
    if (this.#open?.path !== path) {
      this[Symbol.dispose]();
      const file = this.#toChange(path);
      // A call that was killed after `finish` may have left the file read-only.
      const status = lstatSync(file);
      if (status.isFile() && (status.mode & 0o200) === 0) chmodSync(file, status.mode | 0o200);
      const descriptor = openSync(file, constants.O_WRONLY | constants.O_NOFOLLOW);
      this.#open = { path, descriptor, size: this.#catalog.entry(path)?.size ?? 0 };
    }
    const { descriptor, size } = this.#open;
    const length = Math.min(bytes.length, size - position);
    if (isZeros && punchHole(descriptor, position, length)) return;
    for (let done = 0; done < length;) done += writeSync(descriptor, bytes, done, length - done, position + done);
  }

  /** Makes the further names of files, and gives the touched entries their metadata. Call it after the last write. */
  finish(): void {
    const links = this.#catalog.all<{ path: RawPath; entry: string }>(
      "SELECT path, entry FROM entries WHERE kind = 'link'",
    );
    for (const { path, entry } of links) this.#link(path, JSON.parse(entry).target);
    // A directory comes last, because its mode may forbid access to what is in it.
    const sql = 'SELECT path, entry FROM touched JOIN entries USING (path) ORDER BY path DESC';
    const stamps: (readonly [string, RawPath])[] = [];
    for (const row of this.#catalog.each<{ path: RawPath; entry: string }>(sql)) {
      const { kind, attributes, ...metadata }: ListedTreeEntry = JSON.parse(row.entry);
      if (kind === 'link') continue;
      const file = this.#toChange(row.path);
      applyMetadata(file, { ...metadata, ...this.#owner, attributes: new Map(attributes) });
      if (kind === 'file') stamps.push([contentStamp(lstatSync(file)), row.path]);
    }
    // If this side sends next, it need not read a file that is still the one that was written here.
    for (const stamp of stamps)
      this.#catalog.run('UPDATE entries SET stamp = ?, ctime = NULL WHERE path = ?', ...stamp);
  }

  #link(path: RawPath, target: RawPath): void {
    const kind = this.#catalog.entry(target)?.kind;
    // A direct sender may have stopped at its limit before it came to this name.
    if (kind !== 'file') return;
    const [file, original] = [this.#fileAt(path), this.#fileAt(target)];
    const status = statusOf(file);
    if (status?.ino === lstatSync(original).ino) return;
    const directory = this.#toChange(parentOf(path));
    chmodSync(directory, lstatSync(directory).mode | 0o700);
    touch(this.#catalog, path, PLACED);
    if (status !== undefined) unlinkSync(file);
    linkSync(original, file);
  }

  /** Makes all changes so far durable. */
  sync(): void {
    this[Symbol.dispose]();
    if (this.#written.size > 0) syncCopy(this.#top, this.#written);
    this.#written.clear();
  }

  #fileAt(path: RawPath): Buffer {
    return bytesOf(rawPath(this.#top) + path);
  }

  #toChange(path: RawPath): Buffer {
    if (this.#written.size <= SYNCED_SINGLY) this.#written.add(path);
    return this.#fileAt(path);
  }

  [Symbol.dispose](): void {
    if (this.#open !== undefined) closeSync(this.#open.descriptor);
    this.#open = undefined;
  }
}
