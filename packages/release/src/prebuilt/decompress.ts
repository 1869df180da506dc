import { open } from 'node:fs/promises';
import { pipeline } from 'node:stream';
import { createGunzip, createZstdDecompress } from 'node:zlib';
import { fileChunks } from '@idunn/kernel/helper';

/** Why a file cannot become an artifact. The message is written to follow the file's name. */
export class Unusable extends Error {
  readonly code: 'prebuilt-unusable' | 'prebuilt-too-large';
  constructor(why: string, code: Unusable['code'] = 'prebuilt-unusable') {
    super(why);
    this.code = code;
  }
}

export const tooLarge = (limitBytes: number): Unusable =>
  new Unusable(`is larger than ${limitBytes} bytes when it is unpacked`, 'prebuilt-too-large');

/** The magic bytes of each format, in hexadecimal. They identify an upload, which has no meaningful file name. */
const PACKINGS = {
  gzip: /^1f8b/,
  zstd: /^(?:28b52ffd|5.2a4d18)/,
  zip: /^504b0304/,
  xz: /^fd377a585a00/,
  bzip2: /^425a683[1-9]314159/,
} as const;
export type Packing = keyof typeof PACKINGS | 'none';

export async function packingOf(file: string): Promise<Packing> {
  await using handle = await open(file);
  const { buffer, bytesRead } = await handle.read(Buffer.alloc(8));
  const magicHex = buffer.toString('hex', 0, bytesRead);
  return (Object.keys(PACKINGS) as (keyof typeof PACKINGS)[]).find((name) => PACKINGS[name].test(magicHex)) ?? 'none';
}

/**
 * The bytes of a file, decompressed if it is gzip or zstd. Throws past the limit, so a small file cannot fill the disk.
 */
export async function* contentOf(file: string, packing: Packing, limitBytes: number): AsyncGenerator<Buffer> {
  const rawChunks = fileChunks(file);
  const decoder = packing === 'gzip' ? createGunzip() : packing === 'zstd' ? createZstdDecompress() : null;
  let bytes = 0;
  try {
    for await (const chunk of (decoder === null
      ? rawChunks
      : pipeline(rawChunks, decoder, () => {})) as AsyncIterable<Buffer>) {
      bytes += chunk.length;
      if (bytes > limitBytes) throw tooLarge(limitBytes);
      yield chunk;
    }
  } catch (error) {
    if (!(error instanceof Error) || error instanceof Unusable || 'syscall' in error) throw error;
    throw new Unusable(`is damaged ${packing}: ${error.message}`);
  }
}

export const BLOCK_BYTES = 512;

/** Whether the content begins with a header of tar. */
export async function isTar(content: AsyncIterable<Buffer>): Promise<boolean> {
  let head = Buffer.alloc(0);
  for await (const chunk of content) {
    head = Buffer.concat([head, chunk]);
    if (head.length >= BLOCK_BYTES) break;
  }
  return head.toString('latin1', 257, 262) === 'ustar';
}
