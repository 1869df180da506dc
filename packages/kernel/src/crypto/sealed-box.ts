import {
  createHash,
  createPrivateKey,
  createPublicKey,
  diffieHellman,
  generateKeyPairSync,
  hkdfSync,
  type KeyObject,
} from 'node:crypto';
import { decryptFor, encryptFor } from './cipher.ts';

/** A text that only the holder of one Ed25519 key can read. */
export interface SealedBox {
  /** An X25519 public key that is used once, in base64url. */
  readonly ephemeral: string;
  readonly encrypted: string;
}

const PRIME = 2n ** 255n - 19n;
const X25519_PKCS8 = Buffer.from('302e020100300506032b656e04220420', 'hex');

/** The modular inverse, by Fermat's little theorem. It handles only public values. */
function inverse(value: bigint): bigint {
  let result = 1n;
  for (const bit of (PRIME - 2n).toString(2)) result = (result * result * (bit === '1' ? value : 1n)) % PRIME;
  return result;
}

const publicKeyOf = (x: string): KeyObject => createPublicKey({ key: { kty: 'OKP', crv: 'X25519', x }, format: 'jwk' });

/** The same point on the Montgomery curve: u = (1 + y) / (1 − y), RFC 7748, 4.1. */
function exchangeKeyOf(ed25519: string): KeyObject {
  const y = BigInt(`0x${Buffer.from(Buffer.from(ed25519, 'base64').toReversed()).toString('hex')}`) % 2n ** 255n;
  const u = ((1n + y) * inverse((2n * PRIME + 1n - y) % PRIME)) % PRIME;
  return publicKeyOf(
    Buffer.from(Buffer.from(u.toString(16).padStart(64, '0'), 'hex').toReversed()).toString('base64url'),
  );
}

/** The secret scalar of an Ed25519 key, RFC 8032, 5.1.5. */
function exchangeSecretOf(ed25519: KeyObject): KeyObject {
  const seed = Buffer.from(ed25519.export({ format: 'jwk' }).d ?? '', 'base64url');
  const scalar = createHash('sha512').update(seed).digest().subarray(0, 32);
  return createPrivateKey({ key: Buffer.concat([X25519_PKCS8, scalar]), format: 'der', type: 'pkcs8' });
}

const sharedKey = (privateKey: KeyObject, publicKey: KeyObject, ephemeral: string): Buffer =>
  Buffer.from(hkdfSync('sha256', diffieHellman({ privateKey, publicKey }), ephemeral, 'idunn.sealed-box/v1', 32));

/** `recipient`: a raw Ed25519 public key in base64. */
export function sealBox(recipient: string, text: string): SealedBox {
  const { privateKey, publicKey } = generateKeyPairSync('x25519');
  const ephemeral = publicKey.export({ format: 'jwk' }).x ?? '';
  return {
    ephemeral,
    encrypted: encryptFor(sharedKey(privateKey, exchangeKeyOf(recipient), ephemeral), recipient, text),
  };
}

/** Returns `null` if the box is for another recipient. */
export const openBox = (recipient: string, privateKey: KeyObject, { ephemeral, encrypted }: SealedBox): string | null =>
  decryptFor(
    sharedKey(exchangeSecretOf(privateKey), publicKeyOf(ephemeral), ephemeral),
    recipient,
    encrypted,
  )?.toString() ?? null;
