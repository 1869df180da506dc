// The rule on containers and processes that exit on the copy, where those of the live version keep running.
import type { InspectedProcess } from '@idunn/authority';
import { processTypesOf } from '@idunn/config';
import { timeToRecurMs } from '@idunn/kernel/helper';
import { outputMask } from '../mask.ts';
import { mentionsNetwork } from './errors.ts';
import { type CopyObservations, type InspectionRule, listOf, type RuleFinding } from './rule.ts';

/**
 * Without a website, only the workers' survival says anything about a version. Docker too takes a container for
 * started after 10 s.
 */
const WITHOUT_WEBSITE_MS = 10_000;

type Exited = InspectedProcess & Required<Pick<InspectedProcess, 'exit'>>;

/** One entry for each name, because a service may have several containers. */
function exitedOf({ candidate: { processes = [] } }: CopyObservations): readonly Exited[] {
  const exited = processes.filter((one): one is Exited => one.exit !== undefined);
  return [...new Map(exited.map((one) => [one.name, one])).values()];
}

const suspectsOf = (observed: CopyObservations): readonly Exited[] =>
  exitedOf(observed).filter(({ exit }) => exit.isRepeated);

export const processes: InspectionRule = {
  name: 'processes',
  setting: 'compare',
  measures({ launch, route }) {
    if (route?.protocol !== 'http') return { processes: { leastMs: WITHOUT_WEBSITE_MS } };
    // A website alone is judged by its pages.
    return processTypesOf(launch).some(({ role }) => role === 'worker') ? { processes: { leastMs: 0 } } : {};
  },
  suspicion(observed) {
    const suspects = suspectsOf(observed).map(({ name, ranMs }) => [name, timeToRecurMs(ranMs)] as const);
    if (suspects.length === 0) return null;
    return { measures: { processes: { leastMs: 0, suspects: Object.fromEntries(suspects) } } };
  },
  judge(observed) {
    const findings = suspectsOf(observed).flatMap((suspect) => findingOf(observed, suspect) ?? []);
    return { findings, covered: findings.length > 0 ? undefined : coverageOf(observed) };
  },
};

function coverageOf(observed: CopyObservations): string | undefined {
  const excused = exitedOf(observed).map(({ name }) => name);
  if (excused.length > 0) return `${listOf(excused)} cannot run on a copy, and will be watched after the switch`;
  const names = [...new Set(observed.candidate.processes?.map(({ name }) => name))];
  return names.length === 0 ? undefined : `${listOf(names)} kept running`;
}

/** `null` if the live version exits on a copy too. */
function findingOf({ live, whyNoLive, pages }: CopyObservations, { name, ranMs, exit }: Exited): RuleFinding | null {
  const before = live?.processes?.filter((one) => one.name === name) ?? [];
  if (before.some((one) => one.exit !== undefined)) return null;
  const lastLines = exit.lastLines.map(outputMask(pages.map(({ visit }) => visit.path)));
  const seconds = Math.max(1, Math.round(ranMs / 1_000));
  const what = `On a copy, ${name} ${exit.how} after ${seconds} s, in both of two starts.`;
  const warning = (doubt: string): RuleFinding => ({ severity: 'warning', text: `${what} ${doubt}`, lastLines });
  if (before.length === 0)
    return warning(`The live version was not compared: ${whyNoLive ?? `it ran no ${name} on its copy`}.`);
  if (mentionsNetwork(exit.lastLines))
    return warning('That may be only because a copy has no network. In the live version it keeps running there.');
  return {
    severity: 'stop',
    text: `${what} In the live version it keeps running there.`,
    lastLines,
    remedy: 'Correct what the output shows, and deploy again.',
    detail: { service: name },
  };
}
