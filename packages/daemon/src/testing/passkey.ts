import { createPublicKey, hash, type KeyObject, sign } from 'node:crypto';
import type { PasskeyRequest } from '@idunn/client';
import { isoCBOR } from '@simplewebauthn/server/helpers';

const cbor = (...pairs: [unknown, unknown][]): Buffer => Buffer.from(isoCBOR.encode(new Map(pairs) as never));
const encoded = (bytes: Buffer | string): string => Buffer.from(bytes).toString('base64url');

interface Prompt {
  readonly challenge: string;
  readonly origin: string;
  /** With an invitation, the device creates its passkey. */
  readonly invitation?: string | undefined;
  readonly flags?: number;
  readonly fmt?: string;
}

/** What a device with an Ed25519 key sends. Like a synced passkey, it has no counter that would stop a replay. */
export function signWithPasskey(name: string, privateKey: KeyObject, prompt: Prompt): PasskeyRequest {
  const { challenge, origin, invitation, flags = 5, fmt = 'none' } = prompt;
  const { x = '' } = createPublicKey(privateKey).export({ format: 'jwk' });
  const key = cbor([1, 1], [3, -8], [-1, 6], [-2, Buffer.from(x, 'base64url')]);
  const client = JSON.stringify({ type: invitation ? 'webauthn.create' : 'webauthn.get', challenge, origin });
  const host = hash('sha256', new URL(origin).hostname, 'buffer');
  const head = Buffer.from([...host, flags + (invitation ? 64 : 0), 0, 0, 0, 0]);
  const created = Buffer.concat([head, Buffer.alloc(17), Buffer.of(name.length), Buffer.from(name), key]);
  const response = {
    clientDataJSON: encoded(client),
    attestationObject: encoded(cbor(['fmt', fmt], ['attStmt', new Map()], ['authData', created])),
    authenticatorData: encoded(head),
    signature: encoded(sign(null, Buffer.concat([head, hash('sha256', client, 'buffer')]), privateKey)),
  };
  const credential = { id: encoded(name), rawId: encoded(name), type: 'public-key', response };
  return { credential, ...(invitation && { invitation }) };
}
