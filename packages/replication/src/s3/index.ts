// A separate entry point, because the AWS SDK is large. Only a fleet with a bucket imports it.

export { type BucketLimits, createBucket, type S3Bucket } from './bucket.ts';
export { type BucketKey, credentialsText, parseCredentials, readCredentialsFile } from './credentials.ts';
export { type BucketLocation, parseBucketUrl } from './location.ts';
export { bucketPolicy, recordsPolicy } from './policy.ts';
export { RACE_AT_INIT, RACE_AT_START, type RaceSize } from './race-test.ts';
export { type BucketSettings, readKey } from './settings.ts';
