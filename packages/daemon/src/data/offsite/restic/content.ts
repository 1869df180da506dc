// What a snapshot holds, and how it becomes an ordinary backup file again. A snapshot of a copy has the state's files
// beside `FACTS`. A snapshot of a backup file has only `TAR`, uncompressed, so that restic finds its unchanged parts.
import { createWriteStream, existsSync } from 'node:fs';
import { mkdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { pipeline as connect, Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createGunzip, createGzip } from 'node:zlib';
import { packArchive, pathsOfCopy } from '@idunn/host';
import { type Outcome, ok, type Timers } from '@idunn/kernel';
import { fileChunks } from '@idunn/kernel/helper';
import { removeTree } from '@idunn/kernel/ownership';
import type { BackupFacts } from '@idunn/stores';
import type { ResticRepository, SnapshotSource } from './repository.ts';

/** No store may have a name that begins like this one. */
const FACTS = '.idunn-backup.json';
const TAR = 'backup.tar';

/** Adds the facts to a copy while `store` reads it. */
export async function withFacts<T>(
  directory: string,
  facts: BackupFacts,
  store: (source: SnapshotSource) => Promise<T>,
): Promise<T> {
  const file = join(directory, FACTS);
  // The service's user may have made the copy, so no link is followed.
  await rm(file, { force: true });
  await writeFile(file, `${JSON.stringify(facts, null, 2)}\n`, { flag: 'wx', mode: 0o600 });
  const paths = pathsOfCopy(facts);
  try {
    return await store({ directory, paths: paths.includes('.') ? paths : [...paths, FACTS] });
  } finally {
    await rm(file, { force: true });
  }
}

export const unzipped = (read: () => AsyncIterable<Uint8Array>): SnapshotSource => ({
  name: TAR,
  // The callback ignores an error, because the reader of the result receives it.
  read: () => connect(Readable.from(read()), createGunzip(), () => {}),
});

/** Writes a snapshot as a backup file. Until that is complete, its disk also holds the snapshot's files. */
export async function saveAsBackup(
  repository: Pick<ResticRepository, 'restore'>,
  { snapshot, file, timers }: Readonly<{ snapshot: string; file: string; timers: Timers }>,
): Promise<Outcome<unknown>> {
  const work = join(dirname(file), `.${basename(file)}.partial`);
  const [copy, draft] = [join(work, 'state'), join(work, 'draft')];
  await removeTree(work);
  await mkdir(work, { mode: 0o700 });
  await using cleanup = new AsyncDisposableStack();
  cleanup.defer(() => removeTree(work));

  const restored = await repository.restore(snapshot, copy);
  if (!restored.ok) return restored;
  if (!existsSync(join(copy, FACTS))) {
    const output = createWriteStream(draft, { flags: 'wx', mode: 0o600, flush: true });
    await pipeline(fileChunks(join(copy, TAR)), createGzip({ level: 1 }), output);
    return ok(await rename(draft, file));
  }
  // The archiver reads its file back, and so checks these facts.
  const facts = JSON.parse(await readFile(join(copy, FACTS), 'utf8')) as BackupFacts;
  await rm(join(copy, FACTS));
  return await packArchive({ timers }, { copy, draft, file, facts }, async () => ok(null));
}
