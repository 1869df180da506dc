import { hash, scrypt } from 'node:crypto';

/** The digest of `USER:PASSWORD`. A router keeps the right one in memory, so that a request costs no scrypt. */
export const loginDigest = (login: string): Buffer => hash('sha256', login.normalize('NFC'), 'buffer');

/** What a binding stores of a login: `scrypt:SALT:KEY`. It takes 16 MiB, in a thread of the pool. */
export const loginHash = (digest: Buffer, salt: string): Promise<string> =>
  new Promise((resolve, reject) => {
    scrypt(digest, salt, 32, { N: 16_384, r: 8, p: 1 }, (error, key) =>
      error === null ? resolve(`scrypt:${salt}:${key.toString('hex')}`) : reject(error),
    );
  });
