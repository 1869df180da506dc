import { mkdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { type ReleaseRecord, type RevocationPort, releaseSchema } from '@idunn/authority';
import { REVOCATIONS } from '@idunn/client';
import { type Digest, replaceFile, syncToDisk } from '@idunn/kernel';
import { sortedNamesIn } from '../data/records-tool/context.ts';

export const revocationFile = (releases: string, build: Digest): string =>
  join(releases, REVOCATIONS, `${build.slice('sha256:'.length)}.json`);

/**
 * Keeps one file per revoked build, in the releases directory. Neither a fleet restore nor `upgrade --back` touches
 * that directory, and if it is lost, so are the builds.
 */
export function revocationFiles(releases: string, warn: (text: string) => void): RevocationPort {
  const directory = join(releases, REVOCATIONS);
  const fileOf = (build: Digest): string => revocationFile(releases, build);

  /** A damaged copy must not keep every service down. The engine writes it again if the records have it. */
  async function read(name: string): Promise<readonly ReleaseRecord[]> {
    try {
      const record = releaseSchema.parse(JSON.parse(await readFile(join(directory, name), 'utf8')));
      return record.state === 'revoked' ? [record] : [];
    } catch (fault) {
      warn(`the revocation in ${join(directory, name)} cannot be read: ${String(fault)}`);
      return [];
    }
  }

  return {
    async list() {
      const records: ReleaseRecord[] = [];
      const names = await sortedNamesIn(directory).catch((fault: unknown) => {
        warn(`the revocations in ${directory} cannot be read: ${String(fault)}`);
        return [];
      });
      for (const name of names) if (name.endsWith('.json')) records.push(...(await read(name)));
      return records;
    },
    async keep(record) {
      if ((await mkdir(directory, { recursive: true, mode: 0o700 })) !== undefined) await syncToDisk(releases);
      const written = await replaceFile(fileOf(record.build), `${JSON.stringify(record)}\n`);
      if (written.kind !== 'durable') throw new Error(`${fileOf(record.build)} was not written: ${written.because}`);
    },
    async forget(build) {
      await rm(fileOf(build), { force: true });
      await syncToDisk(directory).catch((error: NodeJS.ErrnoException) => {
        if (error.code !== 'ENOENT') throw error;
      });
    },
  };
}
