// Finds the tables and folders that have lost data which turns up nowhere else.
import type { CountedPlace, CountedSize } from '@idunn/authority';
import { type DataLoss, explainedLosses, lostBy } from './moves.ts';
import { holdsAccounts, holdsSettings, isSetAside, lastingIn } from './names.ts';
import { leastOf, likelyOf, mostOf } from './sizes.ts';

const NEARLY_ALL = 0.9;
/** Versions often drop settings that they no longer have. So many of them are a loss. */
const SETTINGS = { halved: 3, many: 100, manyShare: 0.1 } as const;
/** One file among so few at the top of a root is a marker, such as `.needs-upgrade`. */
const MARKER_SIBLINGS = 20;

export interface Shrinking {
  readonly place: CountedPlace;
  /** `gone`: nearly all of the database or root is lost. */
  readonly extent: 'gone' | 'part';
  readonly losses: readonly DataLoss[];
}

export const unitOf = ({ kind }: CountedPlace): 'rows' | 'files' => (kind === 'files' ? 'files' : 'rows');
export const sumOf = (sizes: readonly CountedSize[]): number => sizes.reduce((sum, { count }) => sum + count, 0);
const lostIn = (losses: readonly DataLoss[]): number => losses.reduce((sum, loss) => sum + lostBy(loss), 0);

/** The lasting rows or files of all databases and roots. */
export const totalOf = (places: readonly CountedPlace[], unit: 'rows' | 'files'): number =>
  sumOf(places.filter((place) => unitOf(place) === unit).flatMap(lastingIn));

/** Those of the tables or folders that are surely smaller than before. */
export function lossesIn(place: CountedPlace, sizes: readonly CountedSize[] = lastingIn(place)): readonly DataLoss[] {
  const after = new Map(place.after?.map((size) => [size.name, size]));
  return sizes.flatMap((old) => {
    // The machine lists no empty folder.
    const now = after.get(old.name) ?? (place.kind === 'files' ? { name: old.name, count: 0 } : null);
    const surely = leastOf(old) - (now === null ? 0 : mostOf(now));
    if (surely <= 0) return [];
    const isEstimated = (old.bounds ?? now?.bounds) !== undefined;
    return { name: old.name, before: likelyOf(old), after: now && likelyOf(now), ...(isEstimated && { surely }) };
  });
}

/**
 * Whether nearly all of a database or root is lost. Rows alone do not tell: one large table may be summed up, and a new
 * database of a small site has as many rows of its framework as the old one.
 */
function isNearlyAll(lasting: readonly CountedSize[], losses: readonly DataLoss[]): boolean {
  const share = lostIn(losses) / lasting.reduce((sum, size) => sum + likelyOf(size), 0);
  const emptied = losses.filter(({ after }) => !after);
  const drained = losses.filter((loss) => lostBy(loss) >= NEARLY_ALL * loss.before);
  if (share >= NEARLY_ALL && (2 * emptied.length >= lasting.length || 2 * drained.length > lasting.length)) return true;
  if (share >= 0.5 && emptied.length >= 3 && 4 * emptied.length >= 3 * lasting.length) return true;
  const hasLostAccounts = emptied.some(({ name }) => holdsAccounts(name));
  return hasLostAccounts && emptied.length >= 3 && 3 * emptied.length >= lasting.length;
}

/** Every lost row or file is worth a question, unless it looks like the app's own setting or marker. */
function isMissed(loss: DataLoss, unit: 'rows' | 'files'): boolean {
  const { name, before, after } = loss;
  const lost = lostBy(loss);
  if (unit === 'files') return lost > 1 || name !== '' || before > MARKER_SIBLINGS;
  if (after === null) return lost > 1 || holdsAccounts(name);
  if (after === 0 || !holdsSettings(name)) return true;
  return (
    (lost >= SETTINGS.halved && 2 * lost >= before) || (lost >= SETTINGS.many && lost >= SETTINGS.manyShare * before)
  );
}

export function shrinkingIn(places: readonly CountedPlace[]): readonly Shrinking[] {
  const total = totalOf(places, 'rows') + totalOf(places, 'files');
  // Many apps copy their database before they migrate it. Rows that are only in that copy are lost to their users.
  const inUse = places.filter((place) => !isSetAside(place));
  return (['rows', 'files'] as const).flatMap((unit) => {
    const own = new Map(places.flatMap((place) => (unitOf(place) === unit ? [[place, lossesIn(place)]] : [])));
    const moved = explainedLosses(
      own,
      inUse.filter((place) => unitOf(place) === unit),
    );
    return [...own].flatMap(([place, all]): Shrinking[] => {
      const losses = all.filter((loss) => !moved.has(loss));
      if (losses.length === 0) return [];
      if (lostIn(losses) >= Math.min(2, total) && isNearlyAll(lastingIn(place), losses))
        return [{ place, extent: 'gone', losses }];
      const missed = losses.filter((loss) => isMissed(loss, unit));
      return missed.length === 0 ? [] : [{ place, extent: 'part', losses: missed }];
    });
  });
}
