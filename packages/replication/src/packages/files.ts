import { chmod, mkdir, readFile, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { type Digest, replaceFile } from '@idunn/kernel';
import { absentAsNull } from '@idunn/release';

/** A disk write failed. */
export class NotKept extends Error {}

export const hexOf = (digest: Digest): string => digest.slice('sha256:'.length);

/** The paths of this machine's package files for one service. */
export function filesOf(state: string, service: string) {
  const directory = join(packagesDirectory(state), service);
  return {
    directory,
    inventory: join(directory, 'inventory.json'),
    secrets: join(directory, 'secrets.json'),
    manifests: join(directory, 'manifests'),
    manifest: (release: Digest): string => join(directory, 'manifests', hexOf(release)),
    /** A certificate with its key, which the router reads. */
    pair: (source: Digest): string => join(directory, 'tls', `${hexOf(source)}.pem`),
  };
}

export const packagesDirectory = (state: string): string => join(state, 'packages');

export const readText = (file: string): Promise<string | null> => readFile(file, 'utf8').catch(absentAsNull);

/** When a file was last written or moved into place, by this machine's clock. `null` if `stat` fails. */
export const changedAtMs = (file: string): Promise<number | null> =>
  stat(file).then(
    ({ ctimeMs }) => ctimeMs,
    () => null,
  );

/** Writes a file atomically and durably. Returns whether its content changed. */
export async function keepText(file: string, text: string, as?: 'public'): Promise<boolean> {
  if ((await readText(file)) === text) return false;
  await mkdir(dirname(file), { recursive: true, mode: as === 'public' ? 0o755 : 0o700 });
  const written = await replaceFile(file, text);
  if (written.kind !== 'durable') throw new NotKept(`${file} cannot be written: ${written.because}`);
  if (as === 'public') await chmod(file, 0o644);
  return true;
}

/**
 * Creates the state root as `idunn init` does. A workload with its own user must be able to traverse the parent
 * directories.
 */
export async function makeStateRoot(root: string): Promise<void> {
  const topCreated = (await mkdir(dirname(root), { recursive: true, mode: 0o711 })) ?? root;
  for (let created = dirname(root); created.length >= topCreated.length; created = dirname(created)) {
    await chmod(created, 0o711);
  }
  await mkdir(root, { recursive: true, mode: 0o700 });
}
