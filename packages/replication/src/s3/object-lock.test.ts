import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CreateBucketCommand } from '@aws-sdk/client-s3';
import { createBucket } from './bucket.ts';
import { connect } from './connection.ts';
import { NO_MINIO, startMinio } from './testing/minio.ts';

test('a bucket tells whether it has Object Lock', { skip: NO_MINIO }, async (t) => {
  const minio = await startMinio(t);
  const settings = { url: `${minio.endpoint}/locked`, credentials: minio.key };
  const [connection, locked] = [await connect(settings), await createBucket(settings)];
  assert.ok(connection.ok && locked.ok);
  t.after(() => [connection.value.records.destroy(), locked.value.close()]);
  await connection.value.records.send(new CreateBucketCommand({ Bucket: 'locked', ObjectLockEnabledForBucket: true }));
  assert.deepEqual([await locked.value.hasObjectLock(), await (await minio.bucket()).hasObjectLock()], [true, false]);
});
