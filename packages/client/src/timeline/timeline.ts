import type { History, HistoryEntryAnswer } from '@idunn/schemas';
import type { Answer } from '@idunn/schemas/answer';
import { OBSERVER } from '../fleet/observer-target.ts';
import { bodyOf, happeningsOf, keyOf, objectIn, text } from '../happenings.ts';
import { nameOfActor } from '../without-ids.ts';
import { type Description, describe } from './describe.ts';

export { nameOfActor, withoutIds } from '../without-ids.ts';
export { operationTitle } from './describe.ts';

/** One thing that happened, in the words of the page and the terminal. */
export interface TimelineEntry extends Description {
  readonly sequence: number;
  /** When it happened. For a finished operation, this is the time at which it ended. */
  readonly at: string;
  /** `null` if it concerns all services. */
  readonly service: string | null;
  readonly who: string;
  readonly reason: string;
  /** When the next deployment or rollback went live. */
  readonly replacedAtMs?: number | undefined;
  readonly commitSubject?: string | undefined;
}

const HOUSEKEEPING =
  /^(?:transaction|link|session)\.(?!outcome|opened)|^target\.admitted|^backup\.deleted|\.(?:waiting|collected)$/;
const OF_EVERY_SERVICE = /^(?:freeze|hold|upgrade|fleet)\./;
/** The timeline needs the entries of these phases, because they name the commit or say what was tried. */
const TELLING_PHASES = /^(?:planned|sealed|expected-published|flipping)$/;
const ONE_REQUEST_MS = 5_000;
const LIMITS = { entries: 1_000, pages: 20 } as const;

/** Whether the timeline of one subject, or of all, needs this entry. */
export function isOnTimeline(
  { kind, subject, actor, body }: Pick<HistoryEntryAnswer, 'kind' | 'subject' | 'actor'> & { readonly body: unknown },
  of?: string,
): boolean {
  const { phase, commit, outcome, replica, code } = objectIn(body);
  // The observer appears only on its own timeline. One subject's timeline also shows events that affect every service.
  if (subject !== of && (subject === OBSERVER || (of !== undefined && !OF_EVERY_SERVICE.test(kind)))) return false;
  if (kind === 'transaction.phase') return commit !== undefined || TELLING_PHASES.test(text(phase));
  // Skip this incident, because the failed deployment has its own entry.
  if (code === 'deployment-failed') return false;
  if (kind === 'batch.accepted') return subject === of;
  // The first replica's entry stands for the others.
  if (kind === 'command.accepted') return replica === undefined && !subject.includes('~');
  return !HOUSEKEEPING.test(kind) && !(kind === 'job.ended' && actor === 'schedule' && outcome === 'succeeded');
}

/** Builds the timeline, newest first. Omits any happening that began before the oldest of the given entries. */
export function timelineOf(history: Pick<History, 'entries' | 'commitSubjects'>, of?: string): TimelineEntry[] {
  const entries = history.entries.filter((entry) => isOnTimeline(entry, of)).filter(isOwnAct);
  // A backup that a deployment took gets no entry, because it is one of that deployment's steps.
  const stepBackups = new Set(entries.flatMap((entry) => objectIn(bodyOf(entry)['migration'])['backup'] ?? []));
  const all = [...Map.groupBy(entries, keyOf).values()].flatMap((group): TimelineEntry[] => {
    const [happening] = happeningsOf(group);
    const first = group.at(-1);
    if (happening === undefined || first === undefined) return [];
    const description = describe(first, group, happening);
    if (stepBackups.has(description.backup ?? '')) return [];
    const { at, sequence } = group.find(({ kind }) => kind === 'transaction.outcome') ?? first;
    const { subject, who, why: reason } = happening;
    const service = /^(?:_|batch:)/.test(subject) ? null : subject.replace(/~\d+$/, '');
    const commitSubject = history.commitSubjects?.[description.commit ?? ''];
    return [{ sequence, at, service, who: nameOfActor(who), reason, commitSubject, ...description }];
  });
  return withReplacementTimes(mergeRepeats(all.toSorted((a, b) => b.sequence - a.sequence)));
}

function withReplacementTimes(newestFirst: readonly TimelineEntry[]): TimelineEntry[] {
  const nextLiveMs = new Map<string | null, number>();
  return newestFirst.map((entry) => {
    const replacedAtMs = nextLiveMs.get(entry.service);
    if (entry.liveAtMs !== undefined) nextLiveMs.set(entry.service, entry.liveAtMs);
    return { ...entry, replacedAtMs };
  });
}

/** Whether this entry was the latest deployment or rollback at that time. */
export const wasLiveAt = ({ liveAtMs = Infinity, replacedAtMs = Infinity }: TimelineEntry, at: string): boolean =>
  liveAtMs <= Date.parse(at) && Date.parse(at) <= replacedAtMs;

/**
 * Returns false for a `secret.set` entry that only stored a variable's value, because the variable has its own entry
 * just after it. `all` is newest first.
 */
function isOwnAct(entry: HistoryEntryAnswer, index: number, all: readonly HistoryEntryAnswer[]): boolean {
  if (entry.kind !== 'secret.set') return true;
  const soonAfter = all.slice(0, index).filter(({ atMs }) => atMs - entry.atMs < ONE_REQUEST_MS);
  return !soonAfter.some((one) => one.subject === entry.subject && bodyOf(one)['secret'] === bodyOf(entry)['name']);
}

/**
 * Returns the newest deployment or rollback that changes the code, if it failed. A later restart or change of settings
 * does not clear that failure.
 */
export function openFailureIn(entries: readonly TimelineEntry[]): TimelineEntry | undefined {
  const last = entries.find(({ commit, isOfSettings, tone }) => commit && !isOfSettings && tone !== 'plain');
  return last?.tone === 'bad' ? last : undefined;
}

/** Merges events that Idunn repeats by itself, such as hourly backups or a crash loop's restarts, into one entry. */
function mergeRepeats(all: readonly TimelineEntry[]): TimelineEntry[] {
  let stretch = 0;
  const runs = Map.groupBy(all, ({ who, service, title, tone, commit, reason, liveAtMs }) => {
    const isRoutine = (who === 'Idunn' || who === 'schedule') && liveAtMs === undefined;
    return isRoutine ? JSON.stringify([stretch, service, title, tone, commit, reason]) : ++stretch;
  });
  return [...runs.values()].flatMap((run) =>
    run.slice(0, 1).map((one) => (run.length === 1 ? one : { ...one, title: `${one.title} (${run.length} times)` })),
  );
}

export const commitText = ({ commit = '', commitSubject = '' }: Partial<TimelineEntry>): string =>
  `${commit.replace('sha256:', '').slice(0, 7)} ${commitSubject}`.trim();

/**
 * Reads older and older pages of the history until `isEnough` is true, the page limit is reached or the history ends.
 * The result's `next` is `null` if the history has ended.
 */
export async function readUntil(
  read: (page: { limit: number; before?: number }) => Promise<Answer<History>>,
  isEnough: (history: History) => boolean,
  limit: number = LIMITS.entries,
): Promise<Answer<History>> {
  let all: History | undefined;
  for (let pages = 1; ; pages++) {
    const before = all?.next ?? undefined;
    const page = await read({ limit, ...(before !== undefined && { before }) });
    if (!page.ok) return page;
    // An older daemon ignores `before` and returns the first page again.
    const older = page.value.entries.filter(({ sequence }) => before === undefined || sequence < before);
    const { next = older[limit - 1]?.sequence ?? null } = page.value;
    const commitSubjects = { ...all?.commitSubjects, ...page.value.commitSubjects };
    all = { ...page.value, entries: [...(all?.entries ?? []), ...older], commitSubjects, next };
    if (next === null || pages === LIMITS.pages || isEnough(all)) return { ok: true, value: all };
  }
}
