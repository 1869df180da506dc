import { KEYS } from '@idunn/region';
import type { BucketLocation } from './location.ts';

/**
 * The keys that Idunn writes only conditionally. Objects under `data/`, `blobs/` and `builds/` are written
 * unconditionally.
 */
const RECORDS = [...Object.values(KEYS).filter((key) => typeof key === 'string'), 'packages/', 'secrets/'];

const arnOf = ({ endpoint, bucket }: BucketLocation): string =>
  `arn:${endpoint.endsWith('.amazonaws.com.cn') ? 'aws-cn' : 'aws'}:s3:::${bucket}`;

/** The IAM policy that gives a region's key all that it needs, and nothing else. MinIO and Ceph read the same form. */
export function bucketPolicy(location: BucketLocation): string {
  const arn = arnOf(location);
  const Statement = [
    // Listing is allowed on the whole bucket. With only the prefix, AWS would answer "denied" for a missing object.
    { Effect: 'Allow', Action: ['s3:ListBucket'], Resource: [arn] },
    {
      Effect: 'Allow',
      Action: ['s3:GetObject', 's3:PutObject', 's3:DeleteObject', 's3:AbortMultipartUpload'],
      Resource: [`${arn}/${location.prefix}*`],
    },
  ];
  return JSON.stringify({ Version: '2012-10-17', Statement }, null, 2);
}

/**
 * A bucket policy for Amazon S3 that denies all unconditional writes to records. A stray `aws s3 sync` could otherwise
 * put an old claim back. The condition keys come from "Enforce conditional writes" in the S3 User Guide.
 */
export function recordsPolicy(location: BucketLocation): string {
  const statement = {
    Effect: 'Deny',
    Principal: '*',
    Action: 's3:PutObject',
    Resource: RECORDS.map((key) => `${arnOf(location)}/${location.prefix}${key.replace(/\/$/, '/*')}`),
    Condition: { Null: { 's3:if-match': 'true', 's3:if-none-match': 'true' } },
  };
  return JSON.stringify({ Version: '2012-10-17', Statement: [statement] }, null, 2);
}
