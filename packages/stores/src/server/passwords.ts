import { createHmac } from 'node:crypto';
import type { ServerKind } from '@idunn/config';
import type { SigningKey } from '@idunn/kernel';

/** Derives a login's password from the host's key, so that none is stored. */
export function derivedPassword(key: Pick<SigningKey, 'privateKey'>, kind: ServerKind, login: string): string {
  const hostKey = key.privateKey.export({ format: 'der', type: 'pkcs8' });
  const derived = createHmac('sha256', hostKey).update(`idunn.${kind}-passwords/v1`).digest();
  return createHmac('sha256', derived).update(login).digest('hex');
}
