import { S3Client, type S3ClientConfig } from '@aws-sdk/client-s3';
import { type Outcome, ok, systemClock } from '@idunn/kernel';
import { trustedAuthorities } from './authorities.ts';
import { type BucketKey, KEY_KEPT_MS } from './credentials.ts';
import { Refused } from './faults.ts';
import { type BucketLocation, parseBucketUrl } from './location.ts';
import { type BucketSettings, readKey } from './settings.ts';

/** How long a transfer may stall. */
export const STALL_MS = 30_000;
const CONNECT_MS = 5_000;
/** The SDK asks for a key again from this long before its expiry. */
const SDK_MARGIN_MS = 300_000;

export interface S3Connection {
  readonly location: BucketLocation;
  /** Never retries, because retrying a conditional write that succeeded would be refused. */
  readonly records: S3Client;
  /** Retries, which is harmless for blobs. Has its own sockets, so that no upload delays a claim. */
  readonly blobs: S3Client;
  /**
   * Whether ETags in conditions are quoted. Ceph matches only unquoted tags, which AWS and MinIO accept too. The race
   * test sets this for stores that need quotes.
   */
  quotesTags: boolean;
}

/**
 * Makes no request. A role's key is fetched with the first request, so a daemon can start while the key's source is
 * unreachable.
 */
export async function connect(settings: BucketSettings): Promise<Outcome<S3Connection>> {
  const location = parseBucketUrl(settings.url);
  if (!location.ok) return location;
  const initialKey = settings.credentials === 'instance-role' ? ok(null) : await readKey(settings);
  if (!initialKey.ok) return initialKey;
  const credentials = keyProvider(settings, initialKey.value);
  const trusted = location.value.endpoint.startsWith('https:') ? await trustedAuthorities(settings.caFile) : ok(null);
  if (!trusted.ok) return trusted;
  const httpsAgent = trusted.value === null ? {} : { secureContext: trusted.value };
  const requestHandler = { connectionTimeout: CONNECT_MS, socketTimeout: STALL_MS, httpsAgent };
  const client = (maxAttempts: number): S3Client =>
    new S3Client({ ...configurationOf(location.value), requestHandler, credentials, maxAttempts });
  return ok({ location: location.value, records: client(1), blobs: client(4), quotesTags: false });
}

/** Rereads the key every minute, so that it can be rotated. If a read fails, the previous key is used. */
function keyProvider(
  settings: BucketSettings,
  initialKey: BucketKey | null,
): () => Promise<BucketKey & { expiration: Date }> {
  const clock = systemClock();
  let lastKey = initialKey;
  return async () => {
    const read = await readKey(settings);
    if (read.ok) lastKey = read.value;
    else if (lastKey === null) throw new Refused(read.refusal);
    return { ...lastKey, expiration: new Date(clock.wallMs() + SDK_MARGIN_MS + KEY_KEPT_MS) };
  };
}

/** Sets every option explicitly, so that no AWS file or environment variable on the machine can redirect a request. */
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
