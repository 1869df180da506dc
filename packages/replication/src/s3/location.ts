import { isIP } from 'node:net';
import { isPrivateAddress, type Outcome, ok, refusal, refused } from '@idunn/kernel';

/** Where a region's objects are, according to its URL. */
export interface BucketLocation {
  /** Scheme, host and port of the store, without the bucket's name. */
  readonly endpoint: string;
  readonly bucket: string;
  /** Empty, or ends in a slash. */
  readonly prefix: string;
  /** The store's region, which is part of every signature. */
  readonly signingRegion: string;
  /** The bucket's name goes into the path, not into the host. */
  readonly pathStyle: boolean;
}

const AWS = /^(?:(?<bucket>.+)\.)?(?<store>s3(?:\.dualstack)?(?:[.-](?<region>[a-z0-9-]+))?\.amazonaws\.com(?:\.cn)?)$/;
const AWS_CONSOLE = /(?:^|\.)console\.aws\.amazon\.com$/;

/** Hosts that name a region, and may name the bucket. */
const PROVIDERS: readonly RegExp[] = [
  AWS,
  /^(?:(?<bucket>[^.]+)\.)?(?<store>[0-9a-f]{32}(?:\.eu|\.fedramp)?\.r2\.cloudflarestorage\.com)$/,
  /^(?:(?<bucket>.+)\.)?(?<store>(?<region>[^.]+)\.(?:your-objectstorage|digitaloceanspaces|linodeobjects)\.com)$/,
  /^(?:(?<bucket>.+)\.)?(?<store>s3\.(?<region>[^.]+)\.(?:scw\.cloud|io\.cloud\.ovh\.net))$/,
  /^(?:(?<bucket>.+)\.)?(?<store>s3\.(?<region>[^.]+)\.(?:backblazeb2|wasabisys)\.com)$/,
];

/** Names that the public DNS never answers: one label, or an ending that is reserved for private use. */
const PRIVATE_NAME = /^[^.]+$|\.(?:localhost|local|internal|home\.arpa)$/;

/**
 * Parses a bucket's URL as providers show it: with the name in the path or the host, and with or without a prefix.
 * `?region=` gives the signing region if the host does not.
 */
export function parseBucketUrl(given: string): Outcome<BucketLocation> {
  const text = given.trim();
  const url = URL.parse(text.includes('://') ? text : `https://${text}`);
  // Do not echo the URL. It is typically unparsable because it contains a key with a slash.
  if (url === null) return invalid('cannot be read');
  if (url.username !== '' || url.password !== '') return invalid('holds a key, which belongs in the credentials file');
  const unknownParameter = [...url.searchParams.keys()].find((name) => name !== 'region');
  if (unknownParameter !== undefined && !AWS_CONSOLE.test(url.hostname)) {
    return invalid(`has the parameter ${unknownParameter}, and only region is known`);
  }
  const region = url.searchParams.get('region');
  if (region !== null && !/^[\w-]+$/.test(region)) return invalid(`has the region "${region}"`);
  const path = url.pathname.split('/').filter((segment) => segment !== '');
  if (url.protocol === 's3:') return atAws([url.hostname, ...path], region);
  if (AWS_CONSOLE.test(url.hostname)) return atAws(path.slice(2, 3), region);
  if (url.protocol !== 'https:' && url.protocol !== 'http:') return invalid(`begins with ${url.protocol}//`);
  if (url.protocol === 'http:' && !isPrivate(url.hostname)) {
    return invalid(`uses http, and ${url.hostname} is no private address: use https`);
  }

  const hostParts =
    PROVIDERS.map((host) => host.exec(url.hostname)?.groups).find((groups) => groups !== undefined) ?? {};
  const host = hostParts['store'] ?? url.hostname;
  const signingRegion =
    region ?? hostParts['region'] ?? (host.endsWith('.cloudflarestorage.com') ? 'auto' : 'us-east-1');
  const names = hostParts['bucket'] === undefined ? path : [hostParts['bucket'], ...path];
  if (host === 's3.amazonaws.com') return atAws(names, signingRegion);
  return buildLocation(`${url.protocol}//${host}${url.port === '' ? '' : `:${url.port}`}`, names, signingRegion);
}

function atAws(names: readonly string[], region: string | null): Outcome<BucketLocation> {
  if (region === null) return invalid("does not say the bucket's region at AWS: add it, as in ?region=eu-central-1");
  return buildLocation(`https://s3.${region}.amazonaws.com`, names, region);
}

function buildLocation(endpoint: string, names: readonly string[], signingRegion: string): Outcome<BucketLocation> {
  const [bucket, ...folders] = names;
  if (bucket === undefined) return invalid(`names no bucket: add its name, as in ${endpoint}/NAME`);
  const invalidName = names.find((name) => !/^[\w.-]+$/.test(name));
  if (invalidName !== undefined)
    return invalid(`has "${invalidName}" in its path: use letters, digits, dots, dashes and underscores`);
  // AWS wants the bucket's name in the host, but its certificate does not cover names with dots.
  const pathStyle = !AWS.test(new URL(endpoint).hostname) || bucket.includes('.');
  return ok({ endpoint, bucket, prefix: folders.map((folder) => `${folder}/`).join(''), signingRegion, pathStyle });
}

function isPrivate(hostname: string): boolean {
  const address = hostname.replace(/^\[|\]$/g, '');
  return isIP(address) === 0 ? PRIVATE_NAME.test(address) : isPrivateAddress(address);
}

const invalid = (because: string): Outcome<never> =>
  refused(refusal('bucket-url-invalid', `The bucket's URL ${because}.`));
