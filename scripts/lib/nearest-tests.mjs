// @ts-check
import { existsSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { ROOT } from './root.mjs';

/** An import of types alone does not run, so it cannot break a test. */
const TYPES_ONLY = /^(?:import|export) type [^;=]*from '[^']*';/gm;
/** Besides imports, a file names workers, programs and fixtures by a path in quotes. */
const QUOTED_PATH = /(?<=['"])(?:@idunn\/[\w/-]+|[\w./-]+\.\w+)(?=['"])/g;

/** @param {string} path */
const readIfThere = (path) => (existsSync(join(ROOT, path)) ? readFileSync(join(ROOT, path), 'utf8') : '');

/**
 * For each file, the sources that import or name it.
 *
 * @param {readonly string[]} files All of the repository.
 * @param {(path: string) => string} read
 */
export function importersOf(files, read = readIfThere) {
  /** @type {Map<string, string>} */
  const entryPoints = new Map();
  for (const manifest of files.filter((file) => /^packages\/[^/]+\/package\.json$/.test(file))) {
    const { name, exports = {} } = JSON.parse(read(manifest) || '{}');
    for (const [path, { source = '' }] of Object.entries(exports)) {
      entryPoints.set(posix.join(name, path), posix.join(manifest, '..', source));
    }
  }
  /** @type {Map<string, string[]>} */
  const importers = new Map(files.map((file) => [file, []]));
  for (const file of files.filter((one) => /\.(?:tsx?|mjs)$/.test(one))) {
    for (const path of read(file).replace(TYPES_ONLY, '').match(QUOTED_PATH) ?? []) {
      // A test may also name a file from the repository's root.
      const fromRoot = file.endsWith('.test.ts') && path.includes('/') ? importers.get(path) : undefined;
      (importers.get(entryPoints.get(path) ?? posix.join(file, '..', path)) ?? fromRoot)?.push(file);
    }
  }
  return importers;
}

/** @type {(test: string, file: string) => boolean} The file itself, or the test that is named after it. */
export const isOwnTest = (test, file) => test === file || test === file.replace(/\.\w+$/, '.test.ts');

/**
 * The test files that reach a changed file, the nearest first. With several changed files, they take turns.
 *
 * @param {readonly string[]} changed
 * @param {ReadonlyMap<string, readonly string[]>} importers
 */
export function nearestTests(changed, importers) {
  const ranked = changed.flatMap((file) => testsReaching(file, importers).map((test, rank) => ({ test, rank })));
  return [...new Set(ranked.toSorted((one, other) => one.rank - other.rank).map(({ test }) => test))];
}

/** @type {(file: string, importers: ReadonlyMap<string, readonly string[]>) => string[]} */
function testsReaching(file, importers) {
  const steps = new Map([[file, 0]]);
  // What is added meanwhile is walked too.
  for (const [reached, count] of steps) {
    for (const importer of importers.get(reached) ?? []) if (!steps.has(importer)) steps.set(importer, count + 1);
  }
  // An index file puts every user of a package two steps away, so the distance between folders counts too.
  return [...steps]
    .filter(([one]) => one.endsWith('.test.ts'))
    .map(([test, count]) => ({ test, distance: count + posix.relative(file, test).split('/').length }))
    .toSorted((one, other) => one.distance - other.distance)
    .map(({ test }) => test);
}
