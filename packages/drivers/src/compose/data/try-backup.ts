// The test restore of a project's backup. It starts the project on the backup's data, and counts the rows of its
// databases there.
import { join } from 'node:path';
import { type Outcome, ok, type Refusal } from '@idunn/kernel';
import { subcodeOf } from '@idunn/kernel/messages';
import {
  type BackupManifest,
  backupAt,
  isObstacle,
  LINKED_TREE,
  runArchiver,
  setLowerLayer,
  stateOf,
} from '@idunn/stores';
import type { PlaceReading } from '@idunn/stores/counts';
import { makeDirectory } from '@idunn/system/files';
import { type BackupFindings, type BackupTrialRequest, unloaded } from '../../runtime/rehearsal/migrate/try-backup.ts';
import type { ComposeContext } from '../context.ts';
import { type CountsVerdict, countRestored, judgeRows } from '../counts/of-backup.ts';
import { dataDirectory } from '../names.ts';
import type { RunnableProject } from '../ports.ts';
import { whyNotMounted } from '../trial/layers.ts';
import { readMemo } from '../trial/memo.ts';
import { startOnCopy } from '../trial/start-on-copy.ts';
import type { ProjectStore } from './store.ts';

/** How much of the failed container's last output a verdict quotes. */
const QUOTED = { lines: 3, characters: 500 } as const;

type Verdict = Pick<BackupFindings, 'outcome' | 'reason' | 'isUnfit'> &
  Partial<Pick<CountsVerdict, 'tables' | 'rows'>> & { readonly warnings?: readonly string[] };

export async function tryProjectBackup(
  store: ProjectStore,
  request: BackupTrialRequest,
  outer: AbortSignal,
): Promise<Outcome<BackupFindings>> {
  const { context, backup } = store.deps;
  const { file, plan } = request;
  const [id, state] = [context.ids.fresh('trial'), stateOf(plan)];
  const listed = (await backupAt(file).catch(() => null))?.manifest;
  const about = { takenAt: listed?.takenAt ?? null, revision: listed?.revision ?? null };
  const tried = await context.inBackground('verification', outer, async (stop) => {
    const packed = await store.packWaiting(plan.target, stop, file);
    if (!packed.ok) return packed;
    return backup.withUnpacked({ id, file, state, linked: 'check' }, stop, async ({ manifest }, root, signal) => {
      const counted = await runArchiver({ kind: 'count', copy: root, state }, backup.scratch.contextOf(id, signal));
      if (!counted.ok) return counted;
      const judged = await judge(context, request, { manifest, data: dataDirectory({ root }) }, signal);
      if (!judged.ok) return judged;
      const { warnings = [], tables = 0, rows = 0, ...verdict } = judged.value;
      const notes = [...manifest.flaws, ...(manifest.warnings ?? []).filter((one) => !isObstacle(one)), ...warnings];
      const { unprotected = [] } = manifest.project ?? {};
      const files = counted.value.files + (manifest.linked?.files ?? 0);
      if (unprotected.length > 0) notes.push(`The backup lacks ${unprotected.join(', ')}.`);
      return ok({ ...about, ...verdict, counts: { tables, rows, files }, notes });
    });
  });
  return tried.ok ? tried : unloaded(file, about, tried.refusal);
}

/** Starts the project on a backup's data, and judges the backup. A refusal means that it could not be tested. */
async function judge(
  context: ComposeContext,
  { plan, release, file }: BackupTrialRequest,
  { manifest, data }: { readonly manifest: BackupManifest; readonly data: string },
  signal: AbortSignal,
): Promise<Outcome<Verdict>> {
  const { target, launch, health } = plan;
  const obstacle = manifest.warnings?.find(isObstacle);
  if (obstacle !== undefined) return ok({ outcome: 'failed', reason: obstacle });
  if (release === undefined)
    return ok({
      outcome: 'loaded',
      reason: `The project was not started. ${target} has no release here that may run.`,
    });
  await makeDirectory(data);
  if (manifest.linked !== undefined) {
    // The overlay goes with the scratch directory.
    await setLowerLayer(data, dataDirectory({ root: join(file, LINKED_TREE) }));
    const unmounted = await whyNotMounted(context, { target, data });
    if (unmounted !== null) return ok({ outcome: 'loaded', reason: `The project was not started: ${unmounted}.` });
  }
  const { rows: recorded = {}, unprotected = [] } = manifest.project ?? {};
  let found: readonly PlaceReading[] = [];
  const whileRunning = async (project: RunnableProject, stop: AbortSignal): Promise<void> => {
    found = await countRestored(context, project, recorded, stop);
  };
  const started = await startOnCopy(context, { target, release, launch, health, data, whileRunning }, signal);
  if (started.ok) return ok({ ...verdictOnRows(judgeRows(recorded, found), unprotected), ...started.value });
  const because = signal.aborted ? null : whyStartFailed(started.refusal);
  if (because === null) return started;
  if (Object(started.refusal.detail)['lacksServices'] === true)
    return ok({
      outcome: 'loaded',
      reason: `The project did not start without the services that it needs: ${because}`,
    });
  // Do not blame the backup if the project cannot start on any copy, for example because it needs the network.
  const { untried } = await readMemo(context, target);
  if (
    plan.rehearsal?.network === true ||
    (untried !== undefined && untried.kind !== 'room' && untried.kind !== 'other')
  )
    return ok({
      outcome: 'loaded',
      reason: `The project did not start without the network and the machine, which a test restore lacks: ${because}`,
    });
  return ok({ outcome: 'failed', reason: `The project does not start on it: ${because}`, isUnfit: true });
}

/** A database may lie in what the backups leave out. It is then rightly empty, but not verified either. */
function verdictOnRows({ emptied, uncounted, ...counts }: CountsVerdict, unprotected: readonly string[]): Verdict {
  if (emptied.length > 0) {
    const reason = `The project starts on it, but without the rows that ${emptied.join(' and ')} had at the time.`;
    return { ...counts, outcome: unprotected.length > 0 ? 'loaded' : 'failed', reason };
  }
  if (uncounted.length === 0) return { ...counts, outcome: 'verified', reason: null };
  return {
    ...counts,
    outcome: 'loaded',
    reason: `The project starts on it, but Idunn could not count the rows of ${uncounted.join(' and ')}.`,
  };
}

/** Says why the start failed. Returns `null` if the start was not attempted, or was stopped from outside. */
function whyStartFailed(why: Refusal): string | null {
  if (subcodeOf(why) !== 'start-failed') return null;
  const because = why.reason.replace(/^The rehearsal of \S+ failed: /, '');
  const { lastLines = [] } = Object(why.detail) as { readonly lastLines?: readonly string[] };
  const output = lastLines.slice(-QUOTED.lines).join(' | ').slice(-QUOTED.characters);
  return `${because}${output === '' ? '' : ` Its last output: ${output}`}`;
}
