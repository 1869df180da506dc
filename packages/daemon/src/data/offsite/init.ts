// Sets up off-site backups, or changes their destination, key or format.
import { rm } from 'node:fs/promises';
import { join, normalize } from 'node:path';
import type { OffsiteInitRequest } from '@idunn/client';
import { type OffsiteSettings, placeKindOf } from '@idunn/config';
import { withTableValues } from '@idunn/config/toml';
import { isOnDiskOf } from '@idunn/host';
import {
  asking,
  consentTo,
  type Outcome,
  ok,
  type Refusal,
  refusal,
  refused,
  replaceFile,
  unanswered,
} from '@idunn/kernel';
import { provideRestic } from '@idunn/release';
import { credentialsText, parseBucketUrl, parseCredentials } from '@idunn/replication/s3';
import type { DaemonContext } from '../../core/context.ts';
import { changeFleetFile } from '../../hosts/region/fleet-file.ts';
import { foreignPlaces } from '../records-tool/content.ts';
import { encrypterFor } from './age.ts';
import { OffsiteBucket } from './bucket.ts';
import { ownFolders } from './folders.ts';
import { inventoryFile, openRepository, passwordFile, readPassword, resticHome } from './restic/open.ts';
import { placeSettings, sharesDisk } from './settings.ts';

type Credentials = NonNullable<OffsiteInitRequest['credentials']> | null;

/** The schedule that suits each format. That of age is the default of `[offsite]`. */
const SCHEDULES = { age: '0 3 * * *', restic: '0 * * * *' } as const;

interface Choice {
  /** restic's password, or `null` if the format is age. */
  readonly password: string | null;
  readonly notes: readonly string[];
}

/** Tests the destination, and only then keeps its keys and writes `[offsite]`. Returns notes for the operator. */
export async function init(context: DaemonContext, request: OffsiteInitRequest): Promise<Outcome<readonly string[]>> {
  const present = (await context.fleet.read()).fleet.offsite;
  const { state } = context.directories;
  const url = urlOf(context, request, present);
  if (!url.ok) return url;
  // A fleet that has such a folder can still change its key.
  const sameDisk = url.value === present?.bucket ? null : whySameDisk(context, url.value, request.accept);
  if (sameDisk !== null) return refused(sameDisk);
  const credentials = credentialsFor(url.value, request, present);
  if (!credentials.ok) return credentials;
  const recipients = request.recipients?.map((recipient) => recipient.trim()) ?? present?.recipients ?? [];
  const usable = encrypterFor(recipients);
  if (!usable.ok) return usable;
  const caFile = request.caFile === undefined ? (present?.caFile ?? null) : request.caFile;
  const access = { bucket: url.value, credentials: credentials.value, ...(caFile === null ? {} : { caFile }) };

  const chosen = await OffsiteBucket.use(placeSettings(context.machine, state, access), async (bucket) => {
    const tested = await bucket.test();
    if (!tested.ok) return tested;
    if (recipients.length === 0) return refused(refusal('offsite-key-needed', 'No public age key was given.'));
    return chooseFormat(context, bucket, { ...request, bucket: url.value }, present);
  });
  if (!chosen.ok) return chosen;

  const { password, notes } = chosen.value;
  const given = credentials.value;
  const secrets = new Map<string, string>(password === null ? [] : [[passwordFile(state), `${password}\n`]]);
  const defaultKeyFile = join(state, 'keys', 'offsite-bucket');
  const key = given === 'instance-role' ? null : given;
  if (key !== null && 'text' in key) secrets.set(defaultKeyFile, key.text);
  const values = {
    bucket: url.value,
    bucket_region: null,
    credentials_file: key && ('file' in key ? key.file : defaultKeyFile),
    credentials: given === 'instance-role' ? given : null,
    ca_file: caFile,
    // age stays unnamed, because earlier versions refuse the key.
    format: password === null ? null : 'restic',
    ...scheduleFor(password === null ? 'age' : 'restic', present),
    ...(request.recipients === undefined ? {} : { recipients }),
  };
  const change = await changeFleetFile(context.fleet.directory, (text) => withTableValues(text, 'offsite', values));
  if (!change.ok) return change;
  for (const [file, text] of secrets) {
    const written = await replaceFile(file, text);
    if (written.kind !== 'durable') return refused(refusal('files-unusable', `${file}: ${written.because}`));
  }
  const written = await change.value.write();
  if (!written.ok) return written;
  if (url.value !== present?.bucket) await rm(inventoryFile(state), { force: true });
  return ok([...notes, ...versionsNote(url.value)]);
}

/** A new format brings its schedule, unless the operator has chosen one. */
function scheduleFor(format: OffsiteSettings['format'], present?: OffsiteSettings): { schedule?: string | null } {
  const { format: before = 'age', schedule } = present ?? {};
  if (format === before || (schedule !== undefined && schedule.cron !== SCHEDULES[before])) return {};
  return { schedule: format === 'restic' ? SCHEDULES.restic : null };
}

function urlOf(context: DaemonContext, { bucket }: OffsiteInitRequest, present?: OffsiteSettings): Outcome<string> {
  const typed = bucket.trim().replace(/(?<=.)\/+$/, '');
  switch (placeKindOf(typed)) {
    case 'sftp':
      return ok(typed);
    case 'folder': {
      const folder = normalize(typed);
      const around = foreignPlaces(context.fleet.last.fleet).find((place) => `${folder}/`.startsWith(`${place}/`));
      if (around === undefined) return ok(folder);
      const remedy = 'Name a folder on another disk.';
      return refused(refusal('bucket-url-invalid', `${folder} lies in ${around}, which Idunn uses.`, { remedy }));
    }
    case 's3': {
      const location = parseBucketUrl(typed);
      // If the bucket is unchanged, use its configured URL, which includes `bucket_region`.
      return location.ok ? ok(present?.bucket.split('?')[0] === typed ? present.bucket : typed) : location;
    }
  }
}

function credentialsFor(url: string, request: OffsiteInitRequest, present?: OffsiteSettings): Outcome<Credentials> {
  const kind = placeKindOf(url);
  if (kind === 'folder') return ok(null);
  const given = request.credentials ?? (present && placeKindOf(present.bucket) === kind ? present.credentials : null);
  if (given === null) {
    const remedy =
      kind === 'sftp'
        ? 'Add --credentials-file FILE, with a private ssh key that the server accepts.'
        : 'Run it on a terminal, or add --credentials-file FILE or --instance-role.';
    return refused(refusal('bucket-credentials-unusable', 'No key of the bucket was given.', { remedy }));
  }
  if (kind === 'sftp' || given === 'instance-role' || 'file' in given) return ok(given);
  const key = parseCredentials(given.text, 'The input');
  return key.ok ? ok({ text: credentialsText(key.value) }) : key;
}

/** Keeps the present format unless the request names one. A new set-up with a password gets restic if it can. */
async function chooseFormat(
  context: DaemonContext,
  bucket: OffsiteBucket,
  request: OffsiteInitRequest,
  present?: OffsiteSettings,
): Promise<Outcome<Choice>> {
  const { state } = context.directories;
  const { environment } = context.machine.account;
  const isBucket = placeKindOf(request.bucket) === 's3';
  const format = request.format ?? present?.format ?? (request.password === undefined ? 'age' : 'restic');
  if (format === 'age') {
    const remedy = 'Add --format restic, and name a key file with --key instead of a recipient.';
    const needsRestic = refusal('bucket-url-invalid', 'SFTP and a folder need the format restic.', { remedy });
    return isBucket ? ok({ password: null, notes: [] }) : refused(needsRestic);
  }

  const home = resticHome(state);
  if (isBucket && request.format === undefined && present === undefined) {
    const program = (await bucket.place.locksFiles()) ? null : await provideRestic(home, environment);
    const why = program === null ? 'The bucket has Object Lock.' : program.ok ? null : program.refusal.reason;
    const note = `${why} So Idunn uses age, and uploads whole backups. To use restic, add --format restic.`;
    if (why !== null) return ok({ password: null, notes: [note] });
  }

  if (request.password === undefined && request.recipients !== undefined) {
    const remedy = 'Name a key file with --key, or add --format age.';
    return refused(refusal('offsite-key-unusable', 'restic cannot encrypt to a public key.', { remedy }));
  }
  const password = request.password === undefined ? await readPassword(state) : ok(request.password);
  if (!password.ok) return password;
  const { source } = await ownFolders(state, context.fleet.last.fleet.id);
  const repository = await openRepository(bucket, { source, home, password: password.value, environment });
  const opened = repository.ok ? await repository.value.open() : repository;
  return opened.ok ? ok({ password: password.value, notes: [] }) : opened;
}

/** Before the first service has data, the fleet's own records show where that will lie. */
function whySameDisk({ fleet, directories }: DaemonContext, url: string, accept?: readonly string[]): Refusal | null {
  const { fleet: present, targets } = fleet.last;
  const isSame = isOnDiskOf(url, [directories.state]) || targets.some((target) => sharesDisk(present, target, url));
  const danger = `${url} is on the same disk as Idunn’s data, so the loss of that disk would take the backups too.`;
  const open = unanswered(isSame ? [{ consent: consentTo('same-disk'), danger }] : [], accept);
  const otherwise = 'Name a bucket, an SFTP server or a folder on another disk. If it is one, mount that disk.';
  return open.length === 0 ? null : asking('bucket-url-invalid', open, { otherwise });
}

/** Every bucket of Backblaze B2 is versioned, and a deletion through S3 only hides a file. */
function versionsNote(url: string): string[] {
  const note =
    'Backblaze B2 keeps and bills the backups that Idunn deletes. ' +
    'In the bucket’s Lifecycle Settings, choose “Keep only the last version of the file”.';
  return URL.parse(url)?.hostname.endsWith('.backblazeb2.com') ? [note] : [];
}
