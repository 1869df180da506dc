import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { decryptFor, encryptFor, type Outcome, ok, type RecordKey, refusal, refused, replaceFile } from '@idunn/kernel';
import { readSecretFile } from '@idunn/kernel/ownership';

const KEY_BYTES = 32;

/** The keys that encrypt stored secrets, newest first. There are several only during a rotation. */
export type MachineKeys = readonly Buffer[];

export const freshKey = (): Buffer => randomBytes(KEY_BYTES);

/** The file holds one base64 key per line. A missing file means no keys. */
export async function readKeys(file: string): Promise<Outcome<MachineKeys>> {
  if (!existsSync(file)) return ok([]);
  const unusable = (why: string): Outcome<never> => refused(refusal('secret-key-unusable', why));
  const read = await readSecretFile(file, `The key ${file}`);
  if (!read.ok) return unusable(read.refusal.reason);
  const lines = read.value.toString().trim().split('\n');
  const keys = lines.map((line) => Buffer.from(line, 'base64'));
  return keys.every(({ length }) => length === KEY_BYTES) ? ok(keys) : unusable(`${file} is damaged.`);
}

/** Writes the keys durably, so that nothing is encrypted under a key that a power loss could erase. */
export async function writeKeys(file: string, keys: MachineKeys): Promise<Outcome<MachineKeys>> {
  const written = await replaceFile(file, keys.map((key) => `${key.toString('base64')}\n`).join(''));
  if (written.kind === 'durable') return ok(keys);
  const remedy = 'Make room on the disk of the state directory, and repeat the command.';
  return refused(refusal('secret-key-unusable', `${file} cannot be written: ${written.because}.`, { remedy }));
}

/** Binds a ciphertext to its record, so that it cannot be substituted for another secret. */
const recordContext = ({ kind, id }: RecordKey): string => `${kind}/${id}`;

export function encrypt([key]: MachineKeys, place: RecordKey, bytes: Buffer): string {
  if (key === undefined) throw new TypeError('there is no key');
  return encryptFor(key, recordContext(place), bytes);
}

/** Decrypts a record's value. Returns `null` if none of the keys encrypted it for this record. */
export const decrypt = (keys: MachineKeys, place: RecordKey, encrypted: string): Buffer | null =>
  keys.reduce<Buffer | null>((bytes, key) => bytes ?? decryptFor(key, recordContext(place), encrypted), null);
