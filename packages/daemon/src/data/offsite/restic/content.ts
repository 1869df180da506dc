// What a snapshot holds. A snapshot of a copy has the state's files beside `SNAPSHOT_FACTS`. A snapshot of a backup
// file has only `TAR`, uncompressed, so that restic finds its unchanged parts.
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { pipeline as connect, Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { isOfExactCopy, pathsOfCopy, SNAPSHOT_FACTS } from '@idunn/host';
import type { BackupFacts } from '@idunn/stores';
import type { SnapshotSource } from './repository.ts';

export const TAR = 'backup.tar';

/** Adds the facts to a copy while `store` reads it. `further` are paths beside the data that belong in the snapshot. */
export async function withFacts<T>(
  directory: string,
  facts: BackupFacts,
  store: (source: SnapshotSource) => Promise<T>,
  further: readonly string[] = [],
): Promise<T> {
  const file = join(directory, SNAPSHOT_FACTS);
  // The service's user may have made the copy, so no link is followed.
  await rm(file, { force: true });
  await writeFile(file, `${JSON.stringify(facts, null, 2)}\n`, { flag: 'wx', mode: 0o600 });
  const data = pathsOfCopy(facts);
  const paths = data.includes('.') ? data : [...data, SNAPSHOT_FACTS, ...further];
  try {
    return await store({ directory, paths, isLinked: isOfExactCopy(facts) });
  } finally {
    await rm(file, { force: true });
  }
}

export const unzipped = (read: () => AsyncIterable<Uint8Array>): SnapshotSource => ({
  name: TAR,
  // The callback ignores an error, because the reader of the result receives it.
  read: () => connect(Readable.from(read()), createGunzip(), () => {}),
});
