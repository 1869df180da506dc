// Finds the tables and folders that have lost data which turns up nowhere else.
import type { CountedPlace, CountedSize } from '@idunn/authority';
import { isBookkeeping } from '@idunn/kernel/text';
import { growsByItself, holdsAccounts, isSetAside, lastingIn } from './names.ts';

/** A gain explains a loss of which it is this share, because a migration may drop duplicates as it moves rows. */
const MOVED_SHARE = 0.9;
const NEARLY_ALL = 0.9;
/**
 * The least loss that is worth a question: all of a dropped table or a folder, half of one, or a part of a large one.
 * A single row or file is mostly a setting or a marker.
 */
const SHARP = { dropped: 2, halved: 3, many: 100, manyShare: 0.1 } as const;

export interface DataLoss {
  readonly name: string;
  readonly before: number;
  /** `null` if the table or the folder is gone. */
  readonly after: number | null;
}

export interface Shrinking {
  readonly place: CountedPlace;
  /** `gone`: nearly all of the database or root is lost. */
  readonly extent: 'gone' | 'part';
  readonly losses: readonly DataLoss[];
}

export const unitOf = ({ kind }: CountedPlace): 'rows' | 'files' => (kind === 'files' ? 'files' : 'rows');
export const sumOf = (sizes: readonly CountedSize[]): number => sizes.reduce((sum, { count }) => sum + count, 0);
const lostBy = ({ before, after }: DataLoss): number => before - (after ?? 0);
const lostIn = (losses: readonly DataLoss[]): number => losses.reduce((sum, loss) => sum + lostBy(loss), 0);

/** The lasting rows or files of all databases and roots. */
export const totalOf = (places: readonly CountedPlace[], unit: 'rows' | 'files'): number =>
  sumOf(places.filter((place) => unitOf(place) === unit).flatMap(lastingIn));

/** Those of the tables or folders that are smaller than before. One that is still too large to count shows no loss. */
export function lossesIn(place: CountedPlace, sizes: readonly CountedSize[] = lastingIn(place)): readonly DataLoss[] {
  const after = new Map(place.after?.map((size) => [size.name, size]));
  return sizes.flatMap(({ name, count: before }) => {
    const now = after.get(name);
    // The machine lists no empty folder.
    const count = now?.count ?? (place.kind === 'files' ? 0 : null);
    return now?.estimate === undefined && (count ?? 0) < before ? { name, before, after: count } : [];
  });
}

interface Gain {
  readonly name: string;
  left: number;
}

/** What a container has outside its volumes is no gain, because it ends with the container. */
function gainsOf(places: readonly CountedPlace[], unit: 'rows' | 'files'): Gain[] {
  return places.flatMap((place) => {
    if (unitOf(place) !== unit || place.isInContainer) return [];
    const before = new Map(place.before?.map((size) => [size.name, size]));
    return (place.after ?? []).flatMap(({ name, count, estimate }) => {
      const old = before.get(name);
      const hasOutgrown = estimate !== undefined && old?.estimate === undefined;
      const left = hasOutgrown ? Infinity : count - (old?.count ?? 0);
      const isNoise = unit === 'rows' && (isBookkeeping(name) || (old !== undefined && growsByItself(name)));
      return left > 0 && !isNoise ? { name, left } : [];
    });
  });
}

/** The losses that no rename, move, split or merge explains. Each gain explains only as much as it holds. */
function unexplained(losses: readonly DataLoss[], gains: readonly Gain[]): ReadonlySet<DataLoss> {
  const open = new Set(losses.toSorted((one, other) => lostBy(other) - lostBy(one)));
  // The likely pairs come first, so that a real loss does not take the gain of a rename.
  const matches: readonly ((loss: DataLoss, gain: Gain) => boolean)[] = [
    (loss, gain) => gain.name === loss.name,
    (loss, gain) => loss.after === null && gain.left === lostBy(loss),
    (loss) => loss.after === null,
    () => true,
  ];
  for (const isMatch of matches) {
    for (const loss of open) {
      const matching = gains.filter((gain) => gain.left > 0 && isMatch(loss, gain));
      if (matching.reduce((sum, { left }) => sum + left, 0) < MOVED_SHARE * lostBy(loss)) continue;
      let needed = lostBy(loss);
      for (const gain of matching) {
        const taken = Math.min(needed, gain.left);
        gain.left -= taken;
        needed -= taken;
      }
      open.delete(loss);
    }
  }
  return open;
}

/**
 * Whether nearly all of a database or root is lost. Rows alone do not tell: one large table may be summed up, and a new
 * database of a small site has as many rows of its framework as the old one.
 */
function isNearlyAll(lasting: readonly CountedSize[], losses: readonly DataLoss[]): boolean {
  const share = lostIn(losses) / sumOf(lasting);
  const emptied = losses.filter(({ after }) => !after);
  const drained = losses.filter((loss) => lostBy(loss) >= NEARLY_ALL * loss.before);
  if (share >= NEARLY_ALL && (2 * emptied.length >= lasting.length || 2 * drained.length > lasting.length)) return true;
  if (share >= 0.5 && emptied.length >= 3 && 4 * emptied.length >= 3 * lasting.length) return true;
  const hasLostAccounts = emptied.some(({ name }) => holdsAccounts(name));
  return hasLostAccounts && emptied.length >= 3 && 3 * emptied.length >= lasting.length;
}

function isSharp(loss: DataLoss, unit: 'rows' | 'files'): boolean {
  const lost = lostBy(loss);
  if (loss.after === 0 && unit === 'rows') return true;
  if (!loss.after) return lost >= SHARP.dropped || holdsAccounts(loss.name);
  return (
    (lost >= SHARP.halved && 2 * lost >= loss.before) || (lost >= SHARP.many && lost >= SHARP.manyShare * loss.before)
  );
}

export function shrinkingIn(places: readonly CountedPlace[]): readonly Shrinking[] {
  const total = totalOf(places, 'rows') + totalOf(places, 'files');
  // Many apps copy their database before they migrate it. Rows that are only in that copy are lost to their users.
  const inUse = places.filter((place) => !isSetAside(place));
  return (['rows', 'files'] as const).flatMap((unit) => {
    const own = new Map(places.flatMap((place) => (unitOf(place) === unit ? [[place, lossesIn(place)]] : [])));
    const open = unexplained([...own.values()].flat(), gainsOf(inUse, unit));
    return [...own].flatMap(([place, all]): Shrinking[] => {
      const losses = all.filter((loss) => open.has(loss));
      if (losses.length === 0) return [];
      if (lostIn(losses) >= Math.min(SHARP.dropped, total) && isNearlyAll(lastingIn(place), losses))
        return [{ place, extent: 'gone', losses }];
      const sharp = losses.filter((loss) => isSharp(loss, unit));
      return sharp.length === 0 ? [] : [{ place, extent: 'part', losses: sharp }];
    });
  });
}
