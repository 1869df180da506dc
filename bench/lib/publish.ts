import { globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { plotOf } from './plot.ts';
import type { Result } from './result.ts';
import { curvesOf, tablesOf, titleOf } from './tables.ts';

/**
 * Writes the result to bench/results/, and its tables and plots between its marks in docs/contributing/benchmarks.md.
 * Answers whether the page has those marks.
 */
export function publish(root: string, result: Result): boolean {
  const { name, axis = '' } = result;
  mkdirSync(join(root, 'bench/results'), { recursive: true });
  writeFileSync(join(root, `bench/results/${name}.json`), `${JSON.stringify(result, null, 2)}\n`);
  const file = join(root, 'docs/contributing/benchmarks.md');
  const page = readFileSync(file, 'utf8');
  const [opening, closing] = [`<!-- bench ${name} -->`, `<!-- /bench ${name} -->`];
  const [from, to] = [page.indexOf(opening), page.indexOf(closing)];
  if (from < 0 || to < from) return false;
  for (const old of globSync(`docs/contributing/plots/${name}/*.svg`, { cwd: root })) rmSync(join(root, old));
  // A line through two points shows nothing that the table does not.
  const plotted = curvesOf(result).filter((curve) => new Set(curve.map(({ size }) => size)).size > 2);
  const images = plotted.map((curve) => {
    const path = `plots/${name}/${curve[0]?.name.toLowerCase().match(/\w+/g)?.join('-')}.svg`;
    mkdirSync(join(root, 'docs/contributing/plots', name), { recursive: true });
    writeFileSync(join(root, 'docs/contributing', path), plotOf(curve, axis));
    return `![${titleOf(curve)}, by ${axis}](./${path})`;
  });
  const part = [opening, tablesOf(result), images.join('\n')].filter((text) => text !== '').join('\n\n');
  writeFileSync(file, `${page.slice(0, from)}${part}\n\n${page.slice(to)}`);
  return true;
}
