import assert from 'node:assert/strict';
import { createCipheriv, hash } from 'node:crypto';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { BackupManifest } from '../../backups/manifest.ts';
import { BLOCK_BYTES, DELTA_LIST, type Delta, deltaListSchema } from '../../backups/parts/deltas/format.ts';
import { packExactParts } from '../pack-parts.ts';
import { unpackExact } from '../unpack.ts';
import { facts, state } from './backups.ts';
import { describeTree } from './trees.ts';

/** Bytes that follow from the seed and do not compress. */
export const noise = (seed: number, length: number): Buffer =>
  createCipheriv('aes-256-ctr', hash('sha256', String(seed), 'buffer'), Buffer.alloc(16)).update(Buffer.alloc(length));

/** A tree's description in which digests stand for the contents, so that a failure stays readable. */
export const digestTree = (top: string): readonly object[] =>
  describeTree(top).map((entry) =>
    'bytes' in entry ? { ...entry, bytes: hash('sha1', entry.bytes as Buffer), hasHoles: null } : entry,
  );

export interface SeriesBackup {
  readonly file: string;
  readonly tree: readonly object[];
  readonly manifest: BackupManifest;
}

/** A project's data in a temporary directory, and the backups in parts that are taken of it. */
export class BackupSeries implements Disposable {
  readonly home: string = fs.mkdtempSync(join(tmpdir(), 'deltas-'));
  readonly data: string = join(this.home, 'root/data');
  readonly shared: string = join(this.home, 'backups/shared');
  #count = 0;
  #writes = 0;

  constructor() {
    fs.mkdirSync(this.data, { recursive: true });
    // Smaller data gets no shared parts.
    fs.writeFileSync(join(this.data, 'ballast'), '');
    fs.truncateSync(join(this.data, 'ballast'), 2 ** 24);
  }

  /** Writes into a file, or creates it. Each write gives it another time, however coarse the clock is. */
  write(name: string, position: number, bytes: Buffer): void {
    const file = fs.openSync(join(this.data, name), fs.constants.O_WRONLY | fs.constants.O_CREAT);
    fs.writeSync(file, bytes, 0, bytes.length, position);
    this.#writes += 1;
    fs.futimesSync(file, this.#writes, this.#writes + 0.25);
    fs.closeSync(file);
  }

  /** Gives so many blocks new contents, from the block `first` on. */
  rewrite(name: string, first: number, blocks: number): void {
    this.write(name, first * BLOCK_BYTES, noise(this.#writes, blocks * BLOCK_BYTES));
  }

  newDirectory(): string {
    const file = join(this.home, `backups/${this.#count++}.parts`);
    fs.mkdirSync(file, { recursive: true });
    return file;
  }

  async take({ file = this.newDirectory(), renewsParts = true } = {}): Promise<SeriesBackup> {
    const orders = { root: join(this.home, 'root'), file, facts, shared: this.shared, renewsParts };
    return { file, manifest: await packExactParts(orders), tree: digestTree(this.data) };
  }

  /** The restored data, or the reason for the refusal. */
  async restored(file: string): Promise<readonly object[] | string> {
    const to = join(this.home, 'restored');
    const unpacked = await unpackExact(file, to, state);
    const result = unpacked.ok ? digestTree(join(to, 'data')) : unpacked.refusal.reason;
    fs.rmSync(to, { recursive: true });
    return result;
  }

  async assertRestores({ file, tree }: SeriesBackup): Promise<void> {
    assert.deepEqual(await this.restored(file), tree);
  }

  /** The size of all backups and the shared directory. A file with several names counts once. */
  storedBytes(): number {
    const top = join(this.home, 'backups');
    const all = fs.readdirSync(top, { recursive: true, encoding: 'utf8' }).map((path) => fs.statSync(join(top, path)));
    const sizes = new Map(all.filter((status) => status.isFile()).map(({ ino, size }) => [ino, size]));
    return [...sizes.values()].reduce((sum, size) => sum + size, 0);
  }

  [Symbol.dispose](): void {
    fs.rmSync(this.home, { recursive: true });
  }
}

export function deltasOf({ file }: SeriesBackup): readonly Delta[] {
  const list = join(file, DELTA_LIST);
  return fs.existsSync(list) ? deltaListSchema.parse(JSON.parse(fs.readFileSync(list, 'utf8'))).files : [];
}
