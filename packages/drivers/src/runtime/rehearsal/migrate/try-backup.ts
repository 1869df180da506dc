import { randomUUID } from 'node:crypto';
import { dirname, join } from 'node:path';
import { inLocalContainer, isServerKind, type Plan } from '@idunn/config';
import { type Digest, messageOf, type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import { leavesOutDatabase } from '@idunn/kernel/messages';
import {
  type BackupCounts,
  type BackupManifest,
  backupAt,
  isObstacle,
  isSnapshotNote,
  type LoadedDump,
  runArchiver,
  serverFor,
  stateOf,
  uncompared,
  whyCountsDiffer,
} from '@idunn/stores';
import { channelInGrants, inForeground, letPass, withOwnerFirst } from '@idunn/system';
import { unlinkIfThere } from '@idunn/system/files';
import { noMigration, runOnCopy } from '../sequence.ts';
import type { MigrationDeps } from './deps.ts';
import type { MigrationTasks } from './tasks.ts';

export interface BackupTrialDeps extends Pick<MigrationDeps, 'backup' | 'rehearse' | 'servers' | 'inBackground'> {
  readonly programs: Pick<MigrationTasks, 'confinementOf'>;
}

export interface BackupTrialRequest {
  readonly file: string;
  readonly plan: Plan;
  /** The release to start. Without one, the data is only loaded. */
  readonly release?: Digest;
}

export interface BackupFindings {
  /** `loaded`: the data came back whole, but the program was not started. `not-tried` says nothing of the backup. */
  readonly outcome: 'verified' | 'loaded' | 'failed' | 'not-tried';
  /** Why the backup is not verified. */
  readonly reason: string | null;
  /** `takenAt` and `revision` are `null` if the manifest cannot be read. */
  readonly takenAt: string | null;
  readonly revision: string | null;
  readonly counts: { readonly tables: number; readonly rows: number; readonly files: number } | null;
  readonly notes: readonly string[];
  /** Set if this release did not accept the data. Another release may. */
  readonly isUnfit?: true;
  /** Set if the backup was not tried because it does not fit on the disk. */
  readonly lacksRoom?: true;
}

/** A backup's data, for a person to look at. */
export interface OpenedCopy extends Pick<BackupFindings, 'notes'> {
  readonly takenAt: string;
  readonly directory: string;
  readonly variables: Readonly<Record<string, string>>;
}

type UseCopy = (copy: OpenedCopy, signal: AbortSignal) => Promise<void>;

export interface BackupTrialRunner {
  /** Runs a test restore. It refuses only a file that is missing or belongs to another service. */
  readonly tryOut: (request: BackupTrialRequest, signal: AbortSignal) => Promise<Outcome<BackupFindings>>;
  /** Loads a backup, and keeps it until `use` has ended. The signal that `use` gets tells it when to end. */
  readonly open: (request: BackupTrialRequest, signal: AbortSignal, use: UseCopy) => Promise<Outcome<unknown>>;
}

interface Loaded {
  readonly id: string;
  readonly manifest: BackupManifest;
  readonly directory: string;
  readonly counts: BackupCounts;
  readonly notes: readonly string[];
  readonly database: LoadedDump | null;
  readonly signal: AbortSignal;
}

type Verdict = Pick<BackupFindings, 'outcome' | 'reason' | 'isUnfit'>;

export const backupTrialRunner = (deps: BackupTrialDeps): BackupTrialRunner => ({
  tryOut: (...asked) => tryBackup(deps, ...asked),
  open: (...asked) => openBackup(deps, ...asked),
});

async function tryBackup(
  deps: BackupTrialDeps,
  request: BackupTrialRequest,
  signal: AbortSignal,
): Promise<Outcome<BackupFindings>> {
  const manifest = (await backupAt(request.file).catch(() => null))?.manifest;
  const about = { takenAt: manifest?.takenAt ?? null, revision: manifest?.revision ?? null };
  const tried = await runOnCopy<Loaded, null, BackupFindings>(signal, {
    copy: (_attempt, work) => withLoadedBackup(deps, request, signal, work),
    migrate: noMigration,
    start: async (loaded) => {
      const rows = Object.values(loaded.counts.rows);
      const counts = { tables: rows.length, rows: rows.reduce((sum, one) => sum + one, 0), files: loaded.counts.files };
      const notes = [...loaded.notes, ...uncompared(loaded.manifest, loaded.counts)];
      return ok({ ...about, counts, notes, ...(await judge(deps, request, loaded)) });
    },
  });
  return tried.ok ? tried : unloaded(request.file, about, tried.refusal);
}

/** The findings of a test restore that was refused before it reached a verdict. */
export function unloaded(
  file: string,
  about: Pick<BackupFindings, 'takenAt' | 'revision'>,
  why: Refusal,
): Outcome<BackupFindings> {
  const { code } = why;
  if (code === 'backup-foreign' || code === 'backup-unreadable') return refused(why);
  const outcome = code === 'backup-damaged' ? 'failed' : 'not-tried';
  const unfit = code === 'backup-not-accepted' && ({ isUnfit: true } as const);
  const hasRemedy = outcome === 'not-tried' && code !== 'rehearsal-failed';
  const reason = hasRemedy ? inWords(why) : why.reason.replace(`${file} is`, 'It is');
  const room = code === 'backup-no-space' && ({ lacksRoom: true } as const);
  return ok({ ...about, counts: null, notes: [], outcome, reason, ...unfit, ...room });
}

const openBackup = (
  deps: BackupTrialDeps,
  request: BackupTrialRequest,
  outer: AbortSignal,
  use: UseCopy,
): Promise<Outcome<unknown>> =>
  withLoadedBackup(deps, request, outer, async ({ manifest, counts, directory, database, notes, signal }) => {
    const found = [...notes, whyCountsDiffer(manifest, counts) ?? []].flat();
    const variables = (await database?.open()) ?? {};
    return ok(await use({ takenAt: manifest.takenAt, directory, variables, notes: found }, signal));
  });

const inWords = ({ reason, remedy }: Refusal): string => `${reason} ${remedy}`;

function withLoadedBackup<T>(
  deps: BackupTrialDeps,
  { file, plan }: BackupTrialRequest,
  outer: AbortSignal,
  work: (loaded: Loaded) => Promise<Outcome<T>>,
): Promise<Outcome<T>> {
  const { backup, inBackground = inForeground } = deps;
  const id = `trial-${randomUUID()}`;
  const state = stateOf(plan);
  const load = (manifest: BackupManifest, directory: string, signal: AbortSignal) =>
    unlessInterrupted(signal, async () => {
      const context = backup.scratch.contextOf(id, signal);
      const counted = await runArchiver({ kind: 'count', copy: directory, state }, context);
      if (!counted.ok) return counted;
      const workWith = (database: LoadedDump | null): Promise<Outcome<T>> => {
        const counts = { ...counted.value, rows: { ...counted.value.rows, ...database?.rows } };
        const warnings = (manifest.warnings ?? []).filter((one) => !isObstacle(one));
        const notes = [...manifest.flaws, ...warnings, ...(database?.warnings ?? [])];
        return work({ id, manifest, directory, counts, notes, database, signal });
      };
      const server = serverFor(deps.servers, state);
      if (server === null) return workWith(null);
      const name = manifest.stores.find(({ kind }) => isServerKind(kind))?.path;
      const dump = name === undefined ? null : join(directory, name);
      return server.onLoadedDump({ state, file: dump }, signal, async (database) => {
        if (dump !== null) await unlinkIfThere(dump);
        return workWith(database);
      });
    });
  return inBackground('verification', outer, (stop) =>
    backup.withUnpacked({ id, file, state }, stop, ({ manifest }, ...rest) => load(manifest, ...rest)),
  );
}

/** Runs `work`, and discards its result after a cancellation, because that result says nothing about the backup. */
async function unlessInterrupted<T>(signal: AbortSignal, work: () => Promise<Outcome<T>>): Promise<Outcome<T>> {
  const failed = (error: unknown) => refused(refusal('rehearsal-failed', `${messageOf(error)}.`));
  const outcome = signal.aborted ? null : await work().catch(failed);
  return outcome === null || signal.aborted ? failed('It was interrupted') : outcome;
}

/** Checks a loaded backup's data, and starts the app on it if that leaves the verdict open. */
async function judge(deps: BackupTrialDeps, request: BackupTrialRequest, loaded: Loaded): Promise<Verdict> {
  const plan = inLocalContainer(request.plan);
  return (await judgeData(deps, plan, loaded)) ?? judgeStart(deps, { ...request, plan }, loaded);
}

/** Returns the verdict on a backup that is incomplete or empty, and `null` for any other. */
async function judgeData(deps: BackupTrialDeps, plan: Plan, loaded: Loaded): Promise<Verdict | null> {
  const { id, manifest, directory, counts, signal } = loaded;
  const state = stateOf(plan);
  // Write the lease rows as a restore does, which also creates the stores that the backup lacks.
  const row = { epoch: manifest.epoch, stateSchema: manifest.stateSchema };
  const context = deps.backup.scratch.contextOf(id, signal);
  const written = await runArchiver({ kind: 'rows', copy: directory, state, row }, context);
  // A file that changed during the copy is there, in one of its versions.
  const loss = manifest.losses?.find(({ kind }) => kind !== 'changing');
  const lacking = loss && `It lacks a part of the data: ${loss.text}.`;
  const wrong = whyCountsDiffer(manifest, counts) ?? lacking ?? manifest.warnings?.find(isObstacle);
  if (wrong !== undefined) return { outcome: 'failed', reason: wrong };
  if (!written.ok) return { outcome: 'failed', reason: written.refusal.reason };
  if (Object.keys(counts.rows).length === 0) {
    // The flaws then name what the app has written beside its stores.
    const flaws = manifest.flaws.filter((flaw) => !isSnapshotNote(flaw));
    const isBeside = flaws.some((flaw) => counts.files === 0 || leavesOutDatabase(flaw));
    const holds = counts.files === 0 ? 'It holds no table and no file.' : 'It holds no table.';
    if (isBeside) return { outcome: 'failed', reason: `${holds} The app keeps its data outside the declared stores.` };
    if (counts.files === 0) return { outcome: 'loaded', reason: holds };
  }
  return null;
}

const unstarted = (because: string): Verdict => ({ outcome: 'loaded', reason: `The app was not started. ${because}` });

/** Starts the app on a loaded backup, unless it could reach something real from there. */
async function judgeStart(
  deps: BackupTrialDeps,
  { plan, release }: BackupTrialRequest,
  loaded: Loaded,
): Promise<Verdict> {
  const { id, manifest, directory, database, signal } = loaded;
  const { target, health, rehearsal } = plan;
  const state = stateOf(plan);
  if (release === undefined) return unstarted(`${target} has no release here that may run.`);
  if (rehearsal === null && plan.health.kind !== 'idunn') return unstarted('Idunn starts no server on a copy.');
  if (rehearsal === null) return unstarted('A program that embeds Idunn starts only with the live lease.');
  // On old data, a program may send its mail again, or charge a card. So no binding can give it the network.
  if ((await deps.programs.confinementOf(plan)) === 'nothing') {
    return unstarted('Nothing here can keep it from the network: install bubblewrap, and run idunn doctor.');
  }
  const reachable = await channelInGrants(plan.launch);
  if (reachable !== null) return unstarted(`On old data it could repeat its work through ${reachable}.`);

  const { network, ...offline } = rehearsal;
  await letPass(dirname(directory));
  const build = { requestId: id, target, release, launch: withOwnerFirst(plan.launch, state), health, state };
  const data = {
    migrated: { path: directory, live: state.root, overlays: [] },
    ...(database && { database: database.access }),
  };
  const started = await deps.rehearse({ ...build, ...data, rehearsal: offline }, signal);
  if (started.ok && manifest.unverified)
    return { outcome: 'loaded', reason: 'It has the files of a running database server, which may not fit together.' };
  if (started.ok) return { outcome: 'verified', reason: null };
  if (started.refusal.code !== 'rehearsal-failed') return unstarted(inWords(started.refusal));
  const because = started.refusal.reason.replace(/^The rehearsal of \S+ failed: /, '');
  const { lastLines, absent } = Object(started.refusal.detail) as Partial<Record<string, readonly string[]>>;
  if (absent !== undefined) return unstarted(`It needs another service: ${because}`);
  const output = lastLines?.length ? ` Its last output: ${lastLines.slice(-3).join(' | ').slice(-500)}` : '';
  if (network === true) {
    const reason = `The app did not start without a network and local sockets, which a test restore lacks: ${because}`;
    return { outcome: 'loaded', reason: `${reason}${output}` };
  }
  return { outcome: 'failed', reason: `The app does not start on it: ${because}${output}`, isUnfit: true };
}
