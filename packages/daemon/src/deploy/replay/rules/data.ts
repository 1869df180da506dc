// The rule on rows and files that vanish when the new version starts.
import type { CountedPlace, CountedSize, DataCounts, DataLocation } from '@idunn/authority';
import { consentTo, type Question } from '@idunn/kernel';
import { freshStartsIn, isSameLocation, type NewBeginning } from './data/fresh-starts.ts';
import { type Namer, namerOf } from './data/names.ts';
import { coveredBy, reportedCounts } from './data/report.ts';
import { type Shrinking, shrinkingIn, unitOf } from './data/shrinking.ts';
import { leastOf, mostOf } from './data/sizes.ts';
import { type InspectionRule, listOf, type RuleFinding } from './rule.ts';

const ELSEWHERE =
  'Your data is untouched. Compare the new version’s volumes, paths and database settings with the live one’s.';
const DELETED = 'Your data is untouched. Check the new version’s migrations, and where it expects its data.';
/** If more tables or folders of one database or root shrink, one question covers them all. */
const SINGLE_QUESTIONS = 5;
/** The live users' writes excuse at most this share of a table. */
const DRIFT_SHARE = 0.01;
/** Where the live version prunes at its start, one copy may have so many more expired rows or files than the other. */
const EXPIRED = { most: 5, share: 0.1 } as const;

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

    function doubtAbout(location: DataLocation): string {
      const isCompared = live?.data?.uncounted.every(
        (one) => !isSameLocation(one, location) && !isServerOf(one, location),
      );
      return isCompared ? '' : ` The live version was not compared: ${whyNoLive ?? 'its data could not be counted'}.`;
    }
    const findings = [
      // A fresh start deletes nothing, so it stops only if the live version has used the old data on its copy.
      ...fresh.map((one): RuleFinding => {
        const doubt = doubtAbout(one.old);
        const severity = one.isSure && doubt === '' ? 'stop' : 'warning';
        return { severity, text: describeFresh(one, namer) + doubt, remedy: ELSEWHERE };
      }),
      ...shrunk.map((one): RuleFinding => {
        const doubt = doubtAbout(one.place);
        const questions = questionsOn(one, namer, doubt);
        return { severity: 'stop', text: describeShrinking(one, namer) + doubt, remedy: DELETED, questions };
      }),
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

/** Lowers each count before the start by what would have vanished without the new version too. */
function asLiveLeavesIt(place: CountedPlace, live: DataCounts): CountedPlace {
  const same = live.places.find((one) => isSamePlace(one, place));
  if (same === undefined || place.before === null) return place;
  const [found, left, after] = [same.before, same.after, place.after].map(
    (sizes) => new Map(sizes?.map((size) => [size.name, size])),
  );
  const before = place.before.map((size) => {
    const [start, end] = [found?.get(size.name), left?.get(size.name)];
    if ((size.bounds ?? end?.bounds) !== undefined) {
      const kept = end ?? { name: size.name, count: 0 };
      if (mostOf(kept) >= leastOf(size)) return size;
      const now = after?.get(size.name);
      return now !== undefined && mostOf(now) >= leastOf(kept) ? now : kept;
    }
    if (end?.estimate !== undefined) return size;
    const [started, ended] = [start?.count ?? 0, end?.count ?? 0];
    const pruned = Math.max(started - ended, 0);
    // A live server may be counted just before its copy is made, and the live app may prune between the two copies.
    const isInUse = (place.kind === 'server' || pruned > 0) && (size.estimate ?? start?.estimate) === undefined;
    const drift = isInUse ? Math.min(Math.abs(started - size.count), Math.floor(DRIFT_SHARE * size.count)) : 0;
    const expired = pruned > 0 ? Math.min(EXPIRED.most, Math.floor(EXPIRED.share * size.count)) : 0;
    const expected = Math.min(ended, size.count - pruned - Math.max(drift, expired));
    // Not below what the new version has left, because the difference would count as a gain.
    return { ...size, count: Math.min(size.count, Math.max(expected, after?.get(size.name)?.count ?? 0)) };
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
    .map(({ name, surely, ...sizes }) => {
      const shown = (count: number): number => (surely === undefined ? count : Number(count.toPrecision(2)));
      const [before, after] = [shown(sizes.before), sizes.after && shown(sizes.after)];
      const from = surely === undefined ? atLeast(place.before?.filter((size) => size.name === name)) : 'about ';
      const change =
        after === null ? `${amount(before, unit)}, now gone` : `${number(before)} → ${amount(after, unit)}`;
      return `${namer.part(place, name)} (${from}${change})`;
    });
  const share = extent === 'gone' ? `nearly all ${unit}` : unit;
  return `On a copy, the new version loses ${share} of ${namer.place(place)}: ${listOf(parts)}.`;
}

function questionsOn(shrinking: Shrinking, namer: Namer, doubt: string): readonly Question[] {
  const { place, losses } = shrinking;
  const inClear: Namer = {
    ...namer,
    part: (_, name) =>
      place.kind === 'files' ? `${namer.thing(place, name).slice(place.root.length + 1)}/` : namer.part(place, name),
  };
  const about = (thing: string, some: Shrinking): Question => ({
    consent: consentTo('loss', thing),
    danger: describeShrinking(some, inClear) + doubt,
  });
  if (losses.length > SINGLE_QUESTIONS) return [about(namer.thing(place), shrinking)];
  const extent = losses.length === 1 ? shrinking.extent : 'part';
  return losses.map((loss) => about(namer.thing(place, loss.name), { place, extent, losses: [loss] }));
}
