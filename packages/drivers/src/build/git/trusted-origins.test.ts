import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { cacheFor } from './cache.ts';

test('git’s list of trusted repositories stays whole while another deployment prepares the cache', async (t) => {
  const work = await mkdtemp(join(tmpdir(), 'idunn-cache-'));
  t.after(() => rm(work, { recursive: true }));
  const root = join(work, 'cache/git');
  const { trusting } = await cacheFor(root, null);
  for (let round = 0; round < 20; round += 1) {
    const prepared = cacheFor(root, null);
    do assert.match(readFileSync(trusting, 'utf8'), /directory = /);
    while ((await Promise.race([prepared, setImmediate(null)])) === null);
  }
});
