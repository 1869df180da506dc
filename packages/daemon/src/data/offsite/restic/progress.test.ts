import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withCopyProgress } from '@idunn/kernel/helper';
import { progressReader } from './progress.ts';

const MIB = 2 ** 20;
const status = (fields: object): string => `${JSON.stringify({ message_type: 'status', ...fields })}\n`;

test('restic’s status becomes the share that is done and the time left', async () => {
  const lines: string[] = [];
  await withCopyProgress(
    ({ text }) => lines.push(text),
    async () => {
      const upload = progressReader('uploading shop', 400 * MIB);
      upload(status({ percent_done: 0 }));
      upload(`${status({ seconds_elapsed: 10, bytes_done: 100 * MIB })}{"message_type":"sta`);
      upload('{"message_type":"summary","total_bytes":1,"bytes_restored":1,"seconds_elapsed":1}\n');
      const half = status({ seconds_elapsed: 300, total_bytes: 2_048 * MIB, bytes_restored: 1_024 * MIB });
      progressReader('downloading shop')(half);
    },
  );
  assert.deepEqual(lines, [
    'uploading shop, 25 % of 400 MiB, about 30 s left',
    'downloading shop, 50 % of 2.0 GiB, about 5 min left',
  ]);
});
