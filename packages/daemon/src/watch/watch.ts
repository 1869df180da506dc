import type { Command, EngineApi } from '@idunn/authority';
import type { AccessBatches } from '@idunn/drivers';
import { type Clock, messageOf, type Outcome, pause, type Timers } from '@idunn/kernel';
import { ErrorComparison, type LoggedRequest, type WatchFinding } from './comparison.ts';
import {
  type Circumstances,
  needsTrial,
  type OldVersionTrial,
  otherCause,
  PASSED,
  type WayBack,
  whyNoRollback,
} from './obstacles.ts';
import type { WatchRecord } from './record.ts';

const LOOK_MS = 1_000;
/** A rise counts only if later requests show it again, and no sooner than this. That leaves out a short burst. */
const CONFIRM_MS = 3_000;
/** Until there are this many errors, other clients may simply not have come yet. */
const ONE_CLIENT_ERRORS = 10;
/** After a longer time without a daemon, errors are no longer the deployment's to answer for. */
const LATE_MS = 60_000;

/** One deployment, and the world around it. */
export interface Watched {
  readonly clock: Pick<Clock, 'wallMs'>;
  readonly timers: Timers;
  accessLog(sinceMs: number, signal: AbortSignal): Promise<Outcome<AccessBatches>>;
  circumstances(): Promise<Circumstances>;
  wayBack(): Promise<Omit<WayBack, 'isOneClient' | 'doubt'>>;
  /** Tries once, and then answers the same. */
  tryOldVersion(signal: AbortSignal): Promise<OldVersionTrial>;
  /** Submits the command only while this deployment serves and no other command waits; otherwise `later`. */
  submit(command: Command): Promise<Outcome<{ readonly transaction: string }> | 'later'>;
  readonly transaction: EngineApi['transaction'];
  freshId(): string;
  /** Called at a first rise, which is not recorded. */
  suspect(): void;
  /** Stores the record. Throws if that failed, or if the watch was withdrawn. */
  keep(record: WatchRecord): Promise<void>;
}

type State = WatchRecord['shown']['state'];

const inState = (record: WatchRecord, state: State, because: string): WatchRecord => ({
  ...record,
  shown: { ...record.shown, state, because },
});

/** Takes a watch from its recorded state to its end. After a crash, the next daemon calls this with the same record. */
export async function watchDeployment(world: Watched, begun: WatchRecord, signal: AbortSignal): Promise<void> {
  let record = begun;
  const keep = async (next: WatchRecord): Promise<void> => {
    await world.keep(next);
    record = next;
  };
  while (!signal.aborted) {
    const { state } = record.shown;
    if (state === 'rolling-back') await keep(await rollBack(world, record, signal));
    else if (state !== 'watching' && state !== 'errors') return;
    else {
      const reading = new AbortController();
      const steps = observe(world, record, AbortSignal.any([signal, reading.signal]));
      try {
        for await (const next of steps) await keep(next);
      } finally {
        reading.abort();
      }
      // Without the log, only the next deployment can end the incident.
      if (record.shown.state === 'errors') return;
    }
  }
}

/** Yields each change of the record. */
async function* observe(world: Watched, begun: WatchRecord, signal: AbortSignal): AsyncGenerator<WatchRecord> {
  const { clock, timers } = world;
  const [sinceMs, untilMs] = [Date.parse(begun.shown.since), Date.parse(begun.shown.until)];
  let record = begun;
  const unjudged = (because: string): WatchRecord[] =>
    record.shown.state === 'watching' ? [inState(record, 'not-judged', because)] : [];
  if (clock.wallMs() > untilMs + LATE_MS && record.shown.state === 'watching') {
    return yield* unjudged('no daemon ran at the end of the watch');
  }
  const log = await readLog(world, begun, signal);
  if (typeof log === 'string') return yield* unjudged(log);
  const { comparison } = log;
  let suspected: { readonly says: string; readonly group: string; readonly atMs: number } | null = null;
  let endsMs = record.shown.state === 'errors' ? clock.wallMs() + untilMs - sinceMs : untilMs;
  for (; !signal.aborted; await pause(timers, LOOK_MS, signal)) {
    if (log.lost !== null) return yield* unjudged(log.lost);
    const [found, nowMs] = [comparison.judge(), clock.wallMs()];
    const isWatching = record.shown.state === 'watching';
    if (found.kind === 'rise' && (isWatching || nowMs < untilMs) && record.operationId === null) {
      const cause = otherCause(await world.circumstances());
      if (cause !== null && isWatching) return yield* unjudged(`requests failed while ${cause}`);
      const mayBeOthers = found.isOneClient && found.errors < ONE_CLIENT_ERRORS && nowMs < untilMs;
      if (suspected === null && isWatching) {
        suspected = { ...found, atMs: nowMs };
        comparison.reset();
        world.suspect();
      } else if (cause === null && nowMs >= (suspected?.atMs ?? 0) + CONFIRM_MS && !mayBeOthers) {
        const next = await confirmed(world, record, { ...found, doubt: log.doubt }, signal);
        if (next.shown.state !== record.shown.state) yield next;
        if (next.shown.state === 'rolling-back') return;
        record = next;
      }
    }
    if (nowMs < Math.max(endsMs, (suspected?.atMs ?? 0) + CONFIRM_MS)) continue;
    if (record.shown.state === 'watching') {
      const isGood = found.kind === 'no-rise' && (suspected === null || comparison.hasRecovered(suspected.group));
      const doubt = suspected === null ? found.says : `${suspected.says}, but too few requests followed`;
      return yield inState(record, isGood ? 'passed' : 'not-judged', isGood ? found.says : doubt);
    }
    if (found.kind === 'no-rise' && endsMs > untilMs) return yield inState(record, 'recovered', found.says);
    if (found.kind !== 'too-few') comparison.reset();
    endsMs = nowMs + untilMs - sinceMs;
  }
}

async function confirmed(
  world: Watched,
  record: WatchRecord,
  { says, isOneClient, doubt }: Extract<WatchFinding, { kind: 'rise' }> & Pick<WayBack, 'doubt'>,
  signal: AbortSignal,
): Promise<WatchRecord> {
  const way = async (): Promise<WayBack> => ({ ...(await world.wayBack()), isOneClient, doubt });
  const trial = needsTrial(await way()) ? await world.tryOldVersion(signal) : PASSED;
  // A trial takes a while, so everything else is read again after it.
  const why = whyNoRollback(await way(), trial);
  if (why === null) return { ...inState(record, 'rolling-back', says), operationId: world.freshId() };
  return inState(record, 'errors', `${says}. Idunn did not roll back, because ${why}`);
}

/** Reads the requests of the version before, and then goes on counting new ones. A text says why it cannot. */
async function readLog(
  world: Watched,
  { previous, shown, earlierMs, isRollback }: WatchRecord,
  signal: AbortSignal,
): Promise<{ readonly comparison: ErrorComparison; readonly doubt: string | null; lost: string | null } | string> {
  if (previous === null) return 'there is no earlier version to compare with';
  const opened = await world.accessLog(earlierMs ?? previous.sinceMs, signal);
  if (!opened.ok) return opened.refusal.reason.replace(/\.$/, '');
  const batches = opened.value[Symbol.asyncIterator]();
  const read = async (take: (requests: LoggedRequest[]) => void): Promise<string | null> => {
    try {
      for (let next = await batches.next(); next.done !== true; next = await batches.next()) {
        if (next.value === 'end') return null;
        take(next.value.filter((one) => 'path' in one));
      }
      return 'the access log could not be read to the end';
    } catch (fault) {
      return `the access log could not be read: ${messageOf(fault)}`;
    }
  };
  let known: LoggedRequest[] = [];
  const unread = await read((requests) => {
    known = known.concat(requests);
  });
  if (unread !== null) return unread;
  const switchMs = Date.parse(shown.since);
  // A request that began before the switch may have gone to either version.
  const isNew = ({ atMs, durationMs }: LoggedRequest): boolean => atMs - durationMs >= switchMs;
  const before = known.filter(({ atMs }) => atMs < previous.untilMs);
  const { comparison, unproven } = basisOf(before, previous.sinceMs);
  const doubt = isRollback ? 'this was a rollback already' : unproven;
  const count = (requests: LoggedRequest[]): void => {
    for (const request of requests.filter(isNew)) comparison.add(request);
  };
  count(known);
  const log = { comparison, doubt, lost: null as string | null };
  // The reader closes its files when it ends, so it runs even if there is nothing to compare.
  void read(count).then((lost) => (log.lost = lost));
  return comparison.whyNoBasis ?? log;
}

/** After two deployments in quick succession, only an earlier version may show what is normal. */
function basisOf(
  before: readonly LoggedRequest[],
  previousSinceMs: number,
): { readonly comparison: ErrorComparison; readonly unproven: string | null } {
  const { previous = [], earlier = [] } = Object.groupBy(before, ({ atMs }) =>
    atMs >= previousSinceMs ? 'previous' : 'earlier',
  );
  const judged = new ErrorComparison(earlier);
  for (const request of previous) judged.add(request);
  if (judged.judge().kind === 'rise') {
    return { comparison: new ErrorComparison(earlier), unproven: 'the version before had errors too' };
  }
  const comparison = new ErrorComparison(previous);
  if (comparison.whyNoBasis === null) return { comparison, unproven: null };
  const unproven = 'the version before had too few requests, and may have the same fault';
  return { comparison: new ErrorComparison(before), unproven };
}

async function rollBack(world: Watched, record: WatchRecord, signal: AbortSignal): Promise<WatchRecord> {
  const { target, operationId, shown, previous } = record;
  const failed = (reason: string): WatchRecord =>
    inState(record, 'errors', `${shown.because}. Idunn could not roll back: ${reason.replace(/\.$/, '')}`);
  if (previous === null || operationId === null) return failed('the earlier version is no longer kept');
  const { release: to, revision } = previous;
  const by = { actor: 'watch', tenant: 'local', reason: shown.because ?? '' };
  let transaction: string | null = null;
  for (; !signal.aborted; await pause(world.timers, LOOK_MS / 4, signal)) {
    if (transaction === null) {
      const taken = await world.submit({ kind: 'rollback', target, to, operationId, ...by });
      if (taken === 'later') continue;
      if (!taken.ok) return failed(taken.refusal.reason);
      ({ transaction } = taken.value);
    }
    const view = await world.transaction(transaction);
    if (view === null) return failed(`${transaction} is no longer kept`);
    if (view.result === null) continue;
    if (view.result.outcome !== 'admitted') return failed(view.result.refusal?.reason ?? view.result.outcome);
    return inState(record, 'rolled-back', `${shown.because}. Idunn rolled back to commit ${revision.slice(0, 12)}`);
  }
  return record;
}
