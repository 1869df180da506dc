// Tells which losses a rename, a move, a split or a merge explains.
import type { CountedPlace } from '@idunn/authority';
import { isBookkeeping } from '@idunn/kernel/text';
import { growsByItself, mixedFolderOf } from './names.ts';
import { leastOf, mostOf } from './sizes.ts';

/** The rows that have left a table turn up elsewhere in about that number, and never in a smaller one. */
const MOST_GAIN = 1.1;
/** The upper bound of an estimated gain may lie so far above the loss that it explains. */
const MOST_ESTIMATED_GAIN = 10;

export interface DataLoss {
  readonly name: string;
  readonly before: number;
  /** `null` if the table or the folder is gone. */
  readonly after: number | null;
  /** Set if the sizes are estimates: so much is lost at least. */
  readonly surely?: number;
}

export const lostBy = ({ before, after }: DataLoss): number => before - (after ?? 0);

interface Change {
  readonly place: CountedPlace;
  readonly name: string;
  /** The rows or files that nothing has been paired with yet. */
  left: number;
  readonly isEstimated: boolean;
}
type Loss = Change & { readonly loss: DataLoss };

const sumOf = (changes: readonly Change[]): number => changes.reduce((sum, { left }) => sum + left, 0);
const isAbout = (gained: number, lost: number): boolean => gained >= lost && gained <= MOST_GAIN * lost;

/** What a container has outside its volumes is no gain, because it ends with the container. */
function gainsIn(place: CountedPlace): readonly Change[] {
  if (place.isInContainer) return [];
  const before = new Map(place.before?.map((size) => [size.name, size]));
  return (place.after ?? []).flatMap((now) => {
    const { name } = now;
    const old = before.get(name);
    const isNoise = place.kind !== 'files' && (isBookkeeping(name) || (old !== undefined && growsByItself(name)));
    if (isNoise || leastOf(now) <= (old ? mostOf(old) : 0)) return [];
    const isEstimated = (now.bounds ?? old?.bounds) !== undefined;
    return { place, name, left: mostOf(now) - (old ? leastOf(old) : 0), isEstimated };
  });
}

/** New plugins, static files or backups are not where other files have gone. */
function mayHold(gain: Change, loss: Change): boolean {
  const kind = mixedFolderOf(gain.place, gain.name);
  return kind === undefined || kind === mixedFolderOf(loss.place, loss.name);
}

const isGone = ({ place, loss }: Loss): boolean => (place.kind === 'files' ? !loss.after : loss.after === null);
const isBelow = (gain: Change, { place, name }: Change): boolean =>
  place.kind === 'files' && gain.place === place && (name === '' || gain.name.startsWith(`${name}/`));

/**
 * The likely pairs come first, so that a real loss does not take the gain of a rename. Any gain may explain what is
 * gone. For what is still there, the numbers must match, or a new table of countries would excuse lost customers.
 */
const PAIRS: readonly ((loss: Loss, gain: Change) => boolean)[] = [
  (loss, gain) => gain.name === loss.name,
  (loss, gain) => isGone(loss) && gain.left === loss.left,
  (loss, gain) => isAbout(gain.left, loss.left),
  (loss, gain) => (isGone(loss) || isBelow(gain, loss)) && mayHold(gain, loss),
  (loss, gain) =>
    (loss.isEstimated || (gain.isEstimated && gain.left <= MOST_ESTIMATED_GAIN * loss.left)) && mayHold(gain, loss),
];

/** `places` are those that count the same unit. Each gain explains only as much as it holds. */
export function explainedLosses(
  losses: ReadonlyMap<CountedPlace, readonly DataLoss[]>,
  places: readonly CountedPlace[],
): ReadonlySet<DataLoss> {
  const gains = places.flatMap(gainsIn);
  const all = [...losses]
    .flatMap(([place, own]) =>
      own.map((loss): Loss => ({ place, name: loss.name, left: lostBy(loss), isEstimated: 'surely' in loss, loss })),
    )
    .toSorted((one, other) => other.left - one.left);
  for (const isPair of PAIRS) {
    for (const loss of all) {
      const paired = gains.filter((gain) => loss.left > 0 && gain.left > 0 && isPair(loss, gain));
      if (sumOf(paired) < (loss.loss.surely ?? loss.left)) continue;
      for (const gain of paired) {
        const taken = Math.min(loss.left, gain.left);
        gain.left -= taken;
        loss.left -= taken;
      }
      // What remains is the error of an estimate.
      loss.left = 0;
    }
  }
  // Several tables may have been split or merged at once.
  const isReshuffled = isAbout(sumOf(gains), sumOf(all));
  return new Set(all.flatMap(({ left, loss }) => (left === 0 || isReshuffled ? loss : [])));
}
