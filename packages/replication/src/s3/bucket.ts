import { GetObjectLockConfigurationCommand } from '@aws-sdk/client-s3';
import { type Outcome, ok, refused } from '@idunn/kernel';
import type { BlobBucket, Listed } from '@idunn/region';
import { blobsOf, PART_SIZES, type PartSizes } from './blobs.ts';
import { connect } from './connection.ts';
import { explain } from './faults.ts';
import type { BucketLocation } from './location.ts';
import { type RaceSize, raceTest } from './race-test.ts';
import { DEADLINE_MS, recordsOf, requestsOf } from './records.ts';
import type { BucketSettings } from './settings.ts';

export interface S3Bucket extends BlobBucket {
  readonly location: BucketLocation;
  /**
   * Tests listing, racing conditional writes, reading and deleting. `bucket-unreachable` is inconclusive. Every other
   * refusal names a problem with the store or the settings.
   */
  test(size: RaceSize): Promise<Outcome<RaceSize>>;
  /** Like `list`, but a failure is a refusal that says what to fix. */
  objects(prefix: string): Promise<Outcome<readonly Listed[]>>;
  /** False also if the store or the key does not tell. */
  hasObjectLock(): Promise<boolean>;
  /** Closes the connections. */
  close(): void;
}

export interface BucketLimits {
  /** Timeout of one request for a record. */
  readonly deadlineMs?: number;
  readonly parts?: PartSizes;
}

/** Validates the URL and the credentials file. Makes no network request. */
export async function createBucket(settings: BucketSettings, limits: BucketLimits = {}): Promise<Outcome<S3Bucket>> {
  const connected = await connect(settings);
  if (!connected.ok) return connected;
  const connection = connected.value;
  const { location } = connection;
  const requests = requestsOf(connection, limits.deadlineMs ?? DEADLINE_MS);
  const blobs = blobsOf(connection, limits.parts ?? PART_SIZES);
  return ok({
    location,
    ...recordsOf(requests, connection),
    ...blobs,
    objects: (prefix) =>
      requests.list(prefix).then(
        ({ objects }) => ok(objects),
        (error) => refused(explain(error, location)),
      ),
    async test(size) {
      const written: string[] = [];
      const failure = await raceTest(requests, connection, size, written).then(
        () => null,
        (error) => explain(error, location),
      );
      if (failure?.code === 'bucket-unreachable') return refused(failure);
      const removed = await blobs.remove(written);
      if (failure !== null) return refused(failure);
      return removed.ok ? ok(size) : removed;
    },
    hasObjectLock: () =>
      connection.records.send(new GetObjectLockConfigurationCommand({ Bucket: location.bucket })).then(
        (answer) => answer.ObjectLockConfiguration?.ObjectLockEnabled === 'Enabled',
        () => false,
      ),
    close() {
      connection.records.destroy();
      connection.blobs.destroy();
    },
  });
}
