import { hash, scrypt } from 'node:crypto';

/** The digest of `USER:PASSWORD`. A router caches the correct login's digest, so that later requests need no scrypt. */
export const loginDigest = (login: string): Buffer => hash('sha256', login.normalize('NFC'), 'buffer');

/** Hashes a login into the form that a binding stores, `scrypt:SALT:KEY`. Hashing uses 16 MiB, in the thread pool. */
export const loginHash = (digest: Buffer, salt: string): Promise<string> =>
  new Promise((resolve, reject) => {
    scrypt(digest, salt, 32, { N: 16_384, r: 8, p: 1 }, (error, key) =>
      error === null ? resolve(`scrypt:${salt}:${key.toString('hex')}`) : reject(error),
    );
  });
