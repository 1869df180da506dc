import { isDeepStrictEqual as isSame } from 'node:util';
import { withDefaults } from '@idunn/kernel/defaults';
import type { TrialObservation, TryRequest } from '@idunn/schemas';
import { type Answer, answered } from '@idunn/schemas/answer';
import { parse } from 'smol-toml';
import { holdsSecret } from '../asked.ts';
import type { AskedVariable } from '../model.ts';
import { messageFindings } from './messages.ts';
import { hasAnswered, hasFailed, type TrialFinding, type TrialStart, type TriedRecipe } from './model.ts';
import { pageFindings, USUAL_HEALTH_PATHS } from './pages.ts';
import { patchedRecipe, type TrialCorrection, trialVariables } from './patch.ts';
import { portFindings } from './port.ts';
import { runFindings } from './runs.ts';
import { serverFindings, untriedServers } from './servers.ts';
import { settingsCommands, settingsFindings } from './settings.ts';
import { writeFindings } from './writes.ts';

/** An app that names one missing variable at a time needs a start for each. */
const STARTS_LIMIT = 16;

/** Builds and starts once. `trying` says what is new in this start. */
export type StartOnce = (
  request: Omit<TryRequest, 'target' | 'ref'>,
  trying: readonly string[],
) => Promise<Answer<TrialObservation>>;

export interface TrialResult {
  readonly commit: string;
  readonly starts: number;
  /** A correction has `isNeeded` if the app would fail, lose data or be unsafe without it. */
  readonly corrections: readonly (TrialCorrection & { readonly isNeeded: boolean })[];
  /** The findings of the last start, which had exactly these corrections. */
  readonly findings: readonly TrialFinding[];
  /** The variables that the operator must give. */
  readonly asked: readonly Pick<AskedVariable, 'name' | 'isSecret'>[];
  /** The servers that the app had to run without. */
  readonly untried: readonly string[];
  readonly buildFailure?: TrialObservation['buildFailure'];
}

/** Ids of the findings that a deployment would not notice: lost data and unsafe settings. */
const UNNOTICED = /^(?:writes |debug$|public key$)/;
/**
 * Refusal codes meaning that this machine, caller or daemon can never run a trial. After any other refusal, the next
 * `up` may try again.
 */
export const NO_TRIAL_HERE = /^(?:feature-not-yet-supported|operator-only|request-invalid|sandbox-|bubblewrap-)/;

export const unsafeIn = ({ findings }: TrialResult): readonly TrialFinding[] =>
  findings.filter(({ kind, id }) => kind === 'fault' && UNNOTICED.test(id));

type Tried = TrialResult['corrections'][number] & { readonly id: string };
type Judged = { readonly seen: TrialObservation; readonly findings: readonly TrialFinding[] };

const isBuilt = ({ runs }: TrialObservation): boolean => !runs.some((run) => run.kind === 'build' && hasFailed(run));

function findingsOf(start: TrialStart): readonly TrialFinding[] {
  // After a failed build, no corrections are proposed: none can fix a build, and each would repeat it.
  if (!isBuilt(start.seen)) return runFindings(start);
  const judges = [portFindings, messageFindings, serverFindings, writeFindings, pageFindings, runFindings];
  // An app that cannot start cannot tell its settings either.
  return [...judges, ...(hasAnswered(start.seen) ? [settingsFindings] : [])].flatMap((judge) => judge(start));
}

/**
 * Whether two attempts would add different tables under one name. The second then waits for the next start, where it
 * gets another name.
 */
const clash = (one: Tried, other: Tried): boolean =>
  one.edits.some((a) =>
    other.edits.some((b) => a.kind === 'table' && b.kind === 'table' && a.section === b.section && !isSame(a, b)),
  );

/** How far a start got. An attempt that lowers this has done harm. */
const progressOf = (seen: TrialObservation): number => (hasAnswered(seen) ? 2 : isBuilt(seen) ? 1 : 0);

/** Starts the app, tries a correction for each finding, and keeps those after which the finding is gone. */
export async function runTrial(
  recipe: string,
  facts: TrialStart['facts'],
  startOnce: StartOnce,
): Promise<Answer<TrialResult>> {
  let starts = 0;
  let accepted: readonly Tried[] = [];
  const start = async (added: readonly Tried[]): Promise<Answer<Judged>> => {
    starts += 1;
    const corrections = [...accepted, ...added];
    const text = patchedRecipe(recipe, corrections);
    const inputs = { recipe: parseOrEmpty(text), facts };
    const request = { recipe: text, variables: trialVariables(corrections), paths: USUAL_HEALTH_PATHS };
    const seen = await startOnce(
      { ...request, commands: settingsCommands(inputs) },
      added.map(({ change }) => change),
    );
    return seen.ok ? answered({ seen: seen.value, findings: findingsOf({ ...inputs, seen: seen.value }) }) : seen;
  };

  const first = await start([]);
  if (!first.ok) return first;
  // `isExact` says that `best` ran with exactly the accepted corrections. If it did not, a final start is needed.
  let [best, isExact, attemptsPerStart] = [first.value, true, Infinity];
  const triedKeys = new Set<string>();
  const keyOf = ({ id, change }: Pick<Tried, 'id' | 'change'>): string => `${id}: ${change}`;
  const mayStart = (): boolean => starts < STARTS_LIMIT;
  while (mayStart()) {
    const added = best.findings
      .flatMap(({ id, kind, what, attempts = [] }) => {
        const attempt = attempts.find(({ change }) => !triedKeys.has(keyOf({ id, change })));
        return attempt === undefined
          ? []
          : [{ ...attempt, id, what, isNeeded: kind !== 'hint' || id.startsWith('variable ') }];
      })
      .filter((attempt, at, candidates) => !candidates.slice(0, at).some((other) => clash(attempt, other)))
      .slice(0, attemptsPerStart);
    if (added.length === 0) break;

    const next = await start(added);
    if (!next.ok && !isAboutFiles(next.refusal.code)) return next;
    const isWorse = !next.ok || progressOf(next.value.seen) < progressOf(best.seen);
    // If the build broke and an attempt concerned a build step, only that attempt is given up.
    const failedStep = next.ok && !isBuilt(next.value.seen) && added.find(({ id }) => id.startsWith('step '));
    if (failedStep) triedKeys.add(keyOf(failedStep));
    // It is not known which of several attempts did harm, so each gets a start of its own.
    else if (isWorse && added.length > 1) attemptsPerStart = 1;
    else for (const attempt of added) triedKeys.add(keyOf(attempt));
    if (!next.ok || isWorse) continue;

    const helped = added.filter((attempt) => next.value.findings.every(({ id }) => id !== attempt.id));
    if (helped.length === 0) continue;
    [accepted, best, isExact] = [[...accepted, ...helped], next.value, helped.length === added.length];
  }

  const final = isExact ? answered(best) : await start([]);
  if (!final.ok) return final;
  const { seen, findings } = final.value;
  const required = accepted.flatMap(({ edits }) => edits.flatMap((edit) => (edit.kind === 'asked' ? edit.name : [])));
  const resorts = findings.flatMap(({ what, lastResort }) =>
    lastResort ? { ...lastResort, what, isNeeded: true } : [],
  );
  return answered({
    commit: seen.commit,
    starts,
    corrections: [...accepted, ...resorts],
    findings: findings
      .filter(({ kind }) => kind !== 'hint')
      .map((finding) =>
        finding.lastResort ? { id: finding.id, kind: 'question', ...finding.lastResort.cost } : finding,
      ),
    asked: [...new Set([...required, ...seen.placeholders])].map((name) => ({ name, isSecret: holdsSecret(name) })),
    untried: untriedServers(seen),
    buildFailure: seen.buildFailure,
  });
}

/** Whether the attempted edits may have caused a refusal. Any other, such as a lost daemon, ends the trial. */
const isAboutFiles = (code: string): boolean => !/^(?:daemon-|host-|try-|interrupted)/.test(code);

/** Parses the recipe. Invalid TOML gives an empty one, because the daemon reports that error with its line. */
function parseOrEmpty(text: string): TriedRecipe {
  try {
    return withDefaults(parse(text)).value as unknown as TriedRecipe;
  } catch {
    return { target: '' };
  }
}
