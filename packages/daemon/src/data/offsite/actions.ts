// The actions that need the S3 client and age. A fleet without `[offsite]` never loads them.
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { BackupTrial, Offsite, OffsiteInitRequest } from '@idunn/client';
import { nextTime, type OffsiteSettings } from '@idunn/config';
import { withTableValues } from '@idunn/config/toml';
import { messageOf, type Outcome, ok, refusal, refused, replaceFile } from '@idunn/kernel';
import { credentialsText, parseBucketUrl, parseCredentials } from '@idunn/replication/s3';
import type { DaemonContext } from '../../core/context.ts';
import { changeFleetFile } from '../../hosts/region/fleet-file.ts';
import { bucketSettings, metadataOf } from '../../hosts/region/settings.ts';
import { encrypterFor } from './age.ts';
import { digestOfStream, OffsiteBucket } from './bucket.ts';
import { allOwnSources, ownFolders } from './folders.ts';
import { isOfFleet, toUpload } from './layout.ts';
import type { LocalBackup } from './local.ts';
import { appliesTo, type StoredMarker } from './markers.ts';
import { type UploadRound, uploadRound } from './round.ts';
import { fileKeyPath, lacksOf, NOT_CONFIGURED } from './settings.ts';

export async function upload(
  context: DaemonContext,
  settings: OffsiteSettings,
  round: Pick<UploadRound, 'local' | 'nowMs' | 'saw' | 'signal'>,
): Promise<Outcome<unknown>> {
  const folders = await ownFolders(context.directories.state, context.fleet.last.fleet.id);
  const uploaded: UploadRound['uploaded'] = async (backup, object, fileKey) =>
    isOfFleet(backup) || replaceFile(fileKeyPath(context.directories.state, backup.subject), `${object} ${fileKey}`);
  const work = (bucket: OffsiteBucket) => uploadRound({ ...round, bucket, settings, folders, uploaded });
  return OffsiteBucket.use(bucketSettings(context, settings), work, round.signal);
}

export async function ownMarkers(context: DaemonContext, signal: AbortSignal): Promise<Outcome<StoredMarker[]>> {
  const { id, offsite } = context.fleet.last.fleet;
  if (offsite === undefined) return NOT_CONFIGURED;
  const folders = await ownFolders(context.directories.state, id);
  const sources = await allOwnSources(context.directories.state, folders);
  const markers = await OffsiteBucket.use(
    bucketSettings(context, offsite),
    (bucket) => bucket.markers(folders.fleet),
    signal,
  );
  return markers.ok ? ok(markers.value.filter((marker) => appliesTo(marker, sources))) : markers;
}

export async function removeMarkers(
  context: DaemonContext,
  markers: readonly StoredMarker[],
  signal: AbortSignal,
): Promise<Outcome<unknown>> {
  const { offsite } = context.fleet.last.fleet;
  if (offsite === undefined) return NOT_CONFIGURED;
  return OffsiteBucket.use(bucketSettings(context, offsite), (bucket) => bucket.unmark(markers), signal);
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
    const digest = await OffsiteBucket.use(bucketSettings(context, offsite), fetch, signal);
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
  const { bucket, recipients, schedule, keepDays } = fleet.offsite;
  const folders = await ownFolders(context.directories.state, fleet.id);
  const stored = await OffsiteBucket.use(bucketSettings(context, fleet.offsite), (opened) =>
    opened.list(folders.fleet),
  );
  if (!stored.ok) return stored;
  const nowMs = context.machine.clock.wallMs();
  const nextMs = nextTime(schedule, nowMs);
  return ok({
    schema: 'idunn.offsite/v1',
    bucket,
    recipients: [...recipients],
    source: folders.source,
    schedule: { ...schedule, keepDays, nextAt: nextMs === null ? null : new Date(nextMs).toISOString() },
    backups: [...stored.value],
    waiting: toUpload(backups, stored.value, folders.source, keepDays, nowMs).map(({ file }) => file),
    lacks: lacksOf(fleet),
  });
}

/** Tests the bucket, and only then keeps its key and writes `[offsite]`. */
export async function init(context: DaemonContext, request: OffsiteInitRequest): Promise<Outcome<unknown>> {
  const present = (await context.fleet.read()).fleet.offsite;
  const typed = request.bucket.trim().replace(/\/$/, '');
  const location = parseBucketUrl(typed);
  if (!location.ok) return location;
  // If the bucket is unchanged, use its configured URL, which includes `bucket_region`.
  const url = present?.bucket.split('?')[0] === typed ? present.bucket : typed;
  const given = request.credentials ?? present?.credentials;
  if (given === undefined) {
    const remedy = 'Run it on a terminal, or add --credentials-file FILE or --instance-role.';
    return refused(refusal('bucket-credentials-unusable', 'No key of the bucket was given.', { remedy }));
  }
  const read = typeof given === 'object' && 'text' in given ? parseCredentials(given.text, 'The input') : ok(given);
  if (!read.ok) return read;
  const credentials = read.value;
  const recipients = request.recipients?.map((recipient) => recipient.trim()) ?? present?.recipients ?? [];
  const usable = encrypterFor(recipients);
  if (!usable.ok) return usable;
  const caFile = request.caFile === undefined ? (present?.caFile ?? null) : request.caFile;
  const access = { url, credentials, ...(caFile === null ? {} : { caFile }), ...metadataOf(context) };
  const tested = await OffsiteBucket.use(access, (bucket) => bucket.test());
  if (!tested.ok) return tested;
  if (recipients.length === 0) return refused(refusal('offsite-key-needed', 'No public age key was given.'));

  const defaultKeyFile = join(context.directories.state, 'keys', 'offsite-bucket');
  const file = credentials === 'instance-role' ? null : 'file' in credentials ? credentials.file : defaultKeyFile;
  const values = {
    bucket: url,
    bucket_region: null,
    credentials_file: file,
    credentials: file === null ? 'instance-role' : null,
    ca_file: caFile,
    ...(request.recipients === undefined ? {} : { recipients }),
  };
  const change = await changeFleetFile(context.fleet.directory, (text) => withTableValues(text, 'offsite', values));
  if (!change.ok) return change;
  if (typeof credentials === 'object' && 'accessKeyId' in credentials) {
    const written = await replaceFile(defaultKeyFile, credentialsText(credentials));
    if (written.kind !== 'durable') return refused(refusal('files-unusable', `${defaultKeyFile}: ${written.because}`));
  }
  return change.value.write();
}
