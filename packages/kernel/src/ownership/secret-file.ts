import { constants } from 'node:fs';
import { open } from 'node:fs/promises';
import { isErrno } from '../errors.ts';
import { type Outcome, ok, refusal, refused } from '../refusal.ts';
import { ON_WINDOWS } from '../system/platform.ts';
import { refuseLink } from '../system/windows-files.ts';
import { SECRET_LIMIT_BYTES } from '../text/secret.ts';
import { sharedWith } from './access-list.ts';
import { PathTrust } from './trusted-path.ts';

/**
 * Reads a file that no other user can read or replace. A refusal refers to it as `named` and never includes its
 * content.
 */
export async function readSecretFile(file: string, named: string): Promise<Outcome<Buffer>> {
  const untrusted = await new PathTrust().check(file);
  try {
    refuseLink(file);
    const handle = await open(file, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
    try {
      const stat = await handle.stat();
      if (!stat.isFile()) return refused(refusal('secret-missing', `${named} is not a regular file.`));
      if (ON_WINDOWS) {
        const shared = sharedWith(file);
        if (shared !== null) {
          const remedy = `Close it: ${shared.mend}.`;
          return refused(refusal('secret-readable-by-others', `${named} is not read: ${shared.because}.`, { remedy }));
        }
      } else if ((stat.mode & 0o077) !== 0) {
        const mode = (stat.mode & 0o777).toString(8);
        return refused(refusal('secret-readable-by-others', `${named} has mode ${mode}.`));
      }
      if (untrusted !== null) {
        return refused(refusal('secret-missing', `${named} is not read: ${untrusted.because}.`));
      }
      if (stat.size > SECRET_LIMIT_BYTES) {
        return refused(
          refusal('secret-too-large', `${named} has ${stat.size} bytes; ${SECRET_LIMIT_BYTES} are allowed.`),
        );
      }
      return ok(await handle.readFile());
    } finally {
      await handle.close();
    }
  } catch (error) {
    if (!isErrno(error, 'ENOENT', 'EACCES', 'EPERM', 'ELOOP', 'ENOTDIR')) throw error;
    return refused(
      refusal('secret-missing', `${named} ${isErrno(error, 'ELOOP') ? 'is a symbolic link' : 'cannot be read'}.`),
    );
  }
}
