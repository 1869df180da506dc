// Gives the new version a second start before it is blamed for what may only be a slow first minute. The first start
// waits for nothing, so an ordinary deployment does not pay for this patience.
import type { ReplayedBuild } from '@idunn/authority';
import type { ReleaseProgress } from '@idunn/release';
import type { ReplayDeps } from './deps.ts';
import { type InspectionScope, inspectOnCopy, ordersOf } from './orders.ts';
import type { CopyObservations } from './rules/rule.ts';

/** Replaces the responses of the pages that a finding wants to see again. They stay if the second start fails. */
export async function withSecondStart(
  deps: ReplayDeps,
  candidate: ReplayedBuild,
  { rules }: InspectionScope,
  observed: CopyObservations,
  signal: AbortSignal,
  progress: ReleaseProgress,
): Promise<CopyObservations> {
  const findings = rules.flatMap(({ rule, warnsWithout }) =>
    rule.judge(observed).findings.map((one) => ({ ...one, stops: one.severity === 'stop' && warnsWithout === null })),
  );
  const doubtful = findings.filter(({ patienceMs }) => patienceMs !== undefined);
  const isBrokenAnyway = findings.some(
    ({ stops, patienceMs, questions }) => stops && (patienceMs ?? questions) === undefined,
  );
  if (doubtful.length === 0 || isBrokenAnyway) return observed;

  const patienceMs = Math.max(...doubtful.map((finding) => finding.patienceMs ?? 0));
  const pages = [...new Set(doubtful.flatMap((finding) => finding.pages ?? []))];
  const visits = pages.map(({ visit }) => ({ ...visit, follow: { skipped: [], ...visit.follow, patienceMs } }));
  progress({ step: 'replay', text: 'starting the new version once more, in case it only needed time' });
  const orders = ordersOf({ visits, measures: {} }, candidate.plan, 'failing');
  const inspected = await inspectOnCopy(deps, candidate, orders, signal);
  if (!inspected.ok) return observed;
  const again = observed.pages.map((page) => {
    const response = inspected.value.pages[pages.indexOf(page)];
    return response?.tries ? { ...page, candidate: response } : page;
  });
  return { ...observed, pages: again };
}
