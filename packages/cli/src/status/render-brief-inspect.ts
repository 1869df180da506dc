import type { DossierAnswer, Inspect, Inspected, OutcomeNameAnswer, TransactionAnswer } from '@idunn/client';
import { notesOf } from '@idunn/client/steps';
import { healthOf, IMAGE, programOf, startOf, wordOf } from '../deploy/render-plan.ts';
import { migrationLabel, migrationText } from '../follow/migration.ts';
import { warningLines } from '../follow/outcome.ts';
import { fold, noProgress } from '../follow/progress.ts';
import { requestLines, seconds, shortCommit } from '../follow/stage-outcome.ts';
import { waitLines } from '../follow/waits.ts';
import { type SectionRow, section } from '../history/dossier.ts';
import { ago, dateTimeOf, short } from '../render/format.ts';
import { renderRefusal } from '../render/refusal.ts';
import type { Style } from '../render/style.ts';
import { renderRollout } from '../rollouts/render.ts';
import { type BriefOptions, operationName, renderBriefTarget } from './render-brief.ts';
import { renderReport } from './render-report.ts';

/** The brief output of `idunn inspect`: the subject's state or outcome, its build, and how the build starts. */
export function renderBriefInspect(answer: Inspect, options: BriefOptions): string[] {
  const { kind, value, dossier, staged } = answer as Inspect & Inspected;
  const { style } = options;
  const failure = kind === 'target' ? value.failed?.refusal : kind === 'transaction' ? value.result?.refusal : null;
  return [
    ...(kind === 'target' ? renderBriefTarget(value, options) : []),
    ...(kind === 'transaction' ? operationLines(value, dossier !== null, options) : []),
    ...(staged === undefined ? [] : ['', ...renderRollout({ ...staged, refusal: null }, style)]),
    ...(failure ? ['', ...renderRefusal(failure, style, kind === 'target' ? value.target : undefined)] : []),
    ...(kind === 'transaction' ? renderReport(value.report, style) : []),
    ...(dossier === null ? [] : buildLines(dossier, kind === 'target' ? 'Live build' : 'Build', style)),
    '',
    style.dim('--verbose shows every detail'),
  ];
}

const OUTCOME_TEXTS: Partial<Record<OutcomeNameAnswer, string>> = {
  admitted: 'went live',
  restored: 'was live again',
  rejected: 'refused',
  aborted: 'failed',
  'rolled-back': 'failed, and was rolled back',
  'operator-required': 'could neither finish nor roll back',
};

function operationLines(transaction: TransactionAnswer, isBuilt: boolean, { nowMs, style }: BriefOptions): string[] {
  const { id, kind, target, actor, reason, since, phases, migration, waitingOn } = transaction;
  const start = { ...noProgress(target, id), stageHistory: { stages: [], migrates: migration !== undefined } };
  const { stageHistory, outcome } = fold(start, { kind: 'snapshot', transaction });
  const step = outcome === null ? stageHistory.stages.at(-1)?.name : stageHistory.failed?.stage;
  // Name the step only if it is certain. The record does not distinguish the build from the steps that follow it, or a
  // migration from the start.
  const isSure = kind === 'deploy' && step !== undefined && step !== 'migrate' && !(step === 'build' && isBuilt);
  const when = ago(phases[0]?.at ?? since, nowMs);
  const ended = outcome && `${OUTCOME_TEXTS[outcome.outcome] ?? outcome.outcome} after ${seconds(outcome.durationMs)}`;
  return [
    `${style.bold(target)}  ${operationName(kind)} by ${actor}, ${when}  ${style.dim(id)}`,
    ...[
      style.bold(`${ended ?? 'in progress'}${isSure ? `, at "${step}"` : ''}`),
      ...(reason === undefined ? [] : [`reason: ${reason}`]),
      ...notesOf(phases).map(({ note }) => note),
      ...(migration === undefined ? [] : [`${migrationLabel(migration, 'migrate')}: ${migrationText(migration)}`]),
      ...waitLines(waitingOn, nowMs, style),
    ].map((line) => `  ${line}`),
    ...(outcome === null ? [] : [...requestLines(outcome, style), ...warningLines(outcome, style)]),
  ];
}

function buildLines({ plan, release, sealedAt, process }: DossierAnswer, title: string, style: Style): string[] {
  const { source, steps, launch, state } = plan;
  const built: SectionRow[] = [
    source.origin === IMAGE ? ['image', source.ref] : ['commit', shortCommit(source.commit)],
    ['build', `${short(release.build)}, installed ${dateTimeOf(sealedAt)}`],
    ...((plan.prebuilt ?? plan.package) ? [] : steps.map(({ argv }): SectionRow => ['step', argv.join(' ')])),
  ];
  const isAltered =
    (process?.executable ?? release.executableDigest) !== release.executableDigest ||
    (process?.entry ?? release.entry?.digest) !== release.entry?.digest;
  const started: SectionRow[] = [
    ['program', programOf(launch)],
    ['arguments', launch.args.map(wordOf).join(' ')],
    ['variables', Object.keys(launch.environment).join(', ')],
    ['health check', healthOf(plan)],
    ['switch', startOf(plan)],
    ['data', state?.root ?? ''],
    ['process', process?.observed === 'seen' ? `pid ${process.pid}` : ''],
    ['changed', isAltered ? style.bad(`what runs differs from the build; run idunn verify ${plan.target}`) : ''],
  ];
  return [
    ...section(title, built, style),
    ...section(
      'Start',
      started.filter(([, text]) => text !== ''),
      style,
    ),
  ];
}
