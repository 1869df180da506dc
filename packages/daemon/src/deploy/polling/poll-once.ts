import { admissionsOf, type Command, flipsOf, keyOf, onDuty, servedSite, type TargetRecord } from '@idunn/authority';
import type { Binding } from '@idunn/config';
import { type Clock, type Ids, type Outcome, ok, type RecordStore, refusal, refused, risingId } from '@idunn/kernel';
import { keyOfPoll, type PollRecord, pollSchema, SEEN_LIMIT } from './record.ts';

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
  /** Submits with the same checks as an operator's `up`. */
  submit(command: Command, signal: AbortSignal): Promise<Outcome<unknown>>;
}

/** `paused`: the target is down, or has never served. `busy`: a command is running, and the next poll retries. */
export type Polled = { readonly head: string } | 'paused' | 'busy';

/** Asks the origin once, and deploys its head if that is a commit which was never tried. */
export async function pollOnce(deps: PollDeps, binding: Binding, signal: AbortSignal): Promise<Outcome<Polled>> {
  const { target, source } = binding;
  const before = await standingOf(deps, target);
  if (typeof before === 'string') return ok(before);
  const head = await deps.head(binding, signal);
  if (!head.ok) return head;
  // During the fetch, an operator may have deployed, rolled back or taken the target down.
  const standing = await standingOf(deps, target);
  if (typeof standing === 'string') return ok(standing);
  const commit = head.value;
  const held = await deps.store.get(keyOfPoll(target));
  const { seen, intent }: Pick<PollRecord, 'seen' | 'intent'> =
    held === null ? { seen: [], intent: null } : pollSchema.parse(held.value);
  const retry = deps.retryOf?.(target);
  const isRetry = retry?.commit === commit;
  const attempt = isRetry ? `${commit} after ${retry.after}` : commit;
  if (seen.includes(attempt)) return ok({ head: commit });

  if (isRetry || !standing.served.includes(commit)) {
    const operationId = intent?.commit === attempt ? intent.operationId : risingId(deps.ids, deps.clock, 'op');
    if (operationId !== intent?.operationId) {
      const intended = await keep(deps, target, { seen, intent: { commit: attempt, operationId } });
      if (!intended.ok) return intended;
    }
    const news = source.image === undefined ? `a new commit on ${source.ref}` : `a new image for ${source.image}`;
    const by = { actor: 'poll', tenant: 'local', reason: isRetry ? 'its rollback was a false alarm' : news };
    const asked = { kind: 'up', target, ref: commit, operationId, ifGeneration: standing.generation } as const;
    const taken = await deps.submit({ ...asked, ...by }, signal);
    if (!taken.ok && taken.refusal.code === 'intake-uncertain') return ok('busy');
    // Without its receipt, the command may have run long ago.
    if (!taken.ok && taken.refusal.code !== 'operation-unknown') return taken;
  }
  const kept = await keep(deps, target, { seen: [attempt, ...seen].slice(0, SEEN_LIMIT), intent: null });
  return kept.ok ? ok({ head: commit }) : kept;
}

async function standingOf(
  { store }: PollDeps,
  target: string,
): Promise<{ readonly generation: number; readonly served: readonly string[] } | 'paused' | 'busy'> {
  const held = await store.get(keyOf('target', target));
  if (held === null) return 'paused';
  const record = held.value as unknown as TargetRecord;
  if (record.down !== undefined || (onDuty(record) ?? servedSite(record)) === null) return 'paused';
  // Do not queue commits behind a freeze or a rollout. Afterwards only the newest is deployed.
  if (record.queue.length > 0) return 'busy';
  return { generation: held.generation, served: commitsServed(record) };
}

const commitsServed = (record: TargetRecord): string[] =>
  [...admissionsOf(record), ...flipsOf(record)].map(({ revision }) => revision);

/** Carries over what another fleet has tried, so that polling here does not deploy a commit that was rolled back. */
export async function copySeenCommits(
  from: Pick<RecordStore, 'get'>,
  store: PollDeps['store'],
  target: string,
): Promise<Outcome<'kept'>> {
  const [held, polled] = await Promise.all([from.get(keyOf('target', target)), from.get(keyOfPoll(target))]);
  const served = held === null ? [] : commitsServed(held.value as unknown as TargetRecord);
  const tried = polled === null ? [] : pollSchema.parse(polled.value).seen;
  return keep({ store }, target, { seen: [...new Set([...served, ...tried])].slice(0, SEEN_LIMIT), intent: null });
}

async function keep(
  { store }: Pick<PollDeps, 'store'>,
  target: string,
  what: Pick<PollRecord, 'seen' | 'intent'>,
): Promise<Outcome<'kept'>> {
  const next: PollRecord = { schema: 'idunn.poll/v1', target, ...what };
  const result = await store.commit({ mutations: [{ key: keyOfPoll(target), expect: 'any', next }] });
  if (result.kind === 'committed') return ok('kept');
  return refused(refusal('store-write-failed', `What polling has seen of ${target} could not be recorded.`));
}
