import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { listedKeys, meaningsOf, withoutVersion } from '../../scripts/lib/reference-meanings.ts';
import { ROOT } from './lib/repository.ts';
import { fileSchemas } from './lib/surface/files.ts';

test('every key and table of every file has a meaning of its own, and every meaning has a key', async () => {
  for (const [file, schema] of Object.entries(await fileSchemas())) {
    const paths = listedKeys(file, schema).map(({ path }) => path);
    const { byKey } = meaningsOf(withoutVersion(file));
    const unexplained = paths.filter((path) => !byKey.has(path));
    const stale = [...byKey.keys()].filter((path) => !paths.includes(path));
    assert.deepEqual({ file, unexplained, stale }, { file, unexplained: [], stale: [] });
  }
});

test('the references of the recipe and the binding begin with fifteen usual keys that exist', () => {
  for (const file of ['recipe', 'binding']) {
    const { introduction, byKey } = meaningsOf(file);
    const firstSection = introduction.split('\n## ')[1] ?? '';
    const usual = [...new Set(firstSection.match(/(?<=^\| `)[^`]+/gm))];
    const unknown = usual.filter((path) => !byKey.has(path));
    assert.deepEqual({ file, count: usual.length, unknown }, { file, count: 15, unknown: [] });
  }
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
