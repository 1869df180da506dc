// The rule on rows and files that vanish when the new version starts.
import type { CountedPlace, CountedSize, DataCounts, DataLocation } from '@idunn/authority';
import { freshStartsIn, isSameLocation, type NewBeginning } from './data/fresh-starts.ts';
import { type Namer, namerOf } from './data/names.ts';
import { coveredBy, reportedCounts } from './data/report.ts';
import { type Shrinking, shrinkingIn, unitOf } from './data/shrinking.ts';
import { type InspectionRule, listOf, type RuleFinding } from './rule.ts';

const REMEDIES = {
  elsewhere:
    'Your data is untouched. Compare the new version’s volumes, paths and database settings with the live one’s.',
  deleted: 'Your data is untouched. Check the new version’s migrations, and where it expects its data.',
} as const;

export const data: InspectionRule = {
  name: 'data',
  setting: 'compare',
  measures: ({ state }) => (state === null ? {} : { countsData: true }),
  suspicion({ candidate }) {
    const { fresh = [], shrunk = [] } = candidate.data ? harmIn(candidate.data) : {};
    return fresh.length + shrunk.length === 0 ? null : { measures: { countsData: true } };
  },
  judge({ target, candidate: { data: counts }, live, whyNoLive }) {
    if (counts === undefined) return { findings: [] };
    const namer = namerOf(target, counts);
    const { fresh, shrunk } = harmIn(counts, live?.data);

    /** Only what the live version has kept or used on a copy of its own can stop a deployment. */
    function findingOn(location: DataLocation, isGrave: boolean, text: string, remedy: string): RuleFinding {
      const isCompared = live?.data?.uncounted.every(
        (one) => !isSameLocation(one, location) && !isServerOf(one, location),
      );
      if (isCompared) return { severity: isGrave ? 'stop' : 'warning', text, remedy };
      const because = whyNoLive ?? 'its data could not be counted';
      return { severity: 'warning', text: `${text} The live version was not compared: ${because}.` };
    }
    const findings = [
      ...fresh.map((one) => findingOn(one.old, one.isSure, describeFresh(one, namer), REMEDIES.elsewhere)),
      ...shrunk.map((one) =>
        findingOn(one.place, one.extent === 'gone', describeShrinking(one, namer), REMEDIES.deleted),
      ),
    ];

    const hasFinding = (place: CountedPlace, name: string): boolean =>
      fresh.some(({ old, begun }) => isSameLocation(old, place) || (begun !== null && isSameLocation(begun, place))) ||
      shrunk.some((one) => isSamePlace(one.place, place) && one.losses.some((loss) => loss.name === name));
    return {
      findings,
      covered: coveredBy(counts, namer, findings.length > 0),
      counts: reportedCounts(counts, namer, hasFinding),
    };
  },
};

const isSamePlace = (one: CountedPlace, other: CountedPlace): boolean =>
  one.kind === other.kind && isSameLocation(one, other);
/** A server or a root that could not be counted has no path. */
const isServerOf = (one: DataLocation, inner: DataLocation): boolean => one.path === '' && one.root === inner.root;

/** What the new version has done to the data, without what the `live` one does too. */
function harmIn(
  counts: DataCounts,
  live?: DataCounts,
): { fresh: readonly NewBeginning[]; shrunk: readonly Shrinking[] } {
  const ofLive = live === undefined ? [] : freshStartsIn(live);
  const isAlsoLive = ({ old, begun }: NewBeginning): boolean =>
    ofLive.some((one) => isSameLocation(one.old, old)) ||
    (begun === null && live?.places.some((one) => isSameLocation(one, old) && one.use !== 'used') === true);
  const fresh = freshStartsIn(counts).filter((one) => !isAlsoLive(one));
  const places = live === undefined ? counts.places : counts.places.map((place) => asLiveLeavesIt(place, live));
  return { fresh, shrunk: shrinkingIn(places) };
}

/** Lowers each count before the start to what the live version has left on its copy. */
function asLiveLeavesIt(place: CountedPlace, live: DataCounts): CountedPlace {
  const same = live.places.find((one) => isSamePlace(one, place));
  if (same === undefined || place.before === null) return place;
  const left = new Map(
    same.after?.map(({ name, count, estimate }) => [name, estimate === undefined ? count : Infinity]),
  );
  const after = new Map(place.after?.map(({ name, count }) => [name, count]));
  const before = place.before.map((size) => {
    // Not below what the new version has left, because the difference would count as a gain.
    const least = Math.max(left.get(size.name) ?? 0, after.get(size.name) ?? 0);
    return { ...size, count: Math.min(size.count, least) };
  });
  return { ...place, before };
}

const number = (count: number): string => count.toLocaleString('en-US');
const amount = (count: number, unit: 'rows' | 'files'): string =>
  `${number(count)} ${count === 1 ? unit.slice(0, -1) : unit}`;

const atLeast = (sizes: readonly CountedSize[] | null | undefined): string =>
  sizes?.some(({ estimate }) => estimate !== undefined) ? 'at least ' : '';

function describeFresh({ what, old, begun, size }: NewBeginning, namer: Namer): string {
  const rowsOrFiles = 'before' in old ? atLeast(old.before) + amount(size, 'rows') : amount(size, 'files');
  const held = `${namer.place(old)}, which has ${rowsOrFiles}`;
  if (begun === null) return `On a copy, the new version does not open ${held}. The live version holds it open.`;
  return `On a copy, the new version begins a second, empty ${what}: ${namer.place(begun)}. It does not use ${held}.`;
}

function describeShrinking({ place, extent, losses }: Shrinking, namer: Namer): string {
  const unit = unitOf(place);
  const parts = losses
    .toSorted((one, other) => other.before - one.before)
    .map(({ name, before, after }) => {
      const from = atLeast(place.before?.filter((size) => size.name === name));
      const change =
        after === null ? `${amount(before, unit)}, now gone` : `${number(before)} → ${amount(after, unit)}`;
      return `${namer.part(place, name)} (${from}${change})`;
    });
  const share = extent === 'gone' ? `nearly all ${unit}` : unit;
  return `On a copy, the new version loses ${share} of ${namer.place(place)}: ${listOf(parts)}.`;
}
