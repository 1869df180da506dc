import type { BatchAnswer, BatchTarget, Followed, RefusalAnswer } from '@idunn/client';
import { mayHaveRun } from '@idunn/client/database-words';
import type { Environment, TextOutput } from '../edge/environment.ts';
import { liveArea } from '../follow/live-area.ts';
import { renderOutcome } from '../follow/outcome.ts';
import { unmeasured } from '../follow/outcome-line.ts';
import { renderWait } from '../follow/phases.ts';
import type { TransactionProgress } from '../follow/progress.ts';
import { type Reporter, type ReportKind, reporterFor, showsStages } from '../follow/reporter.ts';
import { noteLines, stageOutcome } from '../follow/stage-outcome.ts';
import { printJson, printLines } from '../render/print.ts';
import { renderRefusal } from '../render/refusal.ts';
import { type Style, styleOf } from '../render/style.ts';
import { fit, pad, table } from '../render/table.ts';
import { batchHead, closingSentence, isWell, outcomeWord, renderOrder, targetRow } from './render.ts';

export interface BatchReporter {
  show(batch: BatchAnswer): void;
  /** Handles an event. Returns whether the target's transaction has its outcome. */
  told(target: string, followed: Followed): boolean;
  /** Prints a target's outcome, unless its transaction already has. */
  ended(one: BatchTarget): void;
  lost(refusal: RefusalAnswer | null): void;
  end(): void;
}

const FRAME_MS = 100;
const DEFAULT_ROWS = 24;

/**
 * Reports a batch's progress. Each of its transactions gets the reporter of a single command. JSON output passes
 * through unchanged, and plain lines are prefixed with their target's name.
 */
export function batchReporter(kind: ReportKind, environment: Environment, first: BatchAnswer): BatchReporter {
  const { out } = environment;
  const style = styleOf(environment, out);
  const reporters = new Map<string, Reporter>();
  const reported = new Set<string>();
  const width = Math.max(...first.targets.map(({ target }) => target.length));
  let [batch, frame] = [first, 0];
  const area = liveArea(out);
  const isLive = kind === 'live' || kind === 'stages';
  let lost: RefusalAnswer | null = null;

  const outOf = (target: string): TextOutput => ({
    terminal: out.terminal,
    columns: out.columns - width - 3,
    write: (text) => void (isLive || out.write(text.replaceAll(/^(?=.)/gm, `${pad(target, width)} | `))),
  });

  const reporterOf = (name: string): Reporter => {
    const known = reporters.get(name);
    if (known !== undefined) return known;
    const entry = batch.targets.find(({ target }) => target === name);
    const output = kind === 'json' ? environment : { ...environment, out: outOf(name) };
    const reporter = reporterFor(isLive ? 'plain' : kind, output, name, entry?.transaction ?? '', entry?.kind);
    reporters.set(name, reporter);
    return reporter;
  };

  const draw = (rows: number): void => {
    const nowMs = environment.nowMs();
    const lostLines = renderWait({ wait: null, lost }, style);
    const shown = visibleTargets(batch.targets, rows - lostLines.length - 2);
    const cells = shown.map((entry) =>
      targetRow(
        entry,
        batch,
        { nowMs, frame, progress: reporters.get(entry.target)?.progress, inStages: kind === 'stages' },
        style,
      ),
    );
    const lines = [...table(cells), ...hiddenSummary(batch.targets, shown, style), ...lostLines];
    area.draw(lines.map((line) => fit(line.trimEnd(), out.columns - 1)));
  };

  if (kind !== 'json') {
    const order = renderOrder(isLive ? [] : first.targets, first.reused, style);
    printLines(out, [batchHead(first, environment.nowMs(), style), ...order]);
  }
  const nextFrame = (): void => {
    frame += 1;
    draw(out.rows ?? DEFAULT_ROWS);
  };
  const stopFrames = isLive ? environment.every(FRAME_MS, nextFrame) : null;
  return {
    show(next) {
      batch = next;
    },
    told(target, followed) {
      const reporter = reporterOf(target);
      reporter.told(followed);
      if (reporter.progress.outcome !== null) reported.add(target);
      return reported.has(target);
    },
    ended({ target, transaction, outcome, refusal }) {
      if (reported.has(target) || outcome === null) return;
      reported.add(target);
      const left = transaction === null ? ' was left as it is' : '';
      const line = unmeasured({ target, transaction, outcome, refusal }, environment.nowMs());
      if (kind === 'json') printJson(environment, { ...line, batch: batch.id });
      else {
        const word = outcomeWord(outcome, showsStages(kind));
        printLines(outOf(target), [`${word}: ${target}${left}.`, ...refusalLines(refusal, style)]);
      }
    },
    lost(refusal) {
      if (!isLive && kind !== 'json' && lost === null)
        printLines(out, renderWait({ wait: null, lost: refusal }, style));
      lost = refusal;
    },
    end() {
      stopFrames?.();
      for (const reporter of reporters.values()) reporter.end();
      if (isLive) {
        draw(Number.POSITIVE_INFINITY);
        // A skipped or cancelled target already shows its whole reason in its row.
        for (const one of batch.targets.filter(({ outcome }) => !/^(?:null|skipped|cancelled)$/.test(`${outcome}`))) {
          const lines = closingLines(one, reporters.get(one.target)?.progress, kind, style);
          if (lines.length > 0) printLines(out, ['', ...lines]);
        }
      }
      if (kind === 'json' || batch.state !== 'ended') return;
      const failedRequests = [...reporters.values()].reduce((sum, { progress }) => sum + failedIn(progress), 0);
      // Print the reason for a missed schedule here, because the transaction records only that it was cancelled.
      const late = batch.targets.find((one) => one.transaction !== null && one.refusal?.code === 'schedule-missed');
      printLines(out, [
        ...refusalLines(late?.refusal ?? null, style),
        closingSentence(batch, style, showsStages(kind), failedRequests),
      ]);
    },
  };
}

const failedIn = ({ outcome }: TransactionProgress): number => outcome?.requests.failed ?? 0;

/** The lines that do not fit in a target's row: a failure, failed requests, or a warning. */
function closingLines(entry: BatchTarget, progress: TransactionProgress | undefined, kind: ReportKind, style: Style) {
  if (!progress?.outcome) return isWell(entry) ? [] : [`${entry.target}:`, ...refusalLines(entry.refusal, style)];
  const isClean = isWell(entry) && failedIn(progress) === 0 && !('warnings' in progress.outcome);
  if (kind !== 'stages')
    return isClean ? [] : renderOutcome(progress.outcome, style, entry.kind, mayHaveRun(progress.phases));
  const warnings = noteLines(progress, style, 'warnings');
  return isClean && warnings.length === 0 ? [] : [...stageOutcome(progress, style), ...warnings];
}

const refusalLines = (refusal: RefusalAnswer | null, style: Style): string[] =>
  refusal === null ? [] : renderRefusal(refusal, style);

/** Chooses the targets that fit into `rows` rows: running ones first, then failed, then waiting. */
function visibleTargets(targets: readonly BatchTarget[], rows: number): readonly BatchTarget[] {
  if (targets.length <= rows) return targets;
  const rank = (one: BatchTarget): number => (one.state === 'running' ? 0 : isWell(one) ? 3 : one.outcome ? 1 : 2);
  const chosen = new Set(targets.toSorted((a, b) => rank(a) - rank(b)).slice(0, Math.max(1, rows - 1)));
  return targets.filter((one) => chosen.has(one));
}

function hiddenSummary(targets: readonly BatchTarget[], shown: readonly BatchTarget[], style: Style): string[] {
  const hidden = Map.groupBy(
    shown === targets ? [] : targets.filter((one) => !shown.includes(one)),
    (one) => one.outcome ?? one.state,
  );
  const counts = [...hidden].map(([state, all]) => `${all.length} ${state}`);
  return counts.length === 0 ? [] : [style.dim(`    and ${counts.join(', ')}`)];
}
