import { entries, systemRetryable, userFinal, userRetryable } from '../entry.ts';

export const bucketErrors = entries({
  'bucket-unreachable': systemRetryable({
    reason: 'The bucket did not answer.',
    remedy: 'Check the network and the store; idunn doctor tries the bucket. Services keep running meanwhile.',
  }),
  'bucket-url-invalid': userFinal({
    reason: "The bucket's URL does not lead to an S3 bucket.",
    remedy: "Give the store's S3 endpoint and the bucket's name, as in https://s3.example.org/NAME.",
  }),
  'bucket-credentials-unusable': userFinal({
    reason: "The bucket's key cannot be read.",
    remedy:
      "Put the lines AWS_ACCESS_KEY_ID=… and AWS_SECRET_ACCESS_KEY=… into a file of mode 600 that the daemon's user owns.",
  }),
  'bucket-ca-unusable': userFinal({
    reason: "The file with the store's certificate authority cannot be used.",
    remedy: "Name a PEM file with the authority's certificate as ca_file, or leave ca_file out.",
  }),
  'bucket-key-refused': userFinal({
    reason: "The store does not accept the bucket's key.",
    remedy: 'Copy the access key and the secret key again, or make a new key at the store.',
  }),
  'bucket-access-denied': userFinal({
    reason: 'The key may not use the bucket.',
    remedy:
      'Allow the key s3:ListBucket on the bucket, and s3:GetObject, PutObject, DeleteObject and AbortMultipartUpload on its objects.',
  }),
  'bucket-missing': userFinal({
    reason: 'The store has no such bucket.',
    remedy: 'Create the bucket at the store, or correct its name in the URL.',
  }),
  'bucket-clock-skew': userRetryable({
    reason: 'The clocks of this machine and of the store differ too much.',
    remedy: "Set this machine's clock, for example with timedatectl set-ntp true.",
  }),
  'bucket-unfit': userFinal({
    reason: 'The store does not keep the conditions of writes, so two machines could both take a service.',
    remedy: 'Use a store that honours If-None-Match and If-Match on PUT, and a bucket without versioning.',
  }),
  'bucket-upload-failed': systemRetryable({
    reason: 'What was to be uploaded could not be read, or is too large.',
    remedy: 'Check the file that the reason names. One object can have 78 GiB.',
  }),
  'files-not-stored': systemRetryable({
    reason: 'A store of files could not be copied to the bucket.',
    remedy:
      'Fix what the reason names: the bucket, or a file that the daemon may not read. The service stays where it is meanwhile.',
  }),
  'files-not-fetched': systemRetryable({
    reason: 'A store of files could not be fetched from the bucket.',
    remedy:
      'Check the bucket with idunn doctor, and the free space of this machine. What was fetched is kept for the next try.',
  }),
});
