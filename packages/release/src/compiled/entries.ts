import { createPublicKey } from 'node:crypto';
import { chmod, lstat, mkdir, readFile, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type Clock, type Digest, envelopeSchema, type SigningKey, signEnvelope, signedBy } from '@idunn/kernel';
import { fileChunks } from '@idunn/kernel/helper';
import { absentAsNull, digestFile, namesIfDirectory, removeTree } from '../adapters/files.ts';

export const COMPILED_LIMIT_BYTES = 4 * 1_024 ** 3;
const PAYLOAD_TYPE = 'application/vnd.idunn.compiled.v1+json';
const FILE = 'compiled';
/** Written last. Its modification time is the entry's last use. */
const SIGNATURE = 'signature.json';

/** Stored with the releases, because the workloads' users can access that directory. */
export const compiledDirectory = (releases: string): string => join(releases, '.compiled');

export async function removeCompiled(releases: string, target: string): Promise<void> {
  const directory = compiledDirectory(releases);
  for (const name of await namesIfDirectory(directory)) {
    // An entry's name is the target, a separator, and the 64 digits of a digest.
    if (name.slice(0, -65) === target) await removeTree(join(directory, name));
  }
}

export interface EntryOptions {
  readonly releases: string;
  readonly key: SigningKey;
  readonly clock: Clock;
  readonly limitBytes?: number;
}

/** Compiled files on disk. Nothing is synced: a file that a crash corrupts fails its check and is compiled again. */
export function createEntries({ releases, key, clock, limitBytes = COMPILED_LIMIT_BYTES }: EntryOptions) {
  const directory = compiledDirectory(releases);
  const publicKey = createPublicKey(key.privateKey);
  const signed = (name: string, digest: Digest) => signEnvelope({ name, digest }, [key], PAYLOAD_TYPE);
  const touch = (name: string) => utimes(join(directory, name, SIGNATURE), 0, clock.wallMs() / 1_000);

  /**
   * Reads every byte each time, because a program that runs as the daemon's user can change the file and reset its
   * timestamps.
   */
  async function matchesSignature(name: string): Promise<boolean> {
    const [file, signature] = [join(directory, name, FILE), join(directory, name, SIGNATURE)];
    const [fileStats, signatureStats] = [await lstat(file), await lstat(signature)];
    if (!fileStats.isFile() || !signatureStats.isFile() || fileStats.size > limitBytes || signatureStats.size > 4_096)
      return false;
    const envelope = envelopeSchema.parse(JSON.parse(await readFile(signature, 'utf8')));
    const { payload, payloadType } = signed(name, await digestFile(file));
    return envelope.payload === payload && envelope.payloadType === payloadType && signedBy(envelope, { publicKey });
  }

  /** Deletes the least recently used entries. A running program keeps any file that it has open. */
  async function makeRoom(neededBytes: number): Promise<void> {
    const entries = [];
    for (const name of await namesIfDirectory(directory)) {
      const stat = (part: string) => lstat(join(directory, name, part)).catch(absentAsNull);
      entries.push({ name, bytes: (await stat(FILE))?.size ?? 0, usedMs: (await stat(SIGNATURE))?.mtimeMs ?? 0 });
    }
    let totalBytes = neededBytes;
    for (const entry of entries.toSorted((left, right) => right.usedMs - left.usedMs)) {
      totalBytes += entry.bytes;
      if (totalBytes > limitBytes) await removeTree(join(directory, entry.name));
    }
  }

  return {
    fileOf: (name: string): string => join(directory, name, FILE),

    /** An entry that differs from what was signed is deleted. */
    async check(name: string): Promise<'whole' | 'absent' | 'damaged'> {
      if ((await lstat(join(directory, name)).catch(absentAsNull)) === null) return 'absent';
      const isIntact = await matchesSignature(name).catch(() => false);
      await (isIntact ? touch(name) : removeTree(join(directory, name)));
      return isIntact ? 'whole' : 'damaged';
    },

    /**
     * Stores the output of a compiler whose processes have exited. Returns `false` if it is not a regular file, or is
     * too large.
     */
    async keep(name: string, output: string): Promise<boolean> {
      const stats = await lstat(output).catch(absentAsNull);
      if (stats === null || !stats.isFile() || stats.size > limitBytes) return false;
      await makeRoom(stats.size);
      const entry = join(directory, name);
      await mkdir(entry, { recursive: true });
      for (const path of [directory, entry]) await chmod(path, 0o711);
      // Write a new file instead of copying. Under root, a copy would keep the owner that the sandbox gave the output.
      await writeFile(join(entry, FILE), fileChunks(output), { flag: 'wx', mode: 0o600 });
      await chmod(join(entry, FILE), 0o444);
      const envelope = signed(name, await digestFile(output));
      await writeFile(join(entry, SIGNATURE), JSON.stringify(envelope), { flag: 'wx', mode: 0o400 });
      await touch(name);
      return true;
    },
  };
}
