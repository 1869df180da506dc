import { decodeText } from '@idunn/kernel';

/** A private key as ssh reads it, with its public half where the format holds that in the clear. */
export interface PrivateKey {
  readonly text: string;
  readonly publicKey: string | null;
}

const ARMOURED = /-----BEGIN ([A-Z ]*PRIVATE KEY)-----([^]*?)-----END \1-----/;
const OPENSSH_MAGIC = 'openssh-key-v1\0';
const PASSPHRASE = { fault: 'it has a passphrase' };

/**
 * Parses a pasted key: with any line endings or none, indented, or with literal `\n`. A fault says what the text is
 * instead, and includes none of it.
 */
export function readPrivateKey(bytes: Buffer): PrivateKey | { readonly fault: string } {
  const decoded = decodeText(bytes);
  const text = 'text' in decoded ? decoded.text : '';
  const [, label, inner = ''] = ARMOURED.exec(text) ?? [];
  if (label === undefined) {
    if (/^\s*(?:ssh-|ecdsa-)|PUBLIC KEY/.test(text)) return { fault: 'it is the public half of a key' };
    if (text.includes('PuTTY-User-Key-File')) return { fault: 'it is in the format of PuTTY, not of OpenSSH' };
    return { fault: 'it lacks the lines BEGIN and END of a private key' };
  }
  if (label.includes('ENCRYPTED') || inner.includes('4,ENCRYPTED')) return PASSPHRASE;
  const body = inner.replaceAll(/\s|\\[rn]/g, '');
  const damaged = { fault: 'its text is damaged' };
  if (!/^[A-Za-z0-9+/]+={0,2}$/.test(body)) return damaged;
  const whole = [`-----BEGIN ${label}-----`, ...(body.match(/.{1,64}/g) ?? []), `-----END ${label}-----`, ''].join(
    '\n',
  );
  if (label !== 'OPENSSH PRIVATE KEY') return { text: whole, publicKey: null };
  // The layout is that of PROTOCOL.key in OpenSSH.
  const key = Buffer.from(body, 'base64');
  if (key.toString('latin1', 0, OPENSSH_MAGIC.length) !== OPENSSH_MAGIC) return damaged;
  try {
    const [cipher, afterCipher] = stringAt(key, OPENSSH_MAGIC.length);
    if (cipher.toString() !== 'none') return PASSPHRASE;
    const [, afterOptions] = stringAt(key, stringAt(key, afterCipher)[1]);
    const [half, afterHalf] = stringAt(key, afterOptions + 4);
    if (stringAt(key, afterHalf)[1] !== key.length) return damaged;
    return { text: whole, publicKey: `${stringAt(half, 0)[0].toString()} ${half.toString('base64')}` };
  } catch (error) {
    if (error instanceof RangeError) return damaged;
    throw error;
  }
}

/** A string of RFC 4251, and where the next field begins. */
function stringAt(bytes: Buffer, at: number): readonly [Buffer, number] {
  const end = at + 4 + bytes.readUInt32BE(at);
  return [bytes.subarray(at + 4, end), end];
}
