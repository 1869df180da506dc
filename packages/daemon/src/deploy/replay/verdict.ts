// Combines the findings of the rules into one verdict and its report. Pure.

import type { ReplayedBuilds, ReplaySummary } from '@idunn/authority';
import { type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import { MARKS } from '@idunn/kernel/messages';
import type { RehearsalReport, RehearsedPage } from '@idunn/schemas';
import { type Coverage, coverageOf } from './coverage.ts';
import { maskPath } from './mask.ts';
import type { CopyObservations, InspectionRule, PageComparison, RuleFinding } from './rules/rule.ts';

const LINE_CHARACTERS = 400;

export interface Stakes {
  /** The rules that apply, each with the setting that would make it stop a deployment, or `null` if it does. */
  readonly rules: readonly { readonly rule: InspectionRule; readonly warnsWithout: string | null }[];
  readonly deployment?: ReplayedBuilds['deployment'];
  /** Why no request was sent. */
  readonly whyNoRequests?: string | undefined;
}

export interface InspectionVerdict {
  readonly outcome: Outcome<ReplaySummary>;
  readonly report: RehearsalReport;
}

interface JudgedFinding extends RuleFinding {
  readonly rule: string;
  readonly warnsWithout: string | null;
}

export const notTried = (because: string): ReplaySummary => ({ note: MARKS.notReplayed + because, warnings: [] });

export function verdictOn(observed: CopyObservations, { rules, deployment, whyNoRequests }: Stakes): InspectionVerdict {
  const isForced = deployment?.request.deployAnyway === true;
  const judged = rules.map(({ rule, warnsWithout }) => ({ rule: rule.name, warnsWithout, ...rule.judge(observed) }));
  const findings = judged.flatMap(({ rule, warnsWithout, findings: own }) =>
    own.map((finding): JudgedFinding => ({ ...finding, rule, warnsWithout })),
  );
  const stops = findings.filter(isStop);
  const coverage = coverageOf(observed, whyNoRequests);
  const summary = [coverage.text, ...judged.map(({ covered }) => covered)].filter(Boolean).join('; ');
  const report: RehearsalReport = {
    summary,
    verdict: stops.length > 0 ? (isForced ? 'overridden' : 'stopped') : findings.length > 0 ? 'warned' : 'passed',
    findings: findings.map((finding) => {
      const { rule, text, lastLines = [] } = finding;
      return { rule, severity: isStop(finding) ? 'stop' : 'warning', text, ...(lastLines.length > 0 && { lastLines }) };
    }),
    pages: observed.pages.filter(({ candidate }) => candidate.tries > 0).map((page) => reportedPage(page, findings)),
    counts: judged.flatMap(({ counts = [] }) => counts),
  };

  const [first, ...further] = stops;
  if (first !== undefined && !isForced)
    return { report, outcome: refused(refusalOf(observed.target, [first, ...further], coverage, deployment)) };
  const { tried, hasFailedAlike } = coverage;
  const facts = { ...(tried > 0 && { tried }), ...(hasFailedAlike && { hasFailedAlike }) };
  return { report, outcome: ok({ note: summary, warnings: findings.map(warningOf), ...facts }) };
}

const isStop = ({ severity, warnsWithout }: JudgedFinding): boolean => severity === 'stop' && warnsWithout === null;

function refusalOf(
  target: string,
  stops: readonly [RuleFinding, ...RuleFinding[]],
  { tried, failed }: Coverage,
  deployment: Stakes['deployment'],
): Refusal {
  const [first] = stops;
  const override = deployment && overrideOf(deployment.request);
  const flags = [override?.ref && `--ref ${override.ref}`, override?.noCache && '--no-cache', '--deploy-anyway'];
  const remedy = [
    first.remedy,
    first.hint,
    deployment && `idunn inspect ${deployment.transaction} shows all that the rehearsal saw.`,
    `To deploy this version anyway, run idunn up ${target} ${flags.filter(Boolean).join(' ')}`,
  ];
  const lastLines = [...(stops.find((stop) => stop.lastLines?.length)?.lastLines ?? [])];
  const detail = {
    ...first.detail,
    ...(lastLines.length + failed > 0 && { lastLines }),
    ...(failed > 0 && { requests: { tried, failed } }),
    ...(override && { override }),
  };
  const reason = stops.map(({ text }) => text).join(' ');
  return refusal('rehearsal-failed', reason, { remedy: remedy.filter(Boolean).join(' '), detail });
}

/** The options with which `idunn up` asks for the same version again. */
function overrideOf({ ref, images = {} }: NonNullable<Stakes['deployment']>['request']): {
  ref?: string;
  noCache?: true;
} {
  // An update of a followed tag names each image with its repository, and only `--no-cache` pulls those. A tag that was
  // moved on the machine is named by an id, and only a command without `--ref` takes it.
  const names = Object.values(images);
  const isUpdate = names.some((name) => name.includes('@'));
  return { ...(ref !== null && (isUpdate || names.length === 0) && { ref }), ...(isUpdate && { noCache: true }) };
}

function warningOf({ severity, text, lastLines = [], hint, warnsWithout }: JudgedFinding): string {
  const whyNoStop =
    warnsWithout === null
      ? 'Without --deploy-anyway, this would have stopped the deployment.'
      : `To stop such a deployment, set ${warnsWithout} = "stop" under [rehearsal] in the binding.`;
  const advice = [severity === 'stop' && whyNoStop, hint].filter(Boolean).join(' ');
  const output = lastLines.map((line) => `  | ${line.slice(0, LINE_CHARACTERS)}`);
  return [text, ...output, advice].filter(Boolean).join('\n');
}

function reportedPage(page: PageComparison, findings: readonly JudgedFinding[]): RehearsedPage {
  const { visit, candidate, live } = page;
  const rule = findings.find(({ pages }) => pages?.includes(page))?.rule;
  return {
    path: maskPath(visit.path),
    ...(visit.website !== undefined && { website: visit.website }),
    isLoggedIn: visit.login !== undefined,
    before: live?.tries ? live.status : visit.status,
    after: candidate.status,
    ...(rule !== undefined && { rule }),
  };
}
