// Judges and counts each website of a route by itself, so that a busy website does not hide a broken one. Pure.
import { FIRST_WEBSITE } from '@idunn/config';
import { causesOf, firstJudgement, type HealthCauses, type HealthReading, type Judgement, judge } from './judge.ts';
import { type CountedTraffic, merged, type Sample } from './sample.ts';

export interface SampledWebsite {
  readonly judgement: Judgement;
  /** The counts since this daemon first saw the website. */
  readonly current: Sample;
}

/** By name, with `FIRST_WEBSITE` for the first. Empty for a service without further websites. */
export type SampledWebsites = ReadonlyMap<string, SampledWebsite>;

/** Adds one sample. `reading` is the service's. Requests that are `excused` are only counted. */
export function websitesAfter(
  before: SampledWebsites,
  traffic: ReadonlyMap<string, CountedTraffic>,
  reading: HealthReading,
  how: 'judged' | 'excused' | 'afresh',
): SampledWebsites {
  const { atMs, plan, availability, trouble } = reading;
  const sampled = [...traffic].map(([name, { ended, ...counted }]) => {
    const first = firstJudgement(atMs, plan);
    const { judgement = first, current = {} } = before.get(name) ?? {};
    const answers = how === 'judged' ? { ended, errors: counted.errors ?? 0 } : { ended: 0, errors: 0 };
    // The service's own judgement has its health check and its workers.
    const own = { atMs, plan, availability, trouble, replicas: [], ...answers };
    return [
      name,
      { judgement: how === 'afresh' ? first : judge(judgement, own), current: merged(current, counted) },
    ] as const;
  });
  return new Map(sampled);
}

/** Lists what `detailOf` finds, with the name of each website. */
function describe(
  websites: SampledWebsites,
  detailOf: (judgement: Judgement) => string | undefined,
): string | undefined {
  const details = [...websites].flatMap(([name, { judgement }]) => {
    const detail = detailOf(judgement);
    const website = name === FIRST_WEBSITE ? 'the first website' : `the website ${name}`;
    return detail === undefined ? [] : `on ${website}, ${detail}`;
  });
  return details.length === 0 ? undefined : details.join('; ');
}

interface JudgedService {
  readonly judgement: Judgement;
  readonly websites: SampledWebsites;
}

/** The incidents that should be open. */
export function causesWithWebsites({ judgement, websites }: JudgedService): HealthCauses {
  const causes = causesOf(judgement);
  return { ...causes, 'many-errors': describe(websites, ({ failing }) => failing?.detail) ?? causes['many-errors'] };
}

/** A website that fails while the service as a whole does not makes the service only degraded. */
export function symptomWithWebsites({ judgement, websites }: JudgedService): Judgement['symptom'] {
  // A website's judgement also has the trouble of the containers, which is no symptom of that website.
  const detail = describe(websites, ({ symptom, ill }) =>
    symptom?.detail === ill?.detail ? undefined : symptom?.detail,
  );
  if (detail === undefined || judgement.refusing !== null) return judgement.symptom;
  return { health: judgement.symptom?.health ?? 'degraded', detail };
}
