// A real file system of a chosen size, in a file on a loop device.
import { execFile, spawnSync } from 'node:child_process';
import { appendFileSync, existsSync, mkdirSync, rmSync, statfsSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { isErrno } from '@idunn/kernel';

/** Both have their default settings. They discard nothing, because that would make the file sparse. */
const FORMATS = {
  ext4: ['mkfs.ext4', '-q', '-E', 'nodiscard'],
  XFS: ['mkfs.xfs', '-q', '-K', '-m', 'reflink=1'],
} as const;
export type FileSystem = keyof typeof FORMATS;

const OUTPUT_LIMIT = 256 * 2 ** 20;
const BLOCK = Buffer.alloc(4_096, 1);

export async function run(...[program = '', ...words]: readonly string[]): Promise<string> {
  return (await promisify(execFile)(program, words, { maxBuffer: OUTPUT_LIMIT })).stdout.trim();
}

/** What the files below a directory take on the disk. It skips those that vanish meanwhile. */
export async function bytesIn(directory: string): Promise<number> {
  const output = await run('du', '-sB1', directory).catch((error: { stdout: string }) => error.stdout);
  return Number.parseInt(output, 10);
}

/** Why this machine cannot make such a disk; `false` if it can. */
export function noDisk(fileSystem: FileSystem): string | false {
  const [program] = FORMATS[fileSystem];
  if (spawnSync(program, ['-V']).error !== undefined) return `${program} is not installed`;
  return !existsSync('/dev/loop-control') && 'this machine has no loop devices';
}

/** Only `discard`, or the end of the mount namespace, frees the device. */
export class Disk {
  readonly directory: string;
  readonly #fileSystem: FileSystem;
  readonly #bytes: number;

  constructor(directory: string, fileSystem: FileSystem, bytes: number) {
    this.directory = directory;
    this.#fileSystem = fileSystem;
    this.#bytes = bytes;
  }

  /** Mounts a new, empty disk. */
  async mount(): Promise<void> {
    const image = `${this.directory}.image`;
    mkdirSync(this.directory, { recursive: true });
    await run('fallocate', '--length', String(Math.round(this.#bytes)), image);
    // Without direct I/O, the page cache would hold every block twice.
    const device = await run('losetup', '--find', '--show', '--direct-io=on', image);
    try {
      await run(...FORMATS[this.#fileSystem], device);
      await run('mount', device, this.directory);
    } finally {
      // The kernel keeps the device and its file while they are mounted.
      await run('losetup', '--detach', device);
      rmSync(image);
    }
  }

  /** Takes the disk away, with all that is on it. */
  discard(): void {
    spawnSync('umount', ['--lazy', this.directory]);
  }

  /** As `df` counts it, once everything is written. */
  async usage(): Promise<{ readonly usedBytes: number; readonly totalBytes: number }> {
    await run('sync', '--file-system', this.directory);
    const { blocks, bfree, bsize } = statfsSync(this.directory);
    return { usedBytes: (blocks - bfree) * bsize, totalBytes: blocks * bsize };
  }

  /** Takes every free block, also those that ext4 reserves for root. Returns what gives them back. */
  fill(): () => void {
    const file = join(this.directory, 'filler');
    // It fails, and on ext4 keeps what it has got.
    spawnSync('fallocate', ['--length', String(Math.round(this.#bytes)), file]);
    try {
      for (;;) appendFileSync(file, BLOCK);
    } catch (error) {
      if (!isErrno(error, 'ENOSPC')) throw error;
    }
    return () => rmSync(file);
  }
}
