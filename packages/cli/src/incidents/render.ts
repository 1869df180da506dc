import type { Incidents } from '@idunn/client';
import { remedyFor, withoutLaunchIds } from '@idunn/client/words';
import { abridged, dateTimeOf, incidentTitle, span } from '../render/format.ts';
import { printable } from '../render/print.ts';
import { type Style, signsOf } from '../render/style.ts';

/** Renders the incidents, and the remedy for each one that is still open. */
export function renderIncidents({ incidents }: Incidents, style: Style): string[] {
  const signs = signsOf(style);
  if (incidents.length === 0) return [style.good(`${signs.yes} no incident is open`)];
  return incidents.flatMap(({ code, subject, since, closedAt, detail, remedy }) => {
    if (style.isBrief) {
      const when =
        closedAt === null
          ? `since ${dateTimeOf(since)}`
          : `${dateTimeOf(since)}, over after ${span(Date.parse(closedAt) - Date.parse(since))}`;
      const name = subject === '_fleet' ? 'the server' : subject;
      const sign = closedAt === null ? style.bad(signs.no) : style.good(signs.yes);
      return [
        `${sign} ${style.bold(name)}  ${incidentTitle(code)}  ${style.dim(when)}`,
        `  ${printable(abridged(withoutLaunchIds(detail)))}`,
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
