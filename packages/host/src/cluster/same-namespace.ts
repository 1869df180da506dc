import { mkdir, readFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { isErrno } from '@idunn/kernel';
import { writeDurably } from '@idunn/release';

/**
 * Records the namespace's uid in `file`, and throws if the uid changes while services may be running. In another
 * cluster their sets would count as gone, and Idunn would start each a second time (K4). Only the uid is compared,
 * because an address or a certificate may change harmlessly.
 */
export async function requireSameNamespace(file: string, uid: string, isInUse?: () => Promise<boolean>): Promise<void> {
  const known = await readFile(file, 'utf8').catch((fault: unknown) => {
    if (!isErrno(fault, 'ENOENT')) throw fault;
    return null;
  });
  if (known === uid) return;
  if (known !== null && (await isInUse?.()) !== false) {
    throw new Error(
      'The kubeconfig leads to another cluster than before, or the namespace was created anew. ' +
        `Put the kubeconfig and its context back. If the old pods are gone for good, delete ${file}`,
    );
  }
  await mkdir(dirname(file), { recursive: true, mode: 0o700 });
  await writeDurably(file, uid, 0o600);
}
