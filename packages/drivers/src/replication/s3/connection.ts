import { S3Client, type S3ClientConfig } from '@aws-sdk/client-s3';
import { type Outcome, ok, systemClock } from '@idunn/kernel';
import { trustedAuthorities } from './authorities.ts';
import type { BucketKey } from './credentials.ts';
import { Refused } from './faults.ts';
import { type BucketLocation, parseBucketUrl } from './location.ts';
import { type BucketSettings, readKey } from './settings.ts';

/** How long a transfer may stand still. */
export const STALL_MS = 30_000;
const CONNECT_MS = 5_000;
const KEY_KEPT_MS = 60_000;
/** The SDK asks for a key again from this long before its expiry. */
const SDK_MARGIN_MS = 300_000;

export interface S3Connection {
  readonly location: BucketLocation;
  /** Never repeats a request: the repeat of a conditional write that landed would be refused. */
  readonly records: S3Client;
  /** Repeats, which is harmless there. It has sockets of its own, so that no upload holds up a claim. */
  readonly blobs: S3Client;
  /** Ceph matches only a tag without quotes, which AWS and MinIO take too. The race test sets this for other stores. */
  quotesTags: boolean;
}

/** Asks no store. A role's key is fetched with the first request, so a daemon starts while its source is away. */
export async function connect(settings: BucketSettings): Promise<Outcome<S3Connection>> {
  const location = parseBucketUrl(settings.url);
  if (!location.ok) return location;
  const first = settings.credentials === 'instance-role' ? ok(null) : await readKey(settings);
  if (!first.ok) return first;
  const credentials = keyProvider(settings, first.value);
  const trusted = location.value.endpoint.startsWith('https:') ? await trustedAuthorities(settings.caFile) : ok(null);
  if (!trusted.ok) return trusted;
  const httpsAgent = trusted.value === null ? {} : { secureContext: trusted.value };
  const requestHandler = { connectionTimeout: CONNECT_MS, socketTimeout: STALL_MS, httpsAgent };
  const client = (maxAttempts: number): S3Client =>
    new S3Client({ ...configurationOf(location.value), requestHandler, credentials, maxAttempts });
  return ok({ location: location.value, records: client(1), blobs: client(4), quotesTags: false });
}

/** Reads the key again every minute, so that it can be rotated. The last one serves while no other can be read. */
function keyProvider(
  settings: BucketSettings,
  first: BucketKey | null,
): () => Promise<BucketKey & { expiration: Date }> {
  const clock = systemClock();
  let last = first;
  return async () => {
    const read = await readKey(settings);
    if (read.ok) last = read.value;
    else if (last === null) throw new Refused(read.refusal);
    return { ...last, expiration: new Date(clock.wallMs() + SDK_MARGIN_MS + KEY_KEPT_MS) };
  };
}

/** Every choice is made here, so that no AWS file or variable of the machine changes where a request goes. */
const configurationOf = ({ endpoint, signingRegion, pathStyle }: BucketLocation): S3ClientConfig => ({
  endpoint,
  region: signingRegion,
  forcePathStyle: pathStyle,
  defaultsMode: 'standard',
  retryMode: 'standard',
  useDualstackEndpoint: false,
  useFipsEndpoint: false,
  authSchemePreference: ['sigv4'],
  // Many stores refuse the SDK's own checksums. The signature covers the SHA-256 of every body anyway.
  requestChecksumCalculation: 'WHEN_REQUIRED',
  responseChecksumValidation: 'WHEN_REQUIRED',
  expectContinueHeader: false,
});
