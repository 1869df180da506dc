// Brings a snapshot onto this machine: as an ordinary backup file, or for a project as the plain files of its data.
import { createWriteStream, existsSync } from 'node:fs';
import { mkdir, readFile, rename, rm } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { packArchive, SNAPSHOT_FACTS, SNAPSHOT_IMAGES } from '@idunn/host';
import { freeBytesAtSync, type Outcome, ok, refusal, refused, type Timers } from '@idunn/kernel';
import { fileChunks, sizeText } from '@idunn/kernel/helper';
import { removeTree } from '@idunn/kernel/ownership';
import { outputOf } from '@idunn/kernel/programs';
import type { BackupFacts } from '@idunn/stores';
import { TAR } from './content.ts';
import type { ResticRepository } from './repository.ts';

/** What a download leaves free for the services that run. */
const RESERVE_BYTES = 64 * 1_048_576;

const FOR_A_FILE =
  'Make room, or fetch the backup onto another disk with idunn offsite fetch --to DIRECTORY. ' +
  'From there, idunn restore --from FILE --path PATH needs room only for that path.';
const FOR_THE_DATA = 'Enlarge that disk or make room on it, and run the command again.';

type Repository = Pick<ResticRepository, 'restore' | 'sizesOf'>;

export interface DownloadOrder {
  readonly snapshot: string;
  readonly subject: string;
  /** The size of the snapshot's files, with their holes. */
  readonly bytes: number;
  readonly file: string;
  /** The directory that a project's plain files become, in place of `file`. */
  readonly tree?: string | undefined;
  readonly timers: Timers;
}

/** Returns `tree` or `file`. Until a file is complete, its disk also holds the snapshot's plain files. */
export async function download(repository: Repository, order: DownloadOrder): Promise<Outcome<string>> {
  const { file, tree } = order;
  const work = join(dirname(tree ?? file), `.${basename(file)}.partial`);
  const copy = join(work, 'state');
  await removeTree(work);
  await mkdir(work, { mode: 0o700 });
  await using cleanup = new AsyncDisposableStack();
  cleanup.defer(() => removeTree(work));

  const restored = await restoreIfItFits(repository, order, copy);
  if (!restored.ok) return restored;
  // A project on an agent was uploaded as a backup file.
  if (tree !== undefined && existsSync(join(copy, SNAPSHOT_FACTS))) {
    // restic syncs nothing, and a run after a power cut would take the tree for whole.
    await outputOf('sync', ['-f', copy], { env: { PATH: '/usr/bin:/bin', LC_ALL: 'C' } });
    await rename(copy, tree);
    return ok(tree);
  }
  const target = tree === undefined ? file : `${tree}.tar.gz`;
  const packed = await pack({ copy, draft: join(work, 'draft'), file: target }, order.timers);
  return packed.ok ? ok(target) : packed;
}

async function restoreIfItFits(repository: Repository, order: DownloadOrder, copy: string): Promise<Outcome<unknown>> {
  const { snapshot, subject, bytes, tree } = order;
  const [work, isPacked] = [dirname(copy), tree === undefined];
  const roomBytes = (): number => freeBytesAtSync(work) - RESERVE_BYTES;
  const freeBytes = freeBytesAtSync(work);
  function noRoom(neededBytes: number): Outcome<never> {
    const needs = `${sizeText(neededBytes + RESERVE_BYTES)} in ${dirname(work)}`;
    const reason = `The backup of ${subject} needs about ${needs}; ${sizeText(freeBytes)} are free.`;
    return refused(refusal('backup-no-space', reason, { remedy: isPacked ? FOR_A_FILE : FOR_THE_DATA }));
  }

  const mostBytes = isPacked ? 2 * bytes : bytes;
  if (mostBytes > roomBytes()) {
    // Holes take no room, and an archive may be small. So only the size of the distinct content proves a lack of room.
    const sizes = await repository.sizesOf(snapshot);
    if (!sizes.ok) return sizes;
    const archiveBytes = isPacked ? sizes.value.storedBytes : 0;
    if (sizes.value.distinctBytes + archiveBytes > roomBytes()) return noRoom(bytes + archiveBytes);
  }

  // On a full disk, restic would go on to download every other file.
  const full = new AbortController();
  const restored = await repository.restore(snapshot, {
    directory: copy,
    subject,
    excluded: isPacked ? [SNAPSHOT_IMAGES] : [],
    signal: full.signal,
    onOutput: () => void (roomBytes() < 0 && full.abort()),
  });
  return !restored.ok && (full.signal.aborted || roomBytes() < 0) ? noRoom(mostBytes) : restored;
}

async function pack(
  { copy, draft, file }: Readonly<{ copy: string; draft: string; file: string }>,
  timers: Timers,
): Promise<Outcome<unknown>> {
  if (!existsSync(join(copy, SNAPSHOT_FACTS))) {
    const output = createWriteStream(draft, { flags: 'wx', mode: 0o600, flush: true });
    await pipeline(fileChunks(join(copy, TAR)), createGzip({ level: 1 }), output);
    return ok(await rename(draft, file));
  }
  // The archiver reads its file back, and so checks these facts.
  const facts = JSON.parse(await readFile(join(copy, SNAPSHOT_FACTS), 'utf8')) as BackupFacts;
  await rm(join(copy, SNAPSHOT_FACTS));
  return packArchive({ timers }, { copy, draft, file, facts }, async () => ok(null));
}
