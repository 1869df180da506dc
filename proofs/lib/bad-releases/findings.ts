import { type Claim, claim, type Figures } from '../proof.ts';
import { isLost } from './pages.ts';
import type { Result } from './result.ts';

export interface ListedIncident {
  readonly code: string;
  readonly subject: string;
  readonly since: string;
  readonly detail: string;
}

const [STOPPED, ROLLED_BACK] = [5, 6];
/** Fewer passed sound releases would say little about false alarms. */
const LEAST_PASSED_SHARE = 0.8;

const lostBy = (some: readonly Result[]): number => some.flatMap(({ answers }) => answers.filter(isLost)).length;

/** Says what each lost request got, and how many seconds after the deployment's end it was sent. */
export function lossesOf({ service, release, answers, switched, begunAtMs }: Result): string {
  const losses = answers.filter(isLost).map(({ request, status, sentAtMs, tookMs }) => {
    const seconds = (sentAtMs - (switched?.atMs ?? begunAtMs)) / 1_000;
    return `${request} at ${seconds.toFixed(1)} s: ${status || 'no answer'} after ${tookMs} ms`;
  });
  return [`${service}, ${release.name}: ${JSON.stringify(switched?.requests)}`, ...losses].join('; ');
}

/** A stop counts only if it names the broken page: a build that fails for another reason has found nothing. */
const isStopped = ({ exit, output, release }: Result): boolean =>
  exit === STOPPED && output.includes(`/${release.fault?.breaks}`);

/** Holds what Idunn did against what was planted. The results of each service are in their order. */
export function findingsOf(
  results: readonly Result[],
  incidents: readonly ListedIncident[],
): { readonly figures: Figures; readonly claims: readonly Claim[] } {
  const releaseOf = ({ subject, since }: ListedIncident): Result | undefined =>
    results.findLast(({ service, begunAtMs }) => service === subject && begunAtMs <= Date.parse(since));
  const incidentsOf = (result: Result | undefined): readonly string[] =>
    incidents.filter((one) => releaseOf(one) === result).map((one) => `${one.code} of ${one.subject}: ${one.detail}`);
  const lineOf = (result: Result): string =>
    [
      `${result.service}, ${result.release.name}: exit ${result.exit}, ${lostBy([result])} lost`,
      result.output,
      ...incidentsOf(result).map((text) => `incident ${text}`),
      ...result.broken.map((request) => `afterwards ${request}`),
    ].join('; ');

  const bad = results.filter(({ release }) => release.fault !== null);
  const sound = results.filter(({ release }) => release.fault === null);
  const stopped = bad.filter(isStopped);
  const rolledBack = bad.filter(({ exit }) => exit === ROLLED_BACK);
  const missed = bad.length - stopped.length - rolledBack.length;
  const alarms = sound.filter((one) => one.exit !== 0 || incidentsOf(one).length > 0);
  const passed = sound.filter(({ watch }) => watch === 'passed');
  const leftBroken = [...sound, ...stopped, ...rolledBack].filter(({ broken }) => broken.length > 0);
  return {
    figures: {
      bad: bad.length,
      sound: sound.length,
      stoppedOnCopy: stopped.length,
      rolledBack: rolledBack.length,
      missed,
      falseAlarms: alarms.length,
      notJudged: results.filter(({ exit, watch }) => exit === 0 && (watch ?? 'not-judged') === 'not-judged').length,
      visits: results.flatMap(({ answers }) => answers).length,
      lostToBad: lostBy(bad),
      lostToSound: lostBy(sound),
      eachLostToSound: sound.filter((one) => lostBy([one]) > 0).map(lossesOf),
      slowestSoundVisitMs: sound.flatMap(({ answers }) => answers).reduce((ms, one) => Math.max(ms, one.tookMs), 0),
      eachBad: bad.map(lineOf),
      eachFalseAlarm: alarms.map(lineOf),
      leftBroken: leftBroken.map(lineOf),
      otherIncidents: incidentsOf(undefined),
    },
    claims: [
      claim('every bad release is stopped on the copy or rolled back', bad.length > 0 && missed === 0),
      claim('no sound release is stopped, rolled back or given an incident', alarms.length === 0),
      claim('no request is lost to a sound release', lostBy(sound) === 0),
      claim('every page works after a sound release, a stop and a rollback', leftBroken.length === 0),
      claim('most sound releases are judged, and pass', passed.length >= sound.length * LEAST_PASSED_SHARE),
    ],
  };
}
