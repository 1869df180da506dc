import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { Decrypter, Encrypter, type Identity } from 'age-encryption';

export function encrypterFor(recipients: readonly string[]): Outcome<Encrypter> {
  const encrypter = new Encrypter();
  for (const recipient of recipients) {
    try {
      encrypter.addRecipient(recipient);
    } catch {
      // Quote the recipient only if it looks like a public key, because it may be the secret key by mistake.
      const named = recipient.startsWith('age1') ? `${recipient} is mistyped or` : 'A recipient is';
      return refused(refusal('offsite-key-unusable', `${named} no public age key.`));
    }
  }
  return ok(encrypter);
}

/** Encrypts a stream. `size` gives the encrypted size for so many plain bytes, and `fileKey` opens only this stream. */
export async function encrypted(
  encrypter: Encrypter,
  content: AsyncIterable<Uint8Array>,
): Promise<AsyncIterable<Uint8Array> & { size(bytes: number): number; readonly fileKey: string }> {
  let fileKey = '';
  // This extra recipient only captures the file key, and adds nothing to the header.
  encrypter.addRecipient({
    wrapFileKey(key) {
      fileKey = Buffer.from(key).toString('hex');
      return [];
    },
  });
  return Object.assign(await encrypter.encrypt(ReadableStream.from(content)), { fileKey });
}

/** Throws if no key fits. The stream throws if the content was changed or truncated. */
export function decrypted(
  keys: readonly (string | Identity)[],
  content: AsyncIterable<Uint8Array>,
): Promise<AsyncIterable<Uint8Array>> {
  const decrypter = new Decrypter();
  for (const key of keys) decrypter.addIdentity(key);
  return decrypter.decrypt(ReadableStream.from(content));
}

/** Recognizes a wrong key by the error's text, because the age library has no error codes. */
export const isWrongKey = (error: unknown): boolean => String(error).includes('no identity matched');
