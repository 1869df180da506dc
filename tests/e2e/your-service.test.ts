import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { followPage } from './lib/page.ts';

const ROOT = fileURLToPath(new URL('../../', import.meta.url));
const idunn = [join(ROOT, 'node_modules/.bin/node'), join(ROOT, 'packages/cli/bin/idunn.mjs')];

test('the tutorial does what it says without a server', async (t) => {
  await followPage(t, { idunn, path: process.env['PATH'] ?? '' });
});
