// @ts-check
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';

/** @typedef {import('./run-jobs.mjs').Tally & { tookS: number }} Result */

/**
 * The jobs that have passed, by name, in a file that outlasts an interruption. They count only under the same `key`,
 * which names all that a result depends on.
 *
 * @param {string} file
 * @param {string} key
 */
export function openProgress(file, key) {
  const passed = new Map(readPassed(file, key));
  return {
    /** @type {ReadonlyMap<string, Result>} */
    earlier: new Map(passed),
    /** @type {(name: string, result: Result) => void} */
    record: (name, result) => {
      // What a skipped test lacked may be there in the next run.
      if (result.failed + result.skipped > 0) return;
      passed.set(name, result);
      mkdirSync(dirname(file), { recursive: true });
      writeFileSync(`${file}.new`, JSON.stringify({ key, passed: [...passed] }));
      renameSync(`${file}.new`, file);
    },
    forget: () => rmSync(file, { force: true }),
  };
}

/** @type {(file: string, key: string) => [string, Result][]} */
function readPassed(file, key) {
  if (!existsSync(file)) return [];
  try {
    const saved = JSON.parse(readFileSync(file, 'utf8'));
    return saved.key === key ? saved.passed : [];
  } catch {
    return []; // A power cut can leave the file empty. The run then starts over.
  }
}
