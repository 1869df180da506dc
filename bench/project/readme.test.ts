import assert from 'node:assert/strict';
import { test } from 'node:test';
import { summaries } from '../lib/result.ts';
import { FIGURES, withFigures } from './readme.ts';

const HEADING = '| | requests that failed | longest pause of writes | the new version is live after |';

const measured = (name: string, ...values: readonly number[]) =>
  ['Compose', 'kamal-proxy', 'Idunn'].map((of, at) => ({ name, of, unit: '', samples: values.slice(at, at + 1) }));

test('a result replaces the rows of the README’s table with multiples of Compose, and nothing else', () => {
  const figures = summaries([
    ...measured(FIGURES.sent, 5_000, 6_000, 7_000),
    ...measured(FIGURES.failed, 1_200, 0, 0),
    ...measured(FIGURES.pause, 800, 40, 100),
    ...measured(FIGURES.live, 2_000, 1_500, 9_130),
  ]);
  const page = (rows: string): string => `Before.\n\n${HEADING}\n|---|--:|--:|--:|\n${rows}\n\n| another |\n`;
  assert.equal(
    withFigures(page('| old | 1 | 2 | 3 |'), { figures }),
    page(`| \`docker compose up\` | 1,200 of 5,000 | 1 × (0.80 s) | 1 × (2.00 s) |
| kamal-proxy | 0 of 6,000 | 0.05 × (0.04 s) | 0.75 × (1.50 s) |
| Idunn | 0 of 7,000 | 0.13 × (0.10 s) | 4.6 × (9.13 s) |`),
  );
  assert.throws(() => withFigures('No table.', { figures }), /has no table/);
  assert.throws(() => withFigures(page(''), { figures: figures.slice(1) }), /Compose: 'sent' was not measured/);
});
