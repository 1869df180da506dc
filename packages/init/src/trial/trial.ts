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
  /** `isNeeded`: without it the app would fail, lose data or be unsafe. */
  readonly corrections: readonly (TrialCorrection & { readonly isNeeded: boolean })[];
  /** The findings of the last start, which had exactly these corrections. */
  readonly findings: readonly TrialFinding[];
  /** The variables that the operator must give. */
  readonly asked: readonly Pick<AskedVariable, 'name' | 'isSecret'>[];
  /** The servers that it ran without. */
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
  let kept: readonly Tried[] = [];
  const start = async (added: readonly Tried[]): Promise<Answer<Judged>> => {
    starts += 1;
    const all = [...kept, ...added];
    const text = patchedRecipe(recipe, all);
    const from = { recipe: readable(text), facts };
    const request = { recipe: text, variables: trialVariables(all), paths: USUAL_HEALTH_PATHS };
    const seen = await startOnce(
      { ...request, commands: settingsCommands(from) },
      added.map(({ change }) => change),
    );
    return seen.ok ? answered({ seen: seen.value, findings: findingsOf({ ...from, seen: seen.value }) }) : seen;
  };
  const first = await start([]);
  if (!first.ok) return first;
  let [last, isExact, atOnce] = [first.value, true, Infinity];
  const spent = new Set<string>();
  const keyOf = ({ id, change }: Pick<Tried, 'id' | 'change'>): string => `${id}: ${change}`;
  const mayStart = (): boolean => starts < STARTS_LIMIT;
  while (mayStart()) {
    const added = last.findings
      .flatMap(({ id, kind, what, attempts = [] }) => {
        const attempt = attempts.find(({ change }) => !spent.has(keyOf({ id, change })));
        return attempt === undefined
          ? []
          : [{ ...attempt, id, what, isNeeded: kind !== 'hint' || id.startsWith('variable ') }];
      })
      .filter((one, at, all) => !all.slice(0, at).some((other) => clash(one, other)))
      .slice(0, atOnce);
    if (added.length === 0) break;
    const next = await start(added);
    if (!next.ok && !isAboutFiles(next.refusal.code)) return next;
    const isWorse = !next.ok || progressOf(next.value.seen) < progressOf(last.seen);
    const step = next.ok && !isBuilt(next.value.seen) && added.find(({ id }) => id.startsWith('step '));
    if (step) spent.add(keyOf(step));
    // It is not known which of several attempts did harm, so each gets a start of its own.
    else if (isWorse && added.length > 1) atOnce = 1;
    else for (const one of added) spent.add(keyOf(one));
    if (!next.ok || isWorse) continue;
    const helped = added.filter((one) => next.value.findings.every(({ id }) => id !== one.id));
    if (helped.length === 0) continue;
    [kept, last, isExact] = [[...kept, ...helped], next.value, helped.length === added.length];
  }
  const final = isExact ? answered(last) : await start([]);
  if (!final.ok) return final;
  const { seen, findings } = final.value;
  const required = kept.flatMap(({ edits }) => edits.flatMap((edit) => (edit.kind === 'asked' ? edit.name : [])));
  const resorts = findings.flatMap(({ what, lastResort }) =>
    lastResort ? { ...lastResort, what, isNeeded: true } : [],
  );
  return answered({
    commit: seen.commit,
    starts,
    corrections: [...kept, ...resorts],
    findings: findings
      .filter(({ kind }) => kind !== 'hint')
      .map((one) => (one.lastResort ? { id: one.id, kind: 'question', ...one.lastResort.cost } : one)),
    asked: [...new Set([...required, ...seen.placeholders])].map((name) => ({ name, isSecret: holdsSecret(name) })),
    untried: untriedServers(seen),
    buildFailure: seen.buildFailure,
  });
}

/** Whether the attempted edits may have caused a refusal. Any other, such as a lost daemon, ends the trial. */
const isAboutFiles = (code: string): boolean => !/^(?:daemon-|host-|try-|interrupted)/.test(code);

/** Parses the recipe. Invalid TOML gives an empty one, because the daemon reports that error with its line. */
function readable(text: string): TriedRecipe {
  try {
    return withDefaults(parse(text)).value as unknown as TriedRecipe;
  } catch {
    return { target: '' };
  }
}
