import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import { payloadOf } from './snapshot.ts';

const read = async (...chunks: string[]): Promise<string> => {
  const answer = Readable.from(chunks.map((text) => Buffer.from(text, 'latin1')));
  return Buffer.concat(await Array.fromAsync(payloadOf(answer))).toString('latin1');
};

test('the snapshot is exactly the announced bytes, wherever the answer is cut', async () => {
  const answer = '+OK\r\n\n\n$9\r\n\nREDIS\xff\r\n*1\r\n$4\r\nPING\r\n';
  for (let at = 1; at < answer.length; at++) {
    assert.equal(await read(answer.slice(0, at), answer.slice(at)), '\nREDIS\xff\r\n');
  }
});

test('a refusal or a short answer is no snapshot', async () => {
  await assert.rejects(read('-WRONGPASS invalid\r\n-NOAUTH\r\n'), /answered -WRONGPASS invalid$/);
  await assert.rejects(read('+OK\r\n$9\r\nREDIS'), /before the end/);
});
