import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { hashFile } from '@idunn/kernel';

export async function checksumOf(file: string, algorithm: string, encoding: 'hex' | 'base64'): Promise<string> {
  const hash = await hashFile(file, createHash(algorithm), { followsLink: true });
  return hash.digest(encoding);
}

/** Compares a file with `FILE.sha256`. Returns true if there is no such checksum file. */
export async function matchesChecksum(file: string): Promise<boolean> {
  if (!existsSync(`${file}.sha256`)) return true;
  return (await readFile(`${file}.sha256`, 'utf8')).startsWith(await checksumOf(file, 'sha256', 'hex'));
}
