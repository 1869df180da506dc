import { type Outcome, type Refusal, refused } from '@idunn/kernel';
import { type Selectable, type Selection, selectTables, type TableLink, type TableSize } from './selection.ts';

/** The limit of the first copy. Most deployments need no other, so their cost does not grow with the data. */
const SMALL_COPY_BYTES = 16 * 1024 * 1024;
/** A copy needs room for its dump, rows and indexes, and for a migration that rewrites them. */
const DISK_FACTOR = 6;
/** How many empty tables a refusal names. */
const NAMED_TABLES = 5;

export const leftOutOf = ({ leftOut }: Selection): readonly string[] =>
  leftOut.map(({ name }) => name.replace(/^public\./, ''));

/** Tries on a small copy. If that fails or needs more rows, tries again on the largest copy that is allowed. */
export async function onGrowingCopies<Table extends TableSize, Key extends TableLink, T>(
  source: Selectable<Table, Key>,
  room: { readonly limitBytes: number; readonly freeBytes: number },
  signal: AbortSignal,
  attempt: (selection: Selection<Table, Key>, hasLarger: boolean) => Promise<Outcome<T | null>>,
): Promise<Outcome<T>> {
  const limitBytes = Math.min(room.limitBytes, room.freeBytes / DISK_FACTOR);
  const largest = selectTables(source, limitBytes);
  let selection = selectTables(source, Math.min(limitBytes, SMALL_COPY_BYTES));
  let hasLarger = selection.copiedBytes < largest.copiedBytes;
  for (;;) {
    const result = await attempt(selection, hasLarger);
    if (result.ok && result.value !== null) return { ok: true, value: result.value };
    if (!result.ok && (signal.aborted || !result.refusal.code.endsWith('rehearsal-failed'))) return result;
    if (hasLarger) selection = largest;
    else if (result.ok) throw new TypeError('there is no larger copy');
    // A migration that adds a key again, as Django's often do, fails on dangling rows. This copy has none.
    else if (failsOnDangling(result.refusal, selection)) selection = selectTables(source, limitBytes, () => true);
    else return refused(withLeftOut(result.refusal, selection));
    hasLarger = false;
  }
}

const failsOnDangling = (why: Refusal, { dangling }: Selection): boolean =>
  dangling.length > 0 && /violates foreign key|is not present in table/.test(JSON.stringify(why));

function withLeftOut(why: Refusal, selection: Selection): Refusal {
  const names = leftOutOf(selection);
  if (names.length === 0) return why;
  const listed = `${names.slice(0, NAMED_TABLES).join(', ')}${names.length > NAMED_TABLES ? ' and others' : ''}`;
  const hint = 'If it needs them, raise copy_limit_bytes in the binding, and check the free disk space.';
  return { ...why, remedy: `${why.remedy} The copy had no rows of ${listed}. ${hint}` };
}
