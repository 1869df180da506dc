// Reads and writes the driver's small JSON files, such as the ledger of what is known about a project's data.
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { isErrno, parseJsonOrNull, replaceFile, Turns } from '@idunn/kernel';
import { z } from 'zod';
import type { ProjectPlacement } from '../names.ts';

const turns = new Turns();

/** Reads a JSON file. A missing file gives the schema's defaults, so each field needs one. Throws if damaged (I10). */
export async function readStored<T>(file: string, schema: z.ZodType<T>): Promise<T> {
  const text = await readFile(file, 'utf8').catch((error: unknown) => {
    if (isErrno(error, 'ENOENT')) return '{}';
    throw error;
  });
  const read = schema.safeParse(parseJsonOrNull(text));
  if (!read.success) throw new Error(`${file} is damaged`);
  return read.data;
}

/** Writes a value as JSON. For a copy it skips the sync to disk, because a copy is of no use after a power cut. */
export async function writeStored(
  file: string,
  value: unknown,
  { isCopy }: Pick<ProjectPlacement, 'isCopy'>,
): Promise<void> {
  const written = await replaceFile(file, `${JSON.stringify(value)}\n`, isCopy ? 'process' : 'power-loss');
  if (written.kind === 'failed') throw new Error(written.because);
}

/** Writes only if something changes. */
export function updateStored<T>(
  file: string,
  schema: z.ZodType<T>,
  placement: Pick<ProjectPlacement, 'isCopy'>,
  change: (value: T) => T,
): Promise<T> {
  return turns.take(file, async () => {
    const before = await readStored(file, schema);
    const after = change(before);
    if (JSON.stringify(after) !== JSON.stringify(before)) await writeStored(file, after, placement);
    return after;
  });
}

/** A restore may bring these files from anywhere, so no path in them may lead out of the data (I11). */
export const pathInData = z.string().refine((path) => !path.split('/').includes('..'));

/** Docker names a container's host after the start of its id. */
export const DEFAULT_HOSTNAME = /^[0-9a-f]{12}$/;

const ledgerSchema = z.object({
  /** The data paths that containers have mounted. If one disappears, Idunn must not recreate it empty (C4). */
  volumes: z.array(pathInData).default([]),
  /** The paths in the tree at which Idunn has made an empty file, to mount an uploaded one on it. */
  mountPoints: z.array(pathInData).optional(),
  /** The services that were seen to complete although nothing waits for that. `program` is what they ran. */
  oneOffs: z.array(z.object({ service: z.string(), program: z.string() })).default([]),
  /** The `versionDigest` for which the one-off containers have run, as long as no other version has started. */
  oneOffsRanFor: z.string().optional(),
  /** The services that fail in the live project, so that no later start is blamed. `null` before the first start. */
  failing: z.array(z.string()).nullable().default(null),
  /** The same for the further websites, by name. */
  failingWebsites: z.array(z.string()).optional(),
  /** Whether the first website's `/` failed at the last start. `null` before the first complete start. */
  hasFrontPageFailed: z.boolean().nullable().default(null),
  /** The same for each further website, by name. */
  frontPagesFailed: z.record(z.string(), z.boolean()).optional(),
  /** The service whose database is half loaded. Only the upgrade's end or a restore clears it. */
  upgrading: z.string().optional(),
  /** By the directory of a PostgreSQL's files, the id of the image that used them last. */
  postgresImages: z.record(z.string(), z.string()).optional(),
  /** By the directory of a PostgreSQL's files, a rebuild of its indexes that has begun and not succeeded. */
  wrongIndexes: z
    .record(z.string(), z.object({ service: z.string(), reason: z.string(), hasFailed: z.boolean().optional() }))
    .optional(),
  /** By service, the host name that Docker once chose, and that its later containers inherit. */
  hostnames: z.record(z.string(), z.string().regex(DEFAULT_HOSTNAME)).optional(),
  /** The project of plain Compose from which the data was taken over. */
  movedFrom: z.string().optional(),
  /** A digest of when the old project's containers had last started, at the time of the copy. */
  oldStarts: z.string().optional(),
  /** Whether a live container may have run on the data since that copy. */
  mayHaveRun: z.boolean().optional(),
});

/** What is known about a project's data. It lies in the data, so it is copied and restored with it. */
export type DataLedger = z.infer<typeof ledgerSchema>;

const ONE_OFFS_REMEMBERED = 200;
const ledgerFile = ({ data }: Pick<ProjectPlacement, 'data'>): string => join(data, 'project.json');

export const readLedger = (placement: Pick<ProjectPlacement, 'data'>): Promise<DataLedger> =>
  readStored(ledgerFile(placement), ledgerSchema);

export const updateLedger = (
  placement: ProjectPlacement,
  change: (ledger: DataLedger) => DataLedger,
): Promise<DataLedger> => updateStored(ledgerFile(placement), ledgerSchema, placement, change);

export function withWebsiteFailing(
  { failingWebsites = [], ...ledger }: DataLedger,
  name: string,
  isFailing: boolean,
): DataLedger {
  const names = [...failingWebsites.filter((other) => other !== name), ...(isFailing ? [name] : [])].toSorted();
  return names.length === 0 ? ledger : { ...ledger, failingWebsites: names };
}

export function withOneOffs(ledger: DataLedger, seen: DataLedger['oneOffs']): DataLedger {
  const added = seen.filter(({ program }) => !ledger.oneOffs.some((one) => one.program === program));
  return { ...ledger, oneOffs: [...ledger.oneOffs, ...added].slice(-ONE_OFFS_REMEMBERED) };
}
