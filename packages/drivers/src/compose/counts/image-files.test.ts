import assert from 'node:assert/strict';
import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { compareLooks, type DataRoot, hasFewerFiles, lookAtRoot } from '@idunn/stores/counts';
import { withoutImageFiles } from './image-files.ts';

test('files that an image has are neither lost nor gained, and all others are', async (t) => {
  using top = mkdtempDisposableSync(join(tmpdir(), 'idunn-image-files-'));
  const files = {
    'old/usr/src/a.php': 'a',
    'old/usr/src/b.php': 'b',
    'old/usr/src/theme.php': 'plain',
    'new/usr/src/c.php': 'c',
    'live/plugins/bundled/deep/a.php': 'a',
    'live/plugins/bundled/b.php': 'b',
    'live/plugins/theme.php': 'edited',
    'live/plugins/bought.php': 'bought',
    'copy/plugins/c.php': 'c',
  };
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(top.path, path)), { recursive: true });
    writeFileSync(join(top.path, path), content);
  }
  const rootAt = (path: string): DataRoot => ({ name: 'data', base: top.path, path });
  const [live, copy] = [rootAt('live'), rootAt('copy')];
  const counts = compareLooks(await lookAtRoot(live, t.signal), await lookAtRoot(copy, t.signal));
  assert.ok(hasFewerFiles(counts));

  const layers = ['old', 'new'].map((name) => join(top.path, name));
  const [place] = (await withoutImageFiles(counts, { live, copy, layers }, t.signal)).places;
  assert.deepEqual(place?.before, [
    { name: 'plugins/bundled', count: 0 },
    { name: 'plugins', count: 2 },
  ]);
  assert.deepEqual(place?.after, [{ name: 'plugins', count: 0 }]);
});
