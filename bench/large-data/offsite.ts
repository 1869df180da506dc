// Off-site backups into a folder on another disk, by Idunn and by plain restic.
import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Offsite } from '@idunn/client';
import { resticPasswordOf } from '@idunn/client/words';
import { bytesIn, run } from '../../proofs/lib/large-data/disk.ts';
import { idle } from '../../proofs/lib/large-data/processes.ts';
import type { Site } from '../../proofs/lib/large-data/site.ts';
import { hostFile } from '../../tests/e2e/lib/compose-host.ts';
import type { Scope } from '../../tests/e2e/lib/fleet.ts';
import { peakMibDuring } from './memory.ts';

/** restic's exit code if a file was deleted while it read the folder. */
const INCOMPLETE = 3;

export interface Upload {
  readonly ms: number;
  readonly bytes: number;
}

export interface Uploads {
  readonly byIdunn: readonly Upload[];
  readonly byRestic: readonly Upload[];
  /** In any of Idunn's uploads, including the first. */
  readonly peakMib: number;
}

/** Uploads everything, and then again after each change. Only the later uploads are timed. */
export async function measureUploads(
  scope: Scope,
  { project, volumes }: Site,
  { rounds, change }: { readonly rounds: number; readonly change: () => Promise<void> },
): Promise<Uploads> {
  const home = await mkdtemp(hostFile('offsite-'));
  scope.after(() => rm(home, { recursive: true }));
  const at = (name: string): string => join(home, name);
  const peaks = [
    await peakMibDuring(async () => {
      await project.must('offsite', 'init', at('idunn'), '--key', at('key'), '--accept', 'same-disk');
      await project.must('offsite', 'backup');
      await idle();
    }),
  ];

  // Plain restic begins with Idunn's repository, so that both cut files at the same places.
  const { source } = JSON.parse((await project.idunn('offsite', 'list', '--json')).out) as Offsite;
  await run('cp', '--archive', '--link', join(at('idunn'), 'restic', source), at('plain'));
  const key = /AGE-SECRET-KEY-\w+/.exec(await readFile(at('key'), 'utf8'))?.[0] ?? assert.fail('there is no key');
  await writeFile(at('password'), await resticPasswordOf(key));
  const options = ['--repo', at('plain'), '--password-file', at('password'), '--cache-dir', at('cache')];
  // Idunn's hard links change the files' ctime, which would make plain restic read them all again.
  const plainBackup = (): Promise<unknown> =>
    run('restic', ...options, 'backup', '--quiet', '--ignore-ctime', volumes).catch((error: { code: number }) =>
      assert.equal(error.code, INCOMPLETE, error as unknown as Error),
    );
  await plainBackup();

  const [byIdunn, byRestic]: [Upload[], Upload[]] = [[], []];
  for (let round = 0; round < rounds; round++) {
    await change();
    const upload = async () => peaks.push(await peakMibDuring(() => project.must('offsite', 'backup')));
    byIdunn.push(await measured(at('idunn'), upload));
    byRestic.push(await measured(at('plain'), plainBackup));
  }
  return { byIdunn, byRestic, peakMib: Math.max(...peaks) };
}

async function measured(folder: string, upload: () => Promise<unknown>): Promise<Upload> {
  const [before, begunMs] = [await bytesIn(folder), performance.now()];
  await upload();
  const ms = performance.now() - begunMs;
  await idle();
  return { ms, bytes: (await bytesIn(folder)) - before };
}
