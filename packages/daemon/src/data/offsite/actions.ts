// The actions that need the S3 client and age. A fleet without `[offsite]` never loads them.
import { readFile } from 'node:fs/promises';
import type { BackupTrial, Offsite } from '@idunn/client';
import { nextTime, type OffsiteSettings } from '@idunn/config';
import { messageOf, type Outcome, ok, replaceFile } from '@idunn/kernel';
import type { DaemonContext } from '../../core/context.ts';
import { digestOfStream, OffsiteBucket } from './bucket.ts';
import { allOwnSources, ownFolders } from './folders.ts';
import { isOfFleet, keepLastOf, toUpload } from './layout.ts';
import type { LocalBackup } from './local.ts';
import { appliesTo, type StoredMarker } from './markers.ts';
import { type UploadRound, uploadRound } from './round.ts';
import { fileKeyPath, lacksOf, NOT_CONFIGURED, placeSettings } from './settings.ts';

const placeOf = ({ machine, directories }: DaemonContext, settings: OffsiteSettings) =>
  placeSettings(machine, directories.state, settings);

export async function upload(
  context: DaemonContext,
  settings: OffsiteSettings,
  round: Pick<UploadRound, 'local' | 'nowMs' | 'saw' | 'signal'>,
): Promise<Outcome<unknown>> {
  const folders = await ownFolders(context.directories.state, context.fleet.last.fleet.id);
  const uploaded: UploadRound['uploaded'] = async (backup, object, fileKey) =>
    isOfFleet(backup) || replaceFile(fileKeyPath(context.directories.state, backup.subject), `${object} ${fileKey}`);
  const work = (bucket: OffsiteBucket) => uploadRound({ ...round, bucket, settings, folders, uploaded });
  return OffsiteBucket.use(placeOf(context, settings), work, round.signal);
}

export async function ownMarkers(context: DaemonContext, signal: AbortSignal): Promise<Outcome<StoredMarker[]>> {
  const { id, offsite } = context.fleet.last.fleet;
  if (offsite === undefined) return NOT_CONFIGURED;
  const folders = await ownFolders(context.directories.state, id);
  const sources = await allOwnSources(context.directories.state, folders);
  const markers = await OffsiteBucket.use(placeOf(context, offsite), (bucket) => bucket.markers(folders.fleet), signal);
  return markers.ok ? ok(markers.value.filter((marker) => appliesTo(marker, sources))) : markers;
}

export async function removeMarkers(
  context: DaemonContext,
  markers: readonly StoredMarker[],
  signal: AbortSignal,
): Promise<Outcome<unknown>> {
  const { offsite } = context.fleet.last.fleet;
  if (offsite === undefined) return NOT_CONFIGURED;
  return OffsiteBucket.use(placeOf(context, offsite), (bucket) => bucket.unmark(markers), signal);
}

/** Fetches and decrypts the bucket's copy of a backup, and compares it with the local file of the test restore. */
export async function compare(
  context: DaemonContext,
  { target, name, read }: Pick<LocalBackup, 'name' | 'read'> & { readonly target: string },
  signal: AbortSignal,
): Promise<NonNullable<BackupTrial['offsite']>> {
  const { offsite } = context.fleet.last.fleet;
  const lastUpload = await readFile(fileKeyPath(context.directories.state, target), 'utf8').catch(() => '');
  const [object = '', fileKey = ''] = lastUpload.split(' ');
  if (offsite === undefined || !object.endsWith(`/${name}.age`)) {
    return { outcome: 'not-tried', reason: 'This backup is not the newest upload. Run idunn offsite backup first.' };
  }
  try {
    const fetch = (bucket: OffsiteBucket) => bucket.digestOf(object, fileKey);
    const digest = await OffsiteBucket.use(placeOf(context, offsite), fetch, signal);
    if (digest.ok && digest.value === (await digestOfStream(read()))) return { outcome: 'identical', reason: null };
    if (digest.ok) return { outcome: 'failed', reason: `${object} differs from the backup on this machine.` };
    const isBad = ['offsite-failed', 'offsite-backup-missing'].includes(digest.refusal.code);
    return { outcome: isBad ? 'failed' : 'not-tried', reason: digest.refusal.reason };
  } catch (error) {
    return { outcome: 'not-tried', reason: `${messageOf(error)}.` };
  }
}

export async function list(context: DaemonContext, backups: readonly LocalBackup[]): Promise<Outcome<Offsite>> {
  const { fleet } = context.fleet.last;
  if (fleet.offsite === undefined) return NOT_CONFIGURED;
  const { bucket, format, recipients, schedule, keepDays } = fleet.offsite;
  const folders = await ownFolders(context.directories.state, fleet.id);
  const stored = await OffsiteBucket.use(placeOf(context, fleet.offsite), (opened) => opened.list(folders.fleet));
  if (!stored.ok) return stored;
  const nowMs = context.machine.clock.wallMs();
  const nextMs = nextTime(schedule, nowMs);
  return ok({
    schema: 'idunn.offsite/v1',
    bucket,
    format,
    recipients: [...recipients],
    source: folders.source,
    schedule: { ...schedule, keepDays, nextAt: nextMs === null ? null : new Date(nextMs).toISOString() },
    backups: [...stored.value],
    waiting: toUpload(backups, stored.value, folders.source, keepDays, nowMs, keepLastOf(format)).map(
      ({ file }) => file,
    ),
    lacks: lacksOf(fleet),
  });
}
