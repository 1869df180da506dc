import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { valuesOf } from '@idunn/system/testing';
import { redactorOf } from '../../runtime/activations/log-file.ts';
import { redacted } from './redacted.ts';

const redactor = redactorOf(valuesOf({ token: 'hunter2-ü', url: 'postgres://ada:s3cr3t-word@db/shop' }));

test('F30: a value is taken out of a step’s output wherever its chunks are cut, in a line of any length', async () => {
  for (const before of ['first\n', 'x'.repeat(100_000)]) {
    const bytes = Buffer.from(`${before}hunter2-ü, s3cr3t-word`);
    for (let cut = before.length; cut < bytes.length; cut++) {
      const chunks = Readable.from([bytes.subarray(0, cut), bytes.subarray(cut)]);
      assert.equal(await text(redacted(chunks, redactor)), `${before}[secret token], [secret url]`);
    }
  }
});
