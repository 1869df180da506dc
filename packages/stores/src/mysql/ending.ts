import type { DumpBytes } from '../server/packings.ts';
import { DumpCutOff } from './faults.ts';
import { statementsOf } from './statements.ts';

const EDGE_BYTES = 512;
const COMPLETED = /^-- Dump completed/m;
/** The comments with which each tool begins and ends a dump. */
const COMMENTS: readonly (readonly [RegExp, RegExp])[] = [
  [/^-- (?:MySQL|MariaDB) dump/m, COMPLETED],
  [/^-- Adminer \S+ .*dump/m, /^-- \d{4}-\d\d-\d\d \d\d:/m],
];
/**
 * Matches a statement that saves a session's setting. Most tools begin a dump so and restore the settings last, even if
 * they write no comments.
 */
const SAVES = /^SET\s+(@OLD_(?:CHARACTER_SET_CLIENT|SQL_MODE|TIME_ZONE|\w+_CHECKS))\s*=/;
/** Pairs of statements. A whole dump that has the first of a pair also has the second. */
const PAIRS: readonly (readonly [RegExp, RegExp])[] = [
  [/^LOCK TABLES?\b/, /^UNLOCK TABLES?\b/],
  [/^START TRANSACTION\b/, /^COMMIT\b/],
  [/^SET @SAVED_CS_CLIENT\b/, /^SET .*=\s*@SAVED_CS_CLIENT\b/],
];

/**
 * Passes on each statement of a dump, and throws if the dump is cut off. Returns `unknown` for a script that marks no
 * end, such as one from `mysqldump --compact`.
 */
export async function readToEnd(bytes: DumpBytes, take: (text: string) => Promise<void>): Promise<'whole' | 'unknown'> {
  let head = '';
  let tail = '';
  async function* watched(): DumpBytes {
    for await (const chunk of bytes) {
      head += chunk.toString('latin1', 0, EDGE_BYTES - head.length);
      tail = (tail + chunk.subarray(-EDGE_BYTES).toString('latin1')).slice(-EDGE_BYTES);
      yield chunk;
    }
  }
  const awaited = new Set<RegExp>();
  let saved = undefined as string | undefined;
  let hasRestored = false;
  let hasContent = false;
  for await (const text of statementsOf(watched())) {
    const start = text
      .slice(0, EDGE_BYTES)
      .replace(/^\/\*M?!\d*\s*/, '')
      .toUpperCase();
    const isSetting = /^SET\s/.test(start);
    hasContent ||= !isSetting;
    if (saved === undefined) saved = SAVES.exec(start)?.[1];
    else if (isSetting && start.includes(saved) && !SAVES.test(start)) [saved, hasRestored] = [undefined, true];
    for (const [begin, end] of PAIRS) {
      if (begin.test(start)) awaited.add(end);
      else if (end.test(start)) awaited.delete(end);
    }
    await take(text);
  }
  if (COMPLETED.test(tail)) return 'whole';
  const hasLastComment = COMMENTS.find(([first]) => first.test(head))?.[1].test(tail);
  const isMarked = hasRestored || hasLastComment === true;
  if (hasLastComment === false || saved !== undefined || awaited.size > 0 || !(hasContent || isMarked))
    throw new DumpCutOff();
  return isMarked ? 'whole' : 'unknown';
}
