// Turns what the visitors, the database and the engine saw into the proof's figures. Pure.
import type { ContainerEvent } from '../compose/witness.ts';
import type { Visit } from './traffic.ts';

export interface Span {
  readonly fromMs: number;
  readonly toMs: number;
}

const overlap = (one: Span, other: Span): boolean => one.fromMs <= other.toMs && other.fromMs <= one.toMs;

const PAGES: readonly Visit['errand'][] = ['frontend', 'admin'];

/** An answer from the wrong website is a failure too. */
const isServed = ({ errand, id, status, body }: Visit): boolean =>
  status === 200 && body.includes(errand === 'write' ? id : errand === 'read' ? 'count' : errand);

export const acknowledged = (visits: readonly Visit[]): readonly string[] =>
  visits.filter((visit) => visit.errand === 'write' && isServed(visit)).map(({ id }) => id);

/** The failed requests, without the bad canary's own answers and those that met the reboot. */
export const failures = (visits: readonly Visit[], badVersion: number, reboot: Span): readonly Visit[] =>
  visits.filter(
    (visit) =>
      visit.errand !== 'intrusion' &&
      !isServed(visit) &&
      visit.version !== badVersion &&
      !overlap({ fromMs: visit.sentMs, toMs: visit.answeredMs }, reboot),
  );

/** The requests without the password that reached the admin tool. Only the project's containers name a version. */
export const unprotected = (visits: readonly Visit[]): readonly Visit[] =>
  visits.filter(({ errand, version }) => errand === 'intrusion' && version !== null);

/**
 * The answers of the frontend and the admin tool that came from an older version than one which had already answered,
 * on either website, when the request was sent.
 */
export function mixed(visits: readonly Visit[]): readonly Visit[] {
  const pages = visits.filter(({ errand, version }) => PAGES.includes(errand) && version !== null);
  const firstAnswerMs = new Map<number, number>();
  for (const { version, answeredMs } of pages) {
    firstAnswerMs.set(Number(version), Math.min(answeredMs, firstAnswerMs.get(Number(version)) ?? Infinity));
  }
  return pages.filter(({ version, sentMs }) =>
    [...firstAnswerMs].some(([other, answeredMs]) => other > Number(version) && answeredMs < sentMs),
  );
}

/** The pairs of runs that were alive at the same time. */
export const overlappingPairs = (runs: readonly Span[]): number =>
  runs.flatMap((run, index) => runs.slice(index + 1).filter((other) => overlap(run, other))).length;

/** The fewest and the most containers of a service that ran at once, if `atFirst` ran before these events. */
export function countRange(events: readonly ContainerEvent[], atFirst: number): { fewest: number; most: number } {
  let count = atFirst;
  const counts = events.map(({ action }) => {
    count += Number(action === 'start') - Number(action === 'die');
    return count;
  });
  return { fewest: Math.min(atFirst, ...counts), most: Math.max(atFirst, ...counts) };
}
