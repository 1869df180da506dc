import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { removeTree } from '@idunn/kernel/ownership';
import { diskUsage, measureTree } from './disk-usage.ts';

test('it sums the files below a root, follows no link, and gives no figure for a part', async (t) => {
  const root = mkdtempSync(join(tmpdir(), 'idunn-size-'));
  t.after(() => removeTree(root));
  mkdirSync(join(root, 'a'));
  for (const name of ['one', 'a/two']) writeFileSync(join(root, name), randomBytes(65_536));
  symlinkSync(join(root, 'a'), join(root, 'link'), 'junction');
  assert.equal(Math.round(((await diskUsage(root, t.signal)) ?? 0) / 65_536), 2);
  const cutShort = await measureTree(root, t.signal, { limit: 3 });
  assert.ok(cutShort.isPartial && cutShort.bytes > 0);
  assert.equal(await diskUsage(root, AbortSignal.abort()), null);
  assert.equal(await diskUsage(join(root, 'absent'), t.signal), null);
});
