import { generateKeyPairSync, randomBytes } from 'node:crypto';

const TYPE = 'ssh-ed25519';
const BLOCK_BYTES = 8;

/** A new Ed25519 key without a passphrase, as `ssh-keygen` writes it: the layout is that of OpenSSH's PROTOCOL.key. */
export function newDeployKey(comment: string): { readonly privateKey: string; readonly publicKey: string } {
  const { d = '', x = '' } = generateKeyPairSync('ed25519').privateKey.export({ format: 'jwk' });
  const [seed, point] = [Buffer.from(d, 'base64url'), Buffer.from(x, 'base64url')];
  const half = strings(TYPE, point);
  const check = randomBytes(4);
  const own = Buffer.concat([check, check, half, strings(Buffer.concat([seed, point]), comment)]);
  const padding = Array.from({ length: (BLOCK_BYTES - (own.length % BLOCK_BYTES)) % BLOCK_BYTES }, (_, at) => at + 1);
  const key = Buffer.concat([
    Buffer.from('openssh-key-v1\0'),
    strings('none', 'none', ''),
    uint32(1),
    strings(half, Buffer.concat([own, Buffer.from(padding)])),
  ]);
  const lines = key.toString('base64').match(/.{1,70}/g) ?? [];
  return {
    privateKey: ['-----BEGIN OPENSSH PRIVATE KEY-----', ...lines, '-----END OPENSSH PRIVATE KEY-----', ''].join('\n'),
    publicKey: `${TYPE} ${half.toString('base64')} ${comment}`,
  };
}

/** Encodes RFC 4251 strings, each prefixed with its length. */
const strings = (...parts: readonly (string | Buffer)[]): Buffer =>
  Buffer.concat(parts.flatMap((part) => [uint32(Buffer.byteLength(part)), Buffer.from(part)]));

function uint32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(value);
  return bytes;
}
