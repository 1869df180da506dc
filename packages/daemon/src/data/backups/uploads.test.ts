import assert from 'node:assert/strict';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { ok, refusal, refused } from '@idunn/kernel';
import { FakeTime } from '@idunn/kernel/testing';
import { BackupUploads, UPLOAD_IDLE_MS } from './uploads.ts';

function sender(keep: Parameters<BackupUploads['add']>[2] = async (content) => ok(await text(content)), size = 6) {
  const time = new FakeTime();
  const uploads = new BackupUploads(time);
  async function send(offset: number, piece: string, upload = 'first') {
    const added = await uploads.add('shop', { upload, size, offset, bytes: Buffer.from(piece) }, keep);
    return added.ok ? (added.value.file ?? added.value.receivedBytes) : added.refusal.code;
  }
  return { time, send };
}

test('a piece that is repeated, early or too long does not get into the file', async () => {
  const { send } = sender();
  assert.deepEqual([await send(0, 'ab'), await send(0, 'a'), await send(4, 'ef')], [2, 2, 2]);
  assert.equal(await send(2, 'cdefg'), 'request-invalid');
  assert.deepEqual([await send(2, 'cdef'), await send(2, 'cd')], ['abcdef', 'abcdef']);
});

test('an upload ends when another begins, or no piece comes', async () => {
  const { send, time } = sender();
  await send(0, 'ab');
  await send(0, 'AB', 'second');
  assert.equal(await send(2, 'cd'), 'upload-incomplete');
  time.pass(UPLOAD_IDLE_MS);
  assert.equal(await send(2, 'CD', 'second'), 'upload-incomplete');
});

test('a refusal reaches a sender whose piece nobody reads', async () => {
  const { send } = sender(async () => refused(refusal('backup-no-space', 'The disk is full.')), 1e9);
  assert.equal(await send(0, 'x'.repeat(1e6)), 'backup-no-space');
});
