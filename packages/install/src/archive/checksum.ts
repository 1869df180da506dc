import { createHash } from 'node:crypto';
import { createReadStream, existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';

export async function digestOfFile(file: string, algorithm: string, encoding: 'hex' | 'base64'): Promise<string> {
  const hash = createHash(algorithm);
  for await (const chunk of createReadStream(file)) hash.update(chunk as Buffer);
  return hash.digest(encoding);
}

/** Compares a file with `FILE.sha256`. Returns true if there is no such checksum file. */
export async function matchesChecksum(file: string): Promise<boolean> {
  if (!existsSync(`${file}.sha256`)) return true;
  return (await readFile(`${file}.sha256`, 'utf8')).startsWith(await digestOfFile(file, 'sha256', 'hex'));
}
