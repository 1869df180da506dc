import { existsSync } from 'node:fs';
import { glob, mkdir, readFile, rename, rm, stat, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import { messageOf, type Outcome, ok, refusal, refused, seen, syncToDisk, unknown } from '@idunn/kernel';
import { type OffsitePlace, type PlacedFile, REPOSITORIES } from './port.ts';

/** A folder of this machine, which is usually another disk or a network share. */
export function folderPlace(root: string): OffsitePlace {
  const unusable = (because: string, remedy: string): Outcome<never> =>
    refused(refusal('bucket-unreachable', `The folder ${root} ${because}.`, { remedy }));
  const attempt = <T>(work: () => Promise<T>): Promise<Outcome<T>> =>
    work().then(ok, (error: unknown) =>
      unusable(`cannot be used: ${messageOf(error)}`, 'Check its disk, and that the daemon’s user may write to it.'),
    );
  const ifMounted = async <T>(work: () => Promise<T>): Promise<Outcome<T>> =>
    existsSync(join(root, REPOSITORIES))
      ? attempt(work)
      : unusable('holds no off-site backups', 'Mount its disk. To begin anew there, run idunn offsite init.');

  async function find(pattern: string): Promise<PlacedFile[]> {
    const files: PlacedFile[] = [];
    for await (const key of glob(pattern, { cwd: root })) {
      // Retention may delete a file meanwhile.
      const status = await stat(join(root, key)).catch(() => null);
      if (status?.isFile()) files.push({ key, bytes: status.size, modifiedMs: Math.floor(status.mtimeMs) });
    }
    return files;
  }

  async function upload(key: string, content: AsyncIterable<Uint8Array>): Promise<void> {
    const file = join(root, key);
    const draft = join(dirname(file), `.${basename(file)}`);
    await mkdir(dirname(file), { recursive: true, mode: 0o700 });
    await writeFile(draft, content, { mode: 0o600, flush: true });
    await rename(draft, file);
    await syncToDisk(dirname(file));
  }

  return {
    create: () => attempt(() => mkdir(join(root, REPOSITORIES), { recursive: true, mode: 0o700 })),
    find: (pattern) => ifMounted(() => find(pattern)),
    repositoryFiles: (repository) => ifMounted(() => find(`${repository}/{data/*,index,snapshots}/*`)),
    upload: (key, content) => ifMounted(() => upload(key, content)),
    download: (key) =>
      readFile(join(root, key)).then(
        (bytes) => seen(Readable.from([bytes])),
        (error: unknown) => unknown(messageOf(error)),
      ),
    remove: (keys) => ifMounted(() => Promise.all(keys.map((key) => rm(join(root, key), { force: true })))),
    locksFiles: async () => false,
    locate: (repository) => ifMounted(async () => ({ repository: join(root, repository), args: [], env: {} })),
    close() {},
  };
}
