import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { type Outcome, ok, type RecordKey, refusal, refused, replaceFile } from '@idunn/kernel';
import { readSecretFile } from './file.ts';

const CIPHER = 'aes-256-gcm';
const [KEY_BYTES, NONCE_BYTES, TAG_BYTES] = [32, 12, 16];

/** The newest first. There are several only until a rotation has ended. */
export type MachineKeys = readonly Buffer[];

export const freshKey = (): Buffer => randomBytes(KEY_BYTES);

/** The file holds one key a line, in base64. None where there is no file. */
export async function readKeys(file: string): Promise<Outcome<MachineKeys>> {
  if (!existsSync(file)) return ok([]);
  const unusable = (why: string): Outcome<never> => refused(refusal('secret-key-unusable', why));
  const read = await readSecretFile(file, `The key ${file}`);
  if (!read.ok) return unusable(read.refusal.reason);
  const lines = read.value.toString().trim().split('\n');
  const keys = lines.map((line) => Buffer.from(line, 'base64'));
  return keys.every(({ length }) => length === KEY_BYTES) ? ok(keys) : unusable(`${file} is damaged.`);
}

/** Nothing is encrypted under a key that a loss of power could take away. */
export async function writeKeys(file: string, keys: MachineKeys): Promise<Outcome<MachineKeys>> {
  const written = await replaceFile(file, keys.map((key) => `${key.toString('base64')}\n`).join(''));
  if (written.kind === 'durable') return ok(keys);
  const remedy = 'Make room on the disk of the state directory, and repeat the command.';
  return refused(refusal('secret-key-unusable', `${file} cannot be written: ${written.because}.`, { remedy }));
}

/** A ciphertext is bound to its record, so that it cannot stand in for another secret. */
const placeOf = ({ kind, id }: RecordKey): Buffer => Buffer.from(`${kind}/${id}`);

export function encrypt([key]: MachineKeys, place: RecordKey, bytes: Buffer): string {
  if (key === undefined) throw new TypeError('there is no key');
  const nonce = randomBytes(NONCE_BYTES);
  const cipher = createCipheriv(CIPHER, key, nonce).setAAD(placeOf(place));
  const text = Buffer.concat([cipher.update(bytes), cipher.final()]);
  return Buffer.concat([nonce, cipher.getAuthTag(), text]).toString('base64');
}

/** `null` when none of the keys encrypted it for this record. */
export function decrypt(keys: MachineKeys, place: RecordKey, encrypted: string): Buffer | null {
  const bytes = Buffer.from(encrypted, 'base64');
  for (const key of keys) {
    try {
      const decipher = createDecipheriv(CIPHER, key, bytes.subarray(0, NONCE_BYTES), { authTagLength: TAG_BYTES });
      decipher.setAAD(placeOf(place)).setAuthTag(bytes.subarray(NONCE_BYTES, NONCE_BYTES + TAG_BYTES));
      return Buffer.concat([decipher.update(bytes.subarray(NONCE_BYTES + TAG_BYTES)), decipher.final()]);
    } catch {
      // Another key may fit.
    }
  }
  return null;
}
