import assert from 'node:assert/strict';
import { test } from 'node:test';
import { z } from 'zod';
import { MembersBench, MemoryBucket } from './testing/bench.ts';
import { attemptWrite, readRecord, settleWrite } from './write.ts';

const schema = z.strictObject({ write: z.string() });
const create = (write: string) => ({ key: 'key', schema, record: { write }, over: null });

test('a write whose answer is lost is known by its id; that of another writer is a loss', async () => {
  const bucket = new MemoryBucket();
  bucket.injectedFaults.set('key', ['lost', 'lost']);
  assert.deepEqual(await attemptWrite(bucket, create('a')), { kind: 'won', version: 'v1' });
  const found = { record: { write: 'a' }, version: 'v1' };
  assert.deepEqual(await attemptWrite(bucket, create('b')), { kind: 'lost', found });
});

test('the old record proves nothing, and a refusal may be due to the same write', async () => {
  const bucket = new MemoryBucket();
  bucket.injectedFaults.set('key', ['late']);
  assert.equal((await attemptWrite(bucket, create('a'))).kind, 'unsettled');
  bucket.landLate();
  assert.equal((await attemptWrite(bucket, create('a'))).kind, 'won');
});

test('a write is repeated until the object has changed, or its time is up', async () => {
  for (const [injectedFaults, kind] of [
    [3, 'won'],
    [100, 'unsettled'],
  ] as const) {
    const bench = new MembersBench();
    bench.bucket.injectedFaults.set(
      'key',
      Array.from({ length: injectedFaults }, () => 'late'),
    );
    const result = settleWrite(bench.portsOf(bench.machine('web1')), create('a'), 5_000);
    await bench.pass(6_000);
    assert.equal((await result).kind, kind);
  }
});

test('a record that cannot be read is unknown, not absent', async () => {
  const bucket = new MemoryBucket();
  await bucket.put('key', Buffer.from('{"newer":true}'), { absent: true });
  assert.equal((await readRecord(bucket, 'key', schema)).kind, 'unknown');
  assert.deepEqual(await attemptWrite(bucket, create('a')), { kind: 'lost', found: null });
});
