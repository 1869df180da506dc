import { spawn } from 'node:child_process';
import { pipeline } from 'node:stream/promises';
import { createGunzip, createZstdDecompress } from 'node:zlib';
import { fileChunks } from '@idunn/kernel/helper';

export type DumpBytes = AsyncIterable<Buffer>;

const HEAD_BYTES = 4_096;
const STDERR_LIMIT = 2_000;
const LAYER_LIMIT = 3;

/** How each kind of packing begins, and how to undo it. */
const PACKINGS: readonly (readonly [string, (bytes: DumpBytes) => DumpBytes])[] = [
  ['\x1f\x8b', (bytes) => through(createGunzip(), bytes)],
  ['\x28\xb5\x2f\xfd', (bytes) => through(createZstdDecompress(), bytes)],
  ['\xfd7zXZ', (bytes) => filtered(bytes, 'xz', ['-dc'])],
  ['BZh', (bytes) => filtered(bytes, 'bzip2', ['-dc'])],
  // What `dokku postgres:backup` uploads.
  ['backup/', (bytes) => filtered(bytes, 'tar', ['-xOf', '-', 'backup/export'])],
];

/** The file as it is, and then after each unpacking, with its first bytes. Throws if it cannot be unpacked. */
export async function* layersOf(
  file: string,
): AsyncGenerator<{ readonly head: string; readonly open: () => DumpBytes }> {
  let open = (): DumpBytes => fileChunks(file);
  for (let layers = 0; layers <= LAYER_LIMIT; layers++) {
    let head = '';
    for await (const chunk of open()) {
      head += chunk.toString('latin1');
      if (head.length >= HEAD_BYTES) break;
    }
    if (/^(?:\xff\xfe|\xfe\xff)/.test(head))
      throw new Error('it is in UTF-16, as PowerShell’s > writes it; iconv -f UTF-16 -t UTF-8 converts plain SQL');
    yield { head, open };
    const packed = open;
    const unpack = PACKINGS.find(([start]) => head.startsWith(start))?.[1];
    if (unpack === undefined) return;
    open = () => unpack(packed());
  }
}

function through(stream: NodeJS.ReadWriteStream, bytes: DumpBytes): DumpBytes {
  // The reader of the stream gets the error.
  pipeline(bytes, stream).catch(() => {});
  return stream as DumpBytes;
}

/** The output of a program that reads `bytes`. Throws with its error output if it fails. */
export async function* filtered(bytes: DumpBytes, program: string, argv: readonly string[]): AsyncGenerator<Buffer> {
  const child = spawn(program, argv, { env: { PATH: '/usr/bin:/bin', LC_ALL: 'C.UTF-8' } });
  let output = '';
  let unread = '';
  child.stderr.on('data', (chunk: Buffer) => (output = `${output}${chunk.toString()}`.slice(0, STDERR_LIMIT)));
  child.on('error', () => (output = `the program ${program} is not installed`));
  const closed = new Promise((resolve) => child.once('close', resolve));
  // A program may well end before its input does.
  const fed = pipeline(bytes, child.stdin).catch(({ code = '', message }: NodeJS.ErrnoException) => {
    if (!/^(?:EPIPE|ERR_STREAM_)/.test(code)) unread = message;
  });
  try {
    yield* child.stdout;
    const [code] = await Promise.all([closed, fed]);
    if (code !== 0 || unread !== '') throw new Error(unread || output.trim() || `${program} was ended`);
  } finally {
    child.kill();
  }
}
