import { messageOf, type Refusal, refusal } from '@idunn/kernel';
import type { BucketLocation } from './location.ts';

/** Carries a refusal of ours through the SDK. */
export class Refused extends Error {
  readonly refusal: Refusal;

  constructor(carried: Refusal) {
    super(carried.reason);
    this.refusal = carried;
  }
}

/** What the SDK and Node put on their errors. */
interface Thrown {
  readonly name?: string;
  readonly code?: string;
  readonly Region?: string;
  readonly $metadata?: { readonly httpStatusCode?: number };
  readonly $response?: { readonly headers?: Readonly<Record<string, string>> };
}

const thrown = (error: unknown): Thrown => (error instanceof Error ? error : {});
export const statusOf = (error: unknown): number | undefined => thrown(error).$metadata?.httpStatusCode;

/** Only the store's `NoSuchKey` counts. A plain 404 may also come from a missing bucket or a proxy (I10). */
export const isNoSuchKey = (error: unknown): boolean => thrown(error).name === 'NoSuchKey';

const WRONG_REGION = ['AuthorizationHeaderMalformed', 'PermanentRedirect', 'TemporaryRedirect', 'InvalidRegion'];
const WRONG_KEY: Readonly<Record<string, string>> = {
  InvalidAccessKeyId: 'does not know the access key',
  SignatureDoesNotMatch: 'says that the secret key is wrong',
  ExpiredToken: 'says that the session token has expired',
  InvalidToken: 'does not know the session token',
  InvalidTokenId: 'does not know the session token',
  Unauthorized: 'does not accept the key',
};

/** Says in the user's terms why a request failed. */
export function explain(error: unknown, { endpoint, bucket, prefix, signingRegion }: BucketLocation): Refusal {
  if (error instanceof Refused) return error.refusal;
  const { name = '', code, Region, $response } = thrown(error);
  const status = statusOf(error);
  const store = `The store at ${endpoint}`;
  if (name in WRONG_KEY) return refusal('bucket-key-refused', `${store} ${WRONG_KEY[name]}.`);
  if (name === 'NoSuchBucket') return refusal('bucket-missing', `${store} has no bucket ${bucket}.`);
  if (name === 'RequestTimeTooSkewed') {
    const theirs = $response?.headers?.['date'] ?? 'another time';
    return refusal('bucket-clock-skew', `${store} refuses this machine's time; its own clock says ${theirs}.`);
  }
  const region = Region ?? $response?.headers?.['x-amz-bucket-region'];
  if (WRONG_REGION.includes(name) && region !== undefined && region !== signingRegion) {
    const host = endpoint.endsWith('.amazonaws.com') ? `https://s3.${region}.amazonaws.com` : endpoint;
    return refusal('bucket-url-invalid', `The bucket ${bucket} is in the region ${region}, not ${signingRegion}.`, {
      remedy: `Use the URL ${host}/${bucket}/${prefix}?region=${region} instead.`,
    });
  }
  if (name === 'AccessDenied') return refusal('bucket-access-denied', `${store} denies this key access to ${bucket}.`);
  if (status === 501) return refusal('bucket-unfit', `${store} lacks a feature: ${firstLine(error)}.`);
  if (name === 'AbortError' || (name === 'TimeoutError' && code === undefined)) {
    return refusal('bucket-unreachable', `${store} did not answer in time.`);
  }
  if (code === 'EPROTO') return refusal('bucket-url-invalid', `${store} does not speak TLS on that port.`);
  if (code !== undefined && /CERT|SIGNATURE/.test(code)) {
    return refusal('bucket-unreachable', `${store} has a certificate that is not trusted: ${firstLine(error)}.`, {
      remedy:
        'Use the name that the certificate has. For a private authority, name its PEM file with --ca-file or as ca_file in fleet.toml.',
    });
  }
  if (status === undefined)
    return refusal('bucket-unreachable', `${store} gave no answer: ${code ?? firstLine(error)}.`);
  if (status < 500 && ['Error', 'Unknown', 'NotFound', 'NotS3'].includes(name)) {
    return refusal('bucket-url-invalid', `${endpoint} answered ${status}, but not as an S3 store does.`);
  }
  return refusal('bucket-unreachable', `${store} answered ${status} ${name}: ${firstLine(error)}.`);
}

const firstLine = (error: unknown): string => (messageOf(error).split('\n')[0] ?? '').slice(0, 300).replace(/\.$/, '');
