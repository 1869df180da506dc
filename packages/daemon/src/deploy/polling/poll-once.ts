import {
  admissionsOf,
  type Command,
  flipsOf,
  isStopped,
  keyOf,
  POLL_ACTOR,
  releaseUp,
  servedSite,
  sleepingArrivalOf,
  type TargetRecord,
} from '@idunn/authority';
import { type Binding, type ChangedPath, isWatched, watchPatternsOf } from '@idunn/config';
import { type Clock, type Ids, type Outcome, ok, type RecordStore, refusal, refused, risingId } from '@idunn/kernel';
import { keyOfPoll, type PollRecord, pollSchema, SEEN_LIMIT, type SkippedPush, skipIn, withSkip } from './record.ts';

/** A commit that may be deployed once more, because the rollback with the operation id `after` was a mistake. */
export interface PollRetry {
  readonly commit: string;
  readonly after: string;
}

export interface PollDeps {
  readonly store: Pick<RecordStore, 'get' | 'commit'>;
  readonly ids: Ids;
  readonly clock: Clock;
  readonly retryOf?: (target: string) => PollRetry | undefined;
  head(binding: Binding, signal: AbortSignal): Promise<Outcome<string>>;
  /** Compares two commits that `head` has fetched. */
  changes(binding: Binding, from: string, to: string, signal: AbortSignal): Promise<Outcome<readonly ChangedPath[]>>;
  /** Submits with the same checks as an operator's `up`. */
  submit(command: Command, signal: AbortSignal): Promise<Outcome<unknown>>;
}

/** `paused`: the target is down, or has never served. `busy`: a command is running, and the next poll retries. */
export type Polled = { readonly head: string; readonly skipped?: SkippedPush } | 'paused' | 'busy';

/** Asks the origin once, and deploys its head if that is a commit which was never tried. */
export async function pollOnce(deps: PollDeps, binding: Binding, signal: AbortSignal): Promise<Outcome<Polled>> {
  const { target, source } = binding;
  const before = await readPollState(deps, target);
  if (typeof before === 'string') return ok(before);
  const head = await deps.head(binding, signal);
  if (!head.ok) return head;
  // During the fetch, an operator may have deployed, rolled back or taken the target down.
  const state = await readPollState(deps, target);
  if (typeof state === 'string') return ok(state);

  const commit = head.value;
  const { seen, intent } = await readPoll(deps, target);
  const retry = deps.retryOf?.(target);
  const isRetry = retry?.commit === commit;
  const attempt = isRetry ? `${commit} after ${retry.after}` : commit;
  if (seen.includes(attempt)) return ok({ head: commit, ...skipIn(seen, commit, state.live) });

  const isNew = !isRetry && intent?.commit !== commit && !state.served.includes(commit);
  const skipped = isNew ? await whySkipped(deps, binding, state.live, commit, signal) : null;
  if (signal.aborted) return refused(refusal('work-aborted', `Polling ${target} was withdrawn.`));
  if (skipped !== null) {
    // The commit counts as seen. After a rollback it would differ from the live one, and bring back what was undone.
    const noted = await savePoll(deps, target, { seen: withSkip(seen, commit, skipped), intent: null });
    return noted.ok ? ok({ head: commit, skipped }) : noted;
  }

  if (isRetry || !state.served.includes(commit)) {
    // Save the operation id before submitting. After a crash the same id is used, so the commit is deployed only once.
    const operationId = intent?.commit === attempt ? intent.operationId : risingId(deps.ids, deps.clock, 'op');
    if (operationId !== intent?.operationId) {
      const intended = await savePoll(deps, target, { seen, intent: { commit: attempt, operationId } });
      if (!intended.ok) return intended;
    }
    const news = source.image === undefined ? `a new commit on ${source.ref}` : `a new image for ${source.image}`;
    const by = { actor: POLL_ACTOR, tenant: 'local', reason: isRetry ? 'its rollback was a false alarm' : news };
    const command = { kind: 'up', target, ref: commit, operationId, ifGeneration: state.generation } as const;
    const receipt = await deps.submit({ ...command, ...by }, signal);
    if (!receipt.ok && receipt.refusal.code === 'intake-uncertain') return ok('busy');
    // `operation-unknown` means that the receipt is gone. The command may have run long ago, so the commit counts as
    // seen.
    if (!receipt.ok && receipt.refusal.code !== 'operation-unknown') return receipt;
  }
  const saved = await savePoll(deps, target, { seen: [attempt, ...seen].slice(0, SEEN_LIMIT), intent: null });
  return saved.ok ? ok({ head: commit }) : saved;
}

/**
 * Compares with the live commit and not with the last push, so a change that failed or was pushed over still counts.
 * Returns `null` to deploy, which includes commits that cannot be compared (I10).
 */
async function whySkipped(
  deps: PollDeps,
  binding: Binding,
  live: string,
  commit: string,
  signal: AbortSignal,
): Promise<SkippedPush | null> {
  const patterns = watchPatternsOf(binding);
  if (patterns === undefined) return null;
  const changes = await deps.changes(binding, live, commit, signal);
  return changes.ok && !isWatched(patterns, changes.value) ? { live, changedFiles: changes.value.length } : null;
}

/** Records a commit that somebody else is deploying, so that polling does not try it again if it fails. */
export async function noteTried(
  deps: Pick<PollDeps, 'store'>,
  target: string,
  commit: string,
): Promise<Outcome<'kept'>> {
  const { seen, intent } = await readPoll(deps, target);
  // With an intent, this is polling's own deployment, and `pollOnce` records it.
  if (seen.includes(commit) || intent?.commit.startsWith(commit)) return ok('kept');
  return savePoll(deps, target, { seen: [commit, ...seen].slice(0, SEEN_LIMIT), intent });
}

async function readPoll(
  { store }: Pick<PollDeps, 'store'>,
  target: string,
): Promise<Pick<PollRecord, 'seen' | 'intent'>> {
  const stored = await store.get(keyOfPoll(target));
  return stored === null ? { seen: [], intent: null } : pollSchema.parse(stored.value);
}

interface PollState {
  readonly generation: number;
  readonly live: string;
  readonly served: readonly string[];
}

async function readPollState({ store }: PollDeps, target: string): Promise<PollState | 'paused' | 'busy'> {
  const stored = await store.get(keyOf('target', target));
  if (stored === null) return 'paused';
  const record = stored.value as unknown as TargetRecord;
  const live = releaseUp(record) ?? servedSite(record);
  if (isStopped(record) || live === null) return 'paused';
  // Do not queue commits behind a freeze or a rollout. Afterwards only the newest is deployed.
  if (record.queue.length > 0) return 'busy';
  return { generation: stored.generation, live: live.revision, served: commitsServed(record) };
}

const commitsServed = (record: TargetRecord): string[] =>
  [sleepingArrivalOf(record) && releaseUp(record), ...admissionsOf(record), ...flipsOf(record)].flatMap(
    (release) => release?.revision ?? [],
  );

/** Carries over what another fleet has tried, so that polling here does not deploy a commit that was rolled back. */
export async function copySeenCommits(
  from: Pick<RecordStore, 'get'>,
  store: PollDeps['store'],
  target: string,
): Promise<Outcome<'kept'>> {
  const [stored, polled] = await Promise.all([from.get(keyOf('target', target)), from.get(keyOfPoll(target))]);
  const served = stored === null ? [] : commitsServed(stored.value as unknown as TargetRecord);
  const tried = polled === null ? [] : pollSchema.parse(polled.value).seen;
  return savePoll({ store }, target, { seen: [...new Set([...served, ...tried])].slice(0, SEEN_LIMIT), intent: null });
}

async function savePoll(
  { store }: Pick<PollDeps, 'store'>,
  target: string,
  what: Pick<PollRecord, 'seen' | 'intent'>,
): Promise<Outcome<'kept'>> {
  const next: PollRecord = { schema: 'idunn.poll/v1', target, ...what };
  const result = await store.commit({ mutations: [{ key: keyOfPoll(target), expect: 'any', next }] });
  if (result.kind === 'committed') return ok('kept');
  return refused(refusal('store-write-failed', `What polling has seen of ${target} could not be recorded.`));
}
