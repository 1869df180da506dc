import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { fieldPaths, undocumented } from './lib/documented.ts';
import { ROOT } from './lib/repository.ts';
import { fileEntries } from './lib/surface/files.ts';

const page = (name: string): string => readFileSync(join(ROOT, 'docs', name), 'utf8');

test('every field of binding, fleet and places files stands in the docs, beside its section', async () => {
  const files = await fileEntries();
  const pages = { binding: 'binding.md', fleet: 'fleet.md', places: 'guides/ladder.md' };
  for (const [file, name] of Object.entries(pages)) {
    const paths = fieldPaths(files[file] ?? '');
    assert.ok(paths.length > 5, file);
    assert.deepEqual(undocumented(paths, page(name)), [], `docs/${name}`);
  }
});

test('a field that the docs leave out, or name elsewhere only, is seen', () => {
  const paths = fieldPaths({
    'route?': { name: 'string', 'tls?': [{ key: 'string' }, 'null'] },
    'slots?': { 'NAME?': { path: 'string' } },
  });
  assert.deepEqual(paths, [
    ['route', 'name'],
    ['route', 'tls', 'key'],
    ['slots', 'path'],
  ]);
  const text = 'A `path`.\n## `[route]`\n| `name` | … |\n## `[slots]`\n```yaml\nslots:\n  key: …\n```\n';
  assert.deepEqual(undocumented(paths, text), ['route.tls.key', 'slots.path']);
});
