// @ts-check
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from './root.mjs';

/** @typedef {import('./suites.mjs').Tests} Tests */

/**
 * The test files of a folder: those that are named, or all but what lies in certain folders.
 *
 * @param {Tests} tests
 */
export const filesOf = ({ folder, only, except = [] }) =>
  testFiles(folder)
    .filter((file) => only === undefined || only.some((name) => file === `${folder}/${name}.test.ts`))
    .filter((file) => !except.some((path) => file === path || file.startsWith(`${path}/`)));

/**
 * Throws where a test would silently never run: its file is in no suite, or a suite names a file that is gone.
 *
 * @param {readonly import('./suites.mjs').Suite[]} suites
 */
export function requireEveryTest(suites) {
  const all = suites.flatMap(({ tests = [] }) => tests);
  const run = new Set(all.flatMap(filesOf));
  const named = all.flatMap(({ folder, only = [] }) => only.map((name) => `${folder}/${name}.test.ts`));
  const there = ['bench', 'examples', 'packages', 'proofs', 'scripts', 'tests'].flatMap(testFiles);
  const lost = [...named, ...there].filter((file) => !run.has(file));
  if (lost.length > 0) throw new Error(`No suite runs ${lost.join(', ')}; correct scripts/lib/suites.mjs.`);
}

/**
 * How many tests the files have at least, without running them. A test in a loop counts once.
 *
 * @param {readonly string[]} files
 */
export const declaredTests = (files) =>
  files
    .map((file) => readFileSync(join(ROOT, file), 'utf8').match(/(?:^ *|\bt\.)(?:test|it)\(/gm)?.length ?? 1)
    .reduce((sum, count) => sum + count, 0);

/**
 * The `*.test.ts` files under a folder, in order; none when it is not there.
 *
 * @param {string} folder
 * @returns {string[]}
 */
function testFiles(folder) {
  if (!existsSync(join(ROOT, folder))) return [];
  return readdirSync(join(ROOT, folder), { withFileTypes: true })
    .filter((entry) => entry.name !== 'node_modules' && entry.name !== 'dist')
    .flatMap((entry) => {
      const path = `${folder}/${entry.name}`;
      if (entry.isDirectory()) return testFiles(path);
      return entry.name.endsWith('.test.ts') ? [path] : [];
    })
    .toSorted((one, other) => (one < other ? -1 : 1));
}
