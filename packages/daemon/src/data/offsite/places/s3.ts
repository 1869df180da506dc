import { type Outcome, ok } from '@idunn/kernel';
import { type BucketSettings, createBucket, parseCredentials, readKey } from '@idunn/replication/s3';
import type { OffsitePlace, PlaceSettings } from './port.ts';

/** The timeout for one page of a listing. */
const DEADLINE_MS = 30_000;

export async function openS3({ credentials: given, ...rest }: PlaceSettings): Promise<Outcome<OffsitePlace>> {
  const isText = given === null || (typeof given === 'object' && 'text' in given);
  const credentials = isText ? parseCredentials(given?.text ?? '', 'The bucket’s key') : ok(given);
  if (!credentials.ok) return credentials;
  const settings: BucketSettings = { ...rest, credentials: credentials.value };
  const made = await createBucket(settings, { deadlineMs: DEADLINE_MS });
  if (!made.ok) return made;
  const bucket = made.value;
  return ok({
    create: async () => ok(null),
    find: (pattern) => bucket.objects(pattern.split('*')[0] ?? ''),
    repositoryFiles: (repository) => bucket.objects(`${repository}/`),
    upload: (key, content, signal) => bucket.upload(key, content, signal),
    download: (key) => bucket.download(key),
    remove: (keys) => bucket.remove(keys),
    locksFiles: () => bucket.hasObjectLock(),
    async locate(repository) {
      // restic always gets a key, also that of an instance's role. Without one it would search the machine for others.
      const key = await readKey(settings);
      if (!key.ok) return key;
      const { endpoint, bucket: name, prefix, signingRegion, pathStyle } = bucket.location;
      const options = [`s3.region=${signingRegion}`, `s3.bucket-lookup=${pathStyle ? 'path' : 'dns'}`];
      return ok({
        repository: `s3:${endpoint}/${name}/${prefix}${repository}`,
        args: [
          ...options.map((option) => `--option=${option}`),
          ...(settings.caFile === undefined ? [] : [`--cacert=${settings.caFile}`]),
        ],
        env: {
          AWS_ACCESS_KEY_ID: key.value.accessKeyId,
          AWS_SECRET_ACCESS_KEY: key.value.secretAccessKey,
          AWS_SESSION_TOKEN: key.value.sessionToken ?? '',
        },
      });
    },
    close: () => bucket.close(),
  });
}
