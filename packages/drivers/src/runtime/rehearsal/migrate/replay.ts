import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import type { InspectedChange, Inspection, ReplayedStart } from '@idunn/authority';
import type { StateContract } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { type OverlaidCopy, serverFor } from '@idunn/stores';
import { letPass } from '@idunn/system';
import { makeDirectory } from '@idunn/system/files';
import { type AddCounts, beginCounts } from '../counts.ts';
import { gapsOf } from '../look/gaps.ts';
import type { LookListener, LookOrders } from '../look/port.ts';
import type { LookedRehearsal } from '../look/with-inlet.ts';
import { NO_STORES } from '../no-stores.ts';
import { NEEDS_MORE_ROWS, runOnCopy, type SequenceAttempt, type WorkOnCopy } from '../sequence.ts';
import type { MigrationDeps } from './deps.ts';
import { onCopyOfFiles } from './files-copy.ts';
import { migrateCopy } from './migrate-copy.ts';
import { programStepsOf, type TaskRun } from './tasks.ts';

/** One copy on which the requests are replayed. */
interface ReplayRun extends TaskRun, Pick<SequenceAttempt, 'hasLarger'> {
  readonly state: StateContract;
  readonly copy: OverlaidCopy;
  readonly addCounts?: AddCounts;
  /** Whether the version has written to a database of which a larger copy could be counted. */
  readonly needsAllRows?: () => Promise<boolean>;
  /** Sentences about the data that the copy lacks. */
  readonly gaps?: readonly string[];
}

/** Copies the state, migrates the copy, and observes the build on it. Each call has a copy of its own. */
export const inspectOnCopy = (
  deps: MigrationDeps,
  change: InspectedChange,
  signal: AbortSignal,
): Promise<Outcome<Inspection>> =>
  onMigratedCopy(deps, change, signal, (run) => startAndInspect(deps, change, run, signal));

/** Keeps the build running on a migrated copy, until `signal` aborts. */
export function lookOnCopy(
  deps: MigrationDeps,
  change: LookOrders,
  signal: AbortSignal,
  { ready, progress }: LookListener,
): Promise<Outcome<unknown>> {
  const { plan, release, rehearsal } = change;
  progress({ step: 'copy', text: 'copying the data' });
  return onMigratedCopy(deps, change, signal, async ({ id, state, copy, database, hasLarger, gaps = [] }) => {
    if (hasLarger) return NEEDS_MORE_ROWS;
    const { target, launch, health } = plan;
    const replay = { requests: [], repeated: 'failing', hidden: deps.hidden?.() ?? [] } as const;
    const build = { requestId: id, target, release, launch, health, state, rehearsal, migrated: copy };
    const onReady: LookListener['ready'] = (serving) => ready({ ...serving, warnings: gaps });
    const request: LookedRehearsal = { ...build, replay, ...(database && { database }), onReady };
    progress({ step: 'copy', text: 'starting the new version' });
    const ended = await deps.rehearse(request, signal, progress);
    return ended.ok ? refused(refusal('look-unavailable', 'The app has ended on its copy.')) : ended;
  });
}

async function onMigratedCopy<Result>(
  deps: MigrationDeps,
  change: LookOrders & Partial<Pick<InspectedChange, 'orders'>>,
  signal: AbortSignal,
  start: (run: ReplayRun) => Promise<Outcome<Result | null>>,
): Promise<Outcome<Result>> {
  const { scratch } = deps.backup;
  const { state } = change.plan;
  const id = `rehearsal-${randomUUID()}`;
  // `inTurn` takes a lock, and first waits for the clean-up of the scratch directory. This lock has its own name, so it
  // waits for no backup.
  const directory = await deps.backup.inTurn(id, () => scratch.begin(`${id}-files`));

  async function onCopy<T>(attempt: SequenceAttempt, work: WorkOnCopy<ReplayRun, T>): Promise<Outcome<T>> {
    const { overlayUse, database, hasLarger } = attempt;
    const run = {
      id,
      hasLarger,
      log: join(directory, 'migration.log'),
      ...(database && { database: database.access }),
    };
    if (state === null) return work({ ...run, change, ...(await makeEmptyRoot(directory)) });
    return onCopyOfFiles(deps, { id, change, overlayUse }, signal, async (copy, owned) => {
      const isMigrated = programStepsOf(change).length > 0;
      const addCounts = await beginCounts(change.orders, { copy, database, isMigrated }, signal);
      const needsAllRows = hasLarger && change.orders?.countsData && (await database?.watch('writes'));
      const counting = { addCounts, ...(needsAllRows && { needsAllRows }) };
      return work({ ...run, ...counting, change: owned, state, copy, gaps: gapsOf(copy, database) });
    });
  }

  async function migrate(run: ReplayRun): Promise<Outcome<unknown>> {
    if (state === null || programStepsOf(change).length === 0) return ok(null);
    return migrateCopy(deps, { ...run, wasSound: false }, signal);
  }

  try {
    const store = state && serverFor(deps.servers, state);
    return await runOnCopy<ReplayRun, unknown, Result>(signal, {
      server: state && store && { store, state, rehearsal: change.rehearsal },
      copy: onCopy,
      migrate,
      start,
    });
  } finally {
    for (const name of [id, `${id}-files`]) await scratch.end(name);
  }
}

/** Makes the empty directory on which a stateless program runs. */
async function makeEmptyRoot(directory: string): Promise<Pick<ReplayRun, 'state' | 'copy'>> {
  const root = join(directory, 'state');
  await makeDirectory(root);
  await letPass(directory);
  return { state: { ...NO_STORES, root }, copy: { path: root, live: root, overlays: [] } };
}

/** Starts the build on the copy, and returns what was observed. */
async function startAndInspect(
  deps: MigrationDeps,
  { plan, release, rehearsal, orders }: InspectedChange,
  { id, state, copy, database, hasLarger, addCounts, needsAllRows }: ReplayRun,
  signal: AbortSignal,
): Promise<Outcome<Inspection | null>> {
  const { target, launch, health } = plan;
  const build = { requestId: id, target, release, launch, health, state, rehearsal, migrated: copy };
  const replay = { ...orders, hidden: deps.hidden?.() ?? [] };
  const started = await deps.rehearse({ ...build, replay, ...(database && { database }) }, signal);
  if (!started.ok) return started;

  const pass: ReplayedStart = started.value === 'passed' ? {} : started.value;
  const { inspection = { pages: [] } } = (await addCounts?.(pass)) ?? pass;
  // A page that is missing or fails, or a check that fails, may need the rows that the small copy left out.
  const lacksRows =
    inspection.pages.some(({ status, fault }) => status === 404 || fault !== null) ||
    inspection.checks?.some(({ exitCode }) => exitCode !== 0);
  return hasLarger && (lacksRows || (await needsAllRows?.())) ? NEEDS_MORE_ROWS : ok(inspection);
}
