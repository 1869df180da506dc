import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import type { Result } from '../../bench/lib/result.ts';
import { withFigures } from '../../bench/project/readme.ts';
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
  const [readme, file] = [readFileSync(join(ROOT, 'README.md'), 'utf8'), join(ROOT, 'bench/results/project.json')];
  const result = existsSync(file) ? (JSON.parse(readFileSync(file, 'utf8')) as Result) : null;
  assert.equal(readme, withFigures(readme, result), 'run npm run bench -- project --write');
});
