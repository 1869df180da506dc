import { KEYS } from '@idunn/region';
import type { BucketLocation } from './location.ts';

/** Idunn writes these only with a condition. It writes `data/`, `blobs/` and `builds/` without one. */
const RECORDS = [...Object.values(KEYS).filter((key) => typeof key === 'string'), 'packages/', 'secrets/'];

const arnOf = ({ endpoint, bucket }: BucketLocation): string =>
  `arn:${endpoint.endsWith('.amazonaws.com.cn') ? 'aws-cn' : 'aws'}:s3:::${bucket}`;

/** The IAM policy that gives a region's key all that it needs, and nothing else. MinIO and Ceph read the same form. */
export function bucketPolicy(location: BucketLocation): string {
  const arn = arnOf(location);
  const Statement = [
    // Not narrowed to the prefix: AWS would then answer "denied" for an object that does not exist.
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
 * The bucket policy for Amazon S3 that denies everybody a write to a record without a condition. A stray `aws s3 sync`
 * could otherwise put an old claim back. The keys are those of "Enforce conditional writes" in the S3 User Guide.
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
