import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import type { StateContract } from '@idunn/config';
import { systemTimers } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { fetchedIn } from '@idunn/stores';
import { ProjectReceiver } from './receiving.ts';

test('a move deletes the copies that earlier moves have left, and keeps its own', async (t) => {
  const state = { root: mkdtempSync(join(tmpdir(), 'receiving-')) } as StateContract;
  t.after(() => removeTree(state.root));
  for (const name of ['moved-1', 'moved-2-discarded', 'moved-3', 'other'])
    mkdirSync(join(fetchedIn(state), name, 'data'), { recursive: true });

  const receiver = new ProjectReceiver(systemTimers);
  const { file } = await receiver.received({ target: 'shop', state, series: 3 }, t.signal);
  assert.equal(file, join(fetchedIn(state), 'moved-3'));
  assert.deepEqual(readdirSync(fetchedIn(state)), ['moved-3', 'other']);
});
