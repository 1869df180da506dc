import type { Incidents } from '@idunn/client';
import { catalogue } from '@idunn/kernel';
import { abridged, dateTimeOf, span } from '../render/format.ts';
import { printable } from '../render/print.ts';
import { type Style, signsOf } from '../render/style.ts';

/** One line for each closed incident, then each open incident with its remedy. A single line if there are none. */
export function renderIncidents({ incidents }: Incidents, style: Style): string[] {
  const signs = signsOf(style);
  if (incidents.length === 0) return [style.good(`${signs.yes} no incident is open`)];
  return incidents.flatMap(({ code, subject, since, closedAt, detail, remedy }) => {
    if (style.isBrief) {
      const when =
        closedAt === null
          ? `since ${dateTimeOf(since)}`
          : `${dateTimeOf(since)}, over after ${span(Date.parse(closedAt) - Date.parse(since))}`;
      const sign = closedAt === null ? style.bad(signs.no) : style.good(signs.yes);
      return [
        `${sign} ${style.bold(subject === '_fleet' ? 'the server' : subject)}  ${style.dim(when)}`,
        `  ${printable(incidentSummary(code, detail))}`,
        ...(closedAt === null ? [`  what to do: ${remedyFor(subject, remedy)}`] : []),
      ];
    }
    const what = `${style.bold(subject)} since ${since}`;
    if (closedAt !== null)
      return [`${style.good(`${signs.yes} ${code}`)} ${what} until ${closedAt}: ${printable(detail)}`];
    return [
      `${style.bad(`${signs.no} ${code}`)} ${what}: ${printable(detail)}`,
      `  what to do: ${remedyFor(subject, remedy)}`,
    ];
  });
}

/** What the code means, then the detail with short ids. A remedy keeps whole ids, because commands take them. */
export function incidentSummary(code: string, detail: string): string {
  const short = detail.includes('--confirm') ? detail : abridged(detail).replaceAll(/\b(tx-[\da-f]{8})[\da-f]+/g, '$1');
  const meaning = (catalogue as Partial<Record<string, { reason: string }>>)[code]?.reason;
  return meaning === undefined || detail.includes(meaning) ? short : `${meaning.replace(/\.$/, '')}: ${short}`;
}

/** The catalogue's remedies name no service. `_fleet` is none. */
export const remedyFor = (subject: string, remedy: string): string =>
  subject === '_fleet' ? remedy : remedy.replaceAll(/\bSERVICE\b/g, subject);
