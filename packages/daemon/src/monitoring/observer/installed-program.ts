import { copyFile, mkdir, rename, rm, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { digestJson, type Outcome, ok } from '@idunn/kernel';
import { observerInstallation } from '@idunn/observer';

export interface AssembledObserver {
  /** Contains exactly the observer's installed files. */
  readonly directory: string;
  /** The entry file, relative to the directory. */
  readonly entry: string;
}

/**
 * Collects the observer's installed files in one directory, so that it is sealed like any other program. The same
 * installation always gives the same directory. The store's lock keeps a second daemon out.
 */
export async function assembleObserver(cache: string): Promise<Outcome<AssembledObserver>> {
  const installation = observerInstallation(import.meta.dirname);
  if (!installation.ok) return installation;
  const { entry, files } = installation.value;
  const parts = await Promise.all(
    files.map(async ({ from, to }) => {
      const { size, mtimeMs } = await stat(from);
      return [to, size, mtimeMs];
    }),
  );
  const name = digestJson(parts).slice(7, 23);
  const installed = join(cache, 'installed');
  const directory = join(installed, `observer-${name}`);
  if (await exists(directory)) return ok({ directory, entry });
  const draft = join(installed, 'observer.draft');
  await rm(draft, { recursive: true, force: true });
  for (const { from, to } of files) {
    await mkdir(dirname(join(draft, to)), { recursive: true, mode: 0o700 });
    await copyFile(from, join(draft, to));
  }
  await rename(draft, directory);
  return ok({ directory, entry });
}

const exists = (path: string): Promise<boolean> =>
  stat(path).then(
    () => true,
    () => false,
  );
