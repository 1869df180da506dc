import type { BucketLocation } from './location.ts';

/** The IAM policy that gives a region's key all that it needs, and nothing else. MinIO and Ceph read the same form. */
export function bucketPolicy({ endpoint, bucket, prefix }: BucketLocation): string {
  const arn = `arn:${endpoint.endsWith('.amazonaws.com.cn') ? 'aws-cn' : 'aws'}:s3:::${bucket}`;
  const Statement = [
    // Not narrowed to the prefix: AWS would then answer "denied" for an object that does not exist.
    { Effect: 'Allow', Action: ['s3:ListBucket'], Resource: [arn] },
    {
      Effect: 'Allow',
      Action: ['s3:GetObject', 's3:PutObject', 's3:DeleteObject', 's3:AbortMultipartUpload'],
      Resource: [`${arn}/${prefix}*`],
    },
  ];
  return JSON.stringify({ Version: '2012-10-17', Statement }, null, 2);
}
