import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import files from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { Damaged, openPiece, type Page, writePiece } from './piece.ts';

const HEAD = { from: 4, to: 5, pageBytes: 512, pages: 3, untilMs: 1_700_000_000_000 };
const PAGES = [3, 1].map((number) => ({ number, bytes: Buffer.alloc(512, number) }));
/** As the first version wrote it. Buckets hold such pieces, so it must stay readable. */
const GOLDEN = Buffer.from(
  'SURVTk5EQjEAAAIAAAAAA0AQAAAAAAAAQBQAAAAAAABCeLz+VoAAAIAZ1mEAAAAg' +
    'KLUv/WQIA5UAAEAAAAADAAAAAQIA/UAl/SogAhsoXasAAAAAAAAAAg==',
  'base64',
);

async function read(...chunks: readonly Uint8Array[]): Promise<unknown> {
  const piece = await openPiece(chunks);
  const pages: Page[] = [];
  for await (const batch of piece.pages) pages.push(...batch);
  return [piece.head, pages];
}

test('a piece is read as it was written, in whatever chunks it comes', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'piece-'));
  t.after(() => rmSync(directory, { recursive: true }));
  async function* pages(): AsyncIterable<readonly Page[]> {
    yield PAGES;
  }
  await writePiece(join(directory, 'piece'), HEAD, pages());
  assert.deepEqual(await read(readFileSync(join(directory, 'piece'))), [HEAD, PAGES]);
  assert.deepEqual(await read(...[...GOLDEN].map((byte) => Uint8Array.of(byte))), [HEAD, PAGES]);
});

test('a piece that is cut short or has a changed byte never reads as other pages', async () => {
  for (let at = 0; at < GOLDEN.length; at++) {
    await assert.rejects(read(GOLDEN.subarray(0, at)), Damaged, `cut at ${at}`);
    const changed = Buffer.from(GOLDEN);
    changed.writeUInt8(changed.readUInt8(at) ^ 0x41, at);
    const found = await read(changed).catch((error: unknown) => error);
    if (!(found instanceof Damaged)) assert.deepEqual(found, [HEAD, PAGES], `changed at ${at}`);
  }
});

test('a large piece leaves the last of the disk to the program, and nothing of itself', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'piece-'));
  t.mock.method(files, 'statfs', async () => ({ bavail: 1_000, bsize: 4_096 }));
  syncBuiltinESMExports();
  t.after(() => {
    t.mock.restoreAll();
    syncBuiltinESMExports();
    rmSync(directory, { recursive: true });
  });
  async function* pages(count: number): AsyncIterable<readonly Page[]> {
    yield Array.from({ length: count }, (_, at) => ({ number: at + 1, bytes: Buffer.alloc(512) }));
  }
  await writePiece(join(directory, 'small'), HEAD, pages(3));
  await assert.rejects(writePiece(join(directory, 'large'), HEAD, pages(5_000)), /nearly full/);
  assert.deepEqual(readdirSync(directory), ['small']);
});
