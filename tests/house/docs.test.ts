import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { listedKeys, meaningsOf, unexplained } from '../../scripts/lib/reference-meanings.ts';
import { ROOT } from './lib/repository.ts';
import { fileSchemas } from './lib/surface/files.ts';

test('every key of the files that people write has a meaning, and every meaning a key', async () => {
  const schemas = await fileSchemas();
  for (const page of ['recipe', 'binding', 'fleet', 'policy', 'agent', 'ladder']) {
    const files = page === 'ladder' ? ['ladder-v1.json', 'places'] : [page];
    const paths = files.flatMap((file) => listedKeys(file, schemas[file]).map(({ path }) => path));
    const { byKey } = meaningsOf(page);
    const stale = [...byKey.keys()].filter((path) => !paths.includes(path));
    assert.deepEqual({ page, unexplained: unexplained(paths, byKey), stale }, { page, unexplained: [], stale: [] });
  }
});

test('a key that the meanings leave out, or name only under another table, is seen', () => {
  const byKey = new Map([
    ['route', 'It has a `name`.'],
    ['slots', 'Each has a `key`.'],
  ]);
  const paths = ['route', 'route.name', 'route.tls[].key', 'slots.NAME.path'];
  assert.deepEqual(unexplained(paths, byKey), ['route.tls[].key', 'slots.NAME.path']);
});

test('the figures of the README are those of the benchmark', () => {
  const read = (path: string): string => readFileSync(join(ROOT, path), 'utf8');
  const tables = read('docs/contributing/benchmarks.md').replaceAll(/ +/g, ' ');
  const measured = (figure: string, of: string): string | undefined =>
    tables.split(`| ${figure} `)[1]?.split(`| ${of} | `)[1]?.split(' ')[0];
  const seconds = (figure: string, of: string): string =>
    (Math.round(Number(measured(figure, of)?.replace(',', '')) / 10) / 100).toFixed(2);
  const rows = [...read('README.md').matchAll(/^\| [^|]+ \| ([\d,]+) \| ([\d.]+) s \| ([\d.]+) s \|$/gm)];
  assert.deepEqual(
    rows.map((row) => row.slice(1)),
    ['Idunn, unmodified', 'kamal-proxy, two processes', 'systemctl restart', 'systemctl restart, socket'].map((of) => [
      measured('failed, requests', of),
      seconds('longest time without a write, ms', of),
      seconds('command to new version serving, ms', of),
    ]),
  );
});
