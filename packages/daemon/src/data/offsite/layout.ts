// How backups are named in the bucket, retained, and chosen for a recovery. The names are the only record.
import type { StoredBackup } from '@idunn/client';
import type { OffsiteSettings } from '@idunn/config';
import { type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';

/** How many of the newest backups of each target or fleet are always kept. */
export const KEEP_LAST = 7;
/** The same for restic, whose backups are hourly and cost only their changes. */
const KEEP_LAST_SNAPSHOTS = 24;
export const keepLastOf = (format: OffsiteSettings['format'] = 'age'): number =>
  format === 'restic' ? KEEP_LAST_SNAPSHOTS : KEEP_LAST;
/** If this machine's clock and the bucket's differ by more than this, one of them is wrong. */
const SKEW_MS = 3_600_000;

/** What age adds to a file: at least the header and nonce for one recipient, and a tag for each chunk. */
const AGE = { headerBytes: 184, tagBytes: 16, chunkBytes: 65_536 } as const;

const OBJECT = /^([\w-]+\/[\w-]+)\/(([\w.-]+)_(\d{4}-\d\d-\d\dT\d\d)-(\d\d)-(\d\d\.\d{3}Z)_[a-z]+\.tar\.gz)$/;
const ENDING = /\.(?:age|restic-([0-9a-f]{64})-(\d{1,15})(\.damaged)?)$/;

export const objectOf = (source: string, name: string): string => `${source}/${name}.age`;

export interface NamedSnapshot {
  readonly id: string;
  readonly bytes: number;
  readonly isDamaged?: boolean;
}

/** The name of the small file that stands for a restic snapshot. */
export const snapshotObjectOf = (source: string, name: string, snapshot: NamedSnapshot): string =>
  `${source}/${name}.restic-${snapshot.id}-${snapshot.bytes}${snapshot.isDamaged ? '.damaged' : ''}`;

export const isSound = ({ isDamaged }: StoredBackup): boolean => isDamaged !== true;

/** The fleet's folder in `FLEET/MACHINE`. */
export const fleetOf = (source: string): string => source.split('/')[0] ?? '';

/**
 * Parses an object's name. Returns `null` for an object that is no backup, which Idunn leaves alone. `uploadedMs` is
 * the time of the upload by the bucket's clock, or 0 if that is unknown.
 */
export function storedAs(object: string, bytes: number, uploadedMs = 0): StoredBackup | null {
  const [ending, snapshot, contentBytes, damaged] = ENDING.exec(object) ?? [];
  if (ending === undefined) return null;
  const [, source, name, subject, ...time] = OBJECT.exec(object.slice(0, -ending.length)) ?? [];
  if (source === undefined || name === undefined || subject === undefined) return null;
  const content = snapshot === undefined ? { bytes } : { bytes: Number(contentBytes), snapshot };
  const stored = {
    object,
    name,
    subject,
    source,
    takenAt: time.join(':'),
    ...content,
    ...(damaged !== undefined && { isDamaged: true as const }),
  };
  const isMisdated = uploadedMs > 0 && Date.parse(stored.takenAt) > uploadedMs + SKEW_MS;
  return isMisdated ? { ...stored, uploadedAt: new Date(uploadedMs).toISOString() } : stored;
}

/**
 * The name under which the fleet's own backups are stored. It cannot clash, because no target has a dot in its name.
 */
export const fleetSubject = (id: string): string => `${id}.fleet`;
export const isOfFleet = ({ subject }: Pick<StoredBackup, 'subject'>): boolean => subject.endsWith('.fleet');

type Dated = Pick<StoredBackup, 'name' | 'subject' | 'takenAt'>;

export const newestFirst = <T extends Dated>(backups: readonly T[]): T[] =>
  backups.toSorted((a, b) => Date.parse(b.takenAt) - Date.parse(a.takenAt));

/** Leaves out the backups that are dated in the future, so that they do not displace new ones. */
export const upTo = <T extends Dated>(nowMs: number, backups: readonly T[]): T[] =>
  backups.filter(({ takenAt }) => Date.parse(takenAt) <= nowMs);

/** When a backup was made. It cannot be newer than its upload, whatever its name says. */
export const madeAt = ({ takenAt, uploadedAt }: StoredBackup): string => uploadedAt ?? takenAt;

const lastMadeFirst = (stored: readonly StoredBackup[]): StoredBackup[] =>
  newestFirst(stored).toSorted((a, b) => Date.parse(madeAt(b)) - Date.parse(madeAt(a)));

/** Refuses if the clock is behind, because new backups would then look older than those in the bucket. */
export function whyClockBehind(stored: readonly StoredBackup[], nowMs: number): Refusal | null {
  const [last] = lastMadeFirst(stored).map(madeAt);
  if (last === undefined || Date.parse(last) <= nowMs + SKEW_MS) return null;
  const reason =
    `The clock of this machine shows ${new Date(nowMs).toISOString()}, and the bucket has a backup of ${last}. ` +
    'A restore would take that one, and not those that are taken now.';
  return refusal('offsite-failed', reason, { remedy: 'Set the clock, then run idunn offsite backup.' });
}

/**
 * The backups to keep for each target or fleet: the newest few, and the last of each of the newest `keepDays` days that
 * have one. It reads no clock, so neither a pause in backups nor a wrong clock deletes more.
 */
function retained(backups: readonly Dated[], keepDays: number, keepLast: number): ReadonlySet<string> {
  const names = new Set<string>();
  const distinct = new Map(backups.map((backup) => [backup.name, backup]));
  for (const all of Map.groupBy(newestFirst([...distinct.values()]), ({ subject }) => subject).values()) {
    const days = [...Map.groupBy(all, ({ takenAt }) => takenAt.slice(0, 'YYYY-MM-DD'.length)).values()];
    const daily = days.slice(0, keepDays).flatMap((day) => day.slice(0, 1));
    for (const { name } of [...all.slice(0, keepLast), ...daily]) names.add(name);
  }
  return names;
}

/** Whether an object of the format age is too small for the backup that it was made from. */
export const isCutShort = (stored: StoredBackup, { bytes }: { readonly bytes: number }): boolean =>
  stored.snapshot === undefined &&
  stored.bytes < AGE.headerBytes + bytes + AGE.tagBytes * Math.ceil(bytes / AGE.chunkBytes);

/**
 * The backups that the bucket lacks and would retain, oldest first. The fleet's backups come first, because a target's
 * data is useless without its secrets.
 */
export function toUpload<T extends Dated>(
  local: readonly T[],
  stored: readonly StoredBackup[],
  source: string,
  keepDays: number,
  nowMs: number,
  keepLast = KEEP_LAST,
): T[] {
  // Include this machine's earlier folders, so that a changed identity does not upload pruned backups again.
  const kept = retained(upTo(nowMs, [...local, ...backupsFor(stored, source)]), keepDays, keepLast);
  const inBucket = new Set(stored.filter(isSound).map(({ name }) => name));
  return newestFirst(local)
    .toReversed()
    .filter(({ name }) => kept.has(name) && !inBucket.has(name))
    .toSorted((a, b) => Number(isOfFleet(b)) - Number(isOfFleet(a)));
}

/**
 * A machine deletes only in its own folder, and counts only that folder's backups for retention. A damaged backup may
 * still have single files, so it stays for its time unless it was uploaded again. It displaces no sound one.
 */
export function toDelete(
  stored: readonly StoredBackup[],
  source: string,
  keepDays: number,
  nowMs: number,
  keepLast = KEEP_LAST,
): StoredBackup[] {
  const ownBackups = upTo(nowMs, stored).filter((backup) => backup.source === source);
  const sound = retained(ownBackups.filter(isSound), keepDays, keepLast);
  const all = retained(ownBackups, keepDays, keepLast);
  return ownBackups.filter(({ name, isDamaged }) => (isDamaged ? sound.has(name) || !all.has(name) : !sound.has(name)));
}

interface Span {
  readonly source: string;
  readonly fleet: string;
  readonly first: string;
  readonly last: string;
}

/** The times of each machine's first and last backup. The machine with the newest backup comes first. */
const spansOf = (stored: readonly StoredBackup[]): readonly Span[] =>
  [...Map.groupBy(lastMadeFirst(stored), ({ source }) => source)].map(([source, all]) => ({
    source,
    fleet: fleetOf(source),
    first: all.map(madeAt).at(-1) ?? '',
    last: all.map(madeAt)[0] ?? '',
  }));

const precedes = (one: Span, other: Span): boolean => one.fleet === other.fleet && one.last < other.first;

/** Finds another machine that has made a backup since this machine's first. `stored` must belong to one fleet. */
export function secondMachine(stored: readonly StoredBackup[], source: string): Span | undefined {
  const spans = spansOf(stored);
  const ownSpan = spans.find((span) => span.source === source);
  return ownSpan && spans.find((span) => span !== ownSpan && !precedes(span, ownSpan));
}

/** The sound backups of a machine and of those that it replaced, newest first. `stored` is of one fleet. */
export function backupsFor(stored: readonly StoredBackup[], source: string): StoredBackup[] {
  const spans = spansOf(stored);
  const ownSpan = spans.find((span) => span.source === source);
  const lineage = spans.filter((span) => ownSpan === undefined || span === ownSpan || precedes(span, ownSpan));
  return lastMadeFirst(stored.filter(isSound)).filter((backup) =>
    lineage.some((span) => span.source === backup.source),
  );
}

/**
 * Chooses the machine whose backups are restored. Refuses if two machines ran at the same time, as in a drill, because
 * the newer need not be the right one.
 */
export function chooseSource(
  stored: readonly StoredBackup[],
  wanted: string | null,
): Outcome<{ readonly source: string; readonly fleet: StoredBackup; readonly backups: readonly StoredBackup[] }> {
  const spans = spansOf(stored);
  const [latest, ...others] = spans.filter(({ source, fleet }) => [null, source, fleet].includes(wanted));
  const choices = spans.map(({ source, last }) => `--source ${source} (last backup ${last})`).join(', or ');
  const choose = spans.length === 0 ? {} : { remedy: `Choose with ${choices}.` };
  if (latest === undefined) {
    const reason = `The bucket holds no backups${wanted === null ? '' : ` of ${wanted}`} at this URL.`;
    return refused(refusal('offsite-backup-missing', reason, choose));
  }
  if (!others.every((span) => precedes(span, latest))) {
    const reason = 'The bucket holds backups of several fleets, or of machines that ran at the same time.';
    return refused(refusal('offsite-ambiguous', reason, choose));
  }
  const backups = backupsFor(stored, latest.source);
  const fleet = backups.find(isOfFleet);
  if (fleet !== undefined) return ok({ source: latest.source, fleet, backups });
  const remedy = 'Open a service’s backup with age or restic, as docs/guides/offsite.md shows.';
  return refused(refusal('offsite-backup-missing', `${latest.source} holds no backup of the fleet.`, { remedy }));
}
