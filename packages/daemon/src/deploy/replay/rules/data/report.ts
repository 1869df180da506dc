// Says what was counted: a clause for the summary, and the counts for the report.
import type { CountedPlace, CountedSize, DataCounts } from '@idunn/authority';
import type { RehearsedCount } from '@idunn/schemas';
import { listOf } from '../rule.ts';
import type { Namer } from './names.ts';
import { lossesIn, unitOf } from './shrinking.ts';

const REPORT_LIMIT = 60;

/** `undefined` if there is no data. */
export function coveredBy({ places, uncounted }: DataCounts, namer: Namer, hasFindings: boolean): string | undefined {
  const counted = places.filter(({ before, use }) => use !== 'retired' && before?.some(({ count }) => count > 0));
  const units = (['rows', 'files'] as const)
    .filter((unit) => counted.some((one) => unitOf(one) === unit))
    .join(' and ');
  const left = [...new Set([...uncounted, ...places.filter(({ use }) => use === 'retired')].map(namer.place))];
  if (units === '') return left.length === 0 ? undefined : `not counted: ${listOf(left)}`;

  const smaller = counted.flatMap((place) => lossesIn(place)).length;
  const changes = `${tablesOrFolders(smaller)} shrank or moved`;
  const whole = hasFindings ? `counted ${units}` : `${units} are all there${exceptionsIn(counted, namer)}`;
  const text = smaller === 0 ? whole : `counted ${units}, of which ${changes}`;
  const large = counted.flatMap(({ after }) => after ?? []).filter(({ estimate }) => estimate !== undefined).length;
  const gaps = [
    ...(large === 0 ? [] : [`too large to count in full: ${tablesOrFolders(large)}`]),
    ...(left.length === 0 ? [] : [`not counted: ${listOf(left)}`]),
  ];
  return gaps.length === 0 ? text : `${text} (${gaps.join('; ')})`;
}

const tablesOrFolders = (count: number): string => `${count} ${count === 1 ? 'table or folder' : 'tables or folders'}`;

/** Names what has shrunk without a finding, because its name suggests passing data. */
function exceptionsIn(places: readonly CountedPlace[], namer: Namer): string {
  const names = places.flatMap((place) =>
    lossesIn(place, place.before ?? []).map(({ name }) =>
      place.kind === 'files' ? namer.place(place) : namer.part(place, name),
    ),
  );
  return names.length === 0 ? '' : `, except in ${listOf([...new Set(names)])}`;
}

/** Those with a finding come first, then the changed ones, then the largest. */
export function reportedCounts(
  { places }: DataCounts,
  namer: Namer,
  hasFinding: (place: CountedPlace, name: string) => boolean,
): readonly RehearsedCount[] {
  const counts = places.flatMap((place) => {
    const [before, after] = [place.before, place.after].map(
      (sizes) => new Map(sizes?.map((size) => [size.name, size])),
    );
    const shown = (size: CountedSize | undefined): number | null => size?.estimate ?? size?.count ?? null;
    const placeName = namer.place(place);
    return [...new Set([...(before?.keys() ?? []), ...(after?.keys() ?? [])])].flatMap((name): RehearsedCount[] => {
      const [old, now] = [before?.get(name), after?.get(name)];
      if (!old?.count && !now?.count) return [];
      const marks = {
        ...((old?.estimate ?? now?.estimate) !== undefined && { isEstimate: true as const }),
        ...(hasFinding(place, name) && { rule: 'data' }),
      };
      const names = { place: placeName, name: namer.part(place, name), unit: unitOf(place) };
      return [{ ...names, before: shown(old), after: shown(now), ...marks }];
    });
  });
  const rank = ({ rule, before, after }: RehearsedCount): number =>
    rule ? 0 : (after ?? 0) < (before ?? 0) ? 1 : before !== after ? 2 : 3;
  const size = ({ before, after }: RehearsedCount): number => before ?? after ?? 0;
  return counts.toSorted((one, other) => rank(one) - rank(other) || size(other) - size(one)).slice(0, REPORT_LIMIT);
}
