// Combines the findings of the rules into one verdict and its report. Pure.

import type { ReplayedBuilds, ReplaySummary } from '@idunn/authority';
import { asking, type Outcome, ok, type Refusal, refusal, refused, unanswered } from '@idunn/kernel';
import { MARKS } from '@idunn/kernel/messages';
import type { RehearsalReport, RehearsedPage } from '@idunn/schemas';
import { coverageOf, type ReplayCoverage } from './coverage.ts';
import { maskPath } from './mask.ts';
import { overrideOf } from './override.ts';
import { classifyPage } from './rules/errors.ts';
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
  const isLifted = ({ questions }: RuleFinding): boolean =>
    questions === undefined ? isForced : unanswered(questions, deployment?.request.accept).length === 0;
  const standing = stops.filter((stop) => !isLifted(stop));
  const coverage = coverageOf(observed, whyNoRequests);
  // A suspicion that the live version could not settle gives no finding, and must not pass for a clean result.
  const doubt =
    findings.length === 0 && observed.whyNoLive && `the live version was not compared: ${observed.whyNoLive}`;
  const summary = [coverage.text, ...judged.map(({ covered }) => covered), doubt].filter(Boolean).join('; ');
  const report: RehearsalReport = {
    summary,
    verdict:
      standing.length > 0 ? 'stopped' : stops.length > 0 ? 'overridden' : findings.length > 0 ? 'warned' : 'passed',
    findings: findings.map((finding) => {
      const { rule, text, lastLines = [] } = finding;
      return { rule, severity: isStop(finding) ? 'stop' : 'warning', text, ...(lastLines.length > 0 && { lastLines }) };
    }),
    pages: observed.pages.filter(isReported).map((page) => reportedPage(page, findings)),
    counts: judged.flatMap(({ counts = [] }) => counts),
  };

  const [first, ...further] = standing;
  if (first !== undefined) {
    // A version that is broken anyway is not worth a question. That comes once the operator has overridden the rest.
    const why = standing.every(({ questions }) => questions !== undefined)
      ? askAbout([first, ...further], observed.target, deployment)
      : refusalOf(observed.target, [first, ...further], coverage, deployment);
    return { report, outcome: refused(why) };
  }
  const { tried, hasFailedAlike } = coverage;
  const facts = { ...(tried > 0 && { tried }), ...(hasFailedAlike && { hasFailedAlike }) };
  return { report, outcome: ok({ note: summary, warnings: findings.map(warningOf), ...facts }) };
}

const isStop = ({ severity, warnsWithout }: JudgedFinding): boolean => severity === 'stop' && warnsWithout === null;

type Stops = readonly [RuleFinding, ...RuleFinding[]];

const adviceOn = ([first]: Stops, target: string, deployment: Stakes['deployment']): string =>
  [
    first.remedy,
    first.hint,
    deployment && `idunn inspect ${deployment.transaction} shows all that the rehearsal saw.`,
    deployment?.lastCommit &&
      `${target} stays down. ` +
        `idunn rollback ${target} --to ${deployment.lastCommit.slice(0, 12)} starts its last version.`,
  ]
    .filter(Boolean)
    .join(' ');

function askAbout(stops: Stops, target: string, deployment: Stakes['deployment']): Refusal {
  const questions = stops.flatMap((stop) => unanswered(stop.questions ?? [], deployment?.request.accept));
  return asking('rehearsal-failed', questions, { otherwise: adviceOn(stops, target, deployment) });
}

function refusalOf(
  target: string,
  stops: Stops,
  { tried, failed }: ReplayCoverage,
  deployment: Stakes['deployment'],
): Refusal {
  const [first] = stops;
  const override = deployment && overrideOf(target, deployment);
  const remedy = [adviceOn(stops, target, deployment), override?.advice];
  const lastLines = [...(stops.find((stop) => stop.lastLines?.length)?.lastLines ?? [])];
  const detail = {
    ...first.detail,
    ...(lastLines.length > 0 && { lastLines }),
    ...(failed > 0 && { requests: { tried, failed } }),
    ...(override?.options && { override: override.options }),
  };
  const reason = stops.map(({ text }) => text).join('\n');
  return refusal('rehearsal-failed', reason, { remedy: remedy.filter(Boolean).join(' '), detail });
}

function warningOf({ severity, text, lastLines = [], hint, warnsWithout, questions }: JudgedFinding): string {
  const whyNoStop =
    warnsWithout === null
      ? `Without ${questions ? '--accept' : '--deploy-anyway'}, this would have stopped the deployment.`
      : `To stop such a deployment, set ${warnsWithout} = "stop" under [rehearsal] in the binding.`;
  const advice = [severity === 'stop' && whyNoStop, hint].filter(Boolean).join(' ');
  const output = lastLines.map((line) => `  | ${line.slice(0, LINE_CHARACTERS)}`);
  return [text, ...output, advice].filter(Boolean).join('\n');
}

/** A public request that is turned away may have had cookies when it was logged, so that status compares nothing. */
const isReported = (page: PageComparison): boolean =>
  page.candidate.tries > 0 && ((page.live ?? page.visit.login) !== undefined || classifyPage(page) !== 'turnedAway');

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
