import { catalogue, isCode } from '@idunn/kernel';
import { INCIDENT_CODES, type IncidentCode } from '../../model/incident-code.ts';
import type { Causes, IncidentTracker } from '../incidents/incident-tracker.ts';
import type { RegionTrouble } from './moves-api.ts';

/**
 * Returns a function that takes the region's complete list of problems and updates their subjects' incidents to match.
 */
export function troubleReporter(incidents: Pick<IncidentTracker, 'report'>): (all: readonly RegionTrouble[]) => void {
  let reported: readonly string[] = [];
  return (all) => {
    const bySubject = Map.groupBy(all, ({ subject }) => subject);
    for (const subject of new Set([...reported, ...bySubject.keys()])) {
      incidents.report(subject, causesOf(bySubject.get(subject) ?? []), 'region');
    }
    reported = [...bySubject.keys()];
  };
}

function causesOf(troubles: readonly RegionTrouble[]): Causes {
  const causes = new Map<IncidentCode, string>();
  for (const { subject, code, detail } of troubles) {
    const own = INCIDENT_CODES.find((one) => one === code);
    const remedy = isCode(code) ? ` ${catalogue[code].remedy.replaceAll('SERVICE', subject)}` : '';
    const said = own === undefined ? `${code}: ${detail}${remedy}` : detail;
    const before = causes.get(own ?? 'region-trouble');
    causes.set(own ?? 'region-trouble', before === undefined ? said : `${before}; and ${said}`);
  }
  return causes;
}
