import { existsSync } from 'node:fs';
import { mkdir, open, realpath, rename, unlink } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import type { LeasePort } from '@idunn/authority';
import type { StateContract } from '@idunn/config';
import { isErrno, messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { backgroundWork, type CopyContext } from '@idunn/kernel/helper';
import { pinDirectory } from '@idunn/kernel/state-files';
import { syncDirectory } from '../sqlite-lease/claim-file.ts';
import { isRestoring } from '../sqlite-lease/exchange.ts';
import { type SnapshotOrder, type StorePort, type StoreSnapshot } from '../store/port.ts';
import { failed } from '../store/root-snapshot.ts';
import { type ServerStores, storesFor } from '../store/stores.ts';
import { type BackupFile, bytesOf } from './directory.ts';
import { type BackupFacts, recordedRows, withWarnings } from './manifest.ts';
import type { PartsOrders } from './parts/changes.ts';
import { inParts } from './parts/layout.ts';
import { runArchiver } from './run-archiver.ts';
import type { Scratch } from './scratch.ts';
import { backedUpStores } from './stores.ts';
import { obstaclesTo } from './warnings.ts';

/** Whether the backup is known to hold every byte of its stores. */
export const isComplete = ({ manifest }: BackupFile): boolean =>
  manifest.unverified !== true && (manifest.losses ?? manifest.flaws).length === 0;

export interface TakeRequest extends Omit<SnapshotOrder, 'work' | 'copy'> {
  /** Names the scratch directory and the temporary file. */
  readonly id: string;
  /** A new file in a directory that exists. */
  readonly file: string;
  /** Back up the state even if none of its stores exists yet. */
  readonly mayBeEmpty?: boolean;
  /** Notes about data of the program that is outside its state. */
  readonly lacks?: readonly string[];
  /** Takes the place of the copy of the root's files, for a state that is a running server's or a project's. */
  readonly root?: Pick<StorePort, 'snapshot'>;
  readonly about: Pick<
    BackupFacts,
    'fleet' | 'target' | 'kind' | 'takenAt' | 'actor' | 'reason' | 'revision' | 'migratedBy' | 'afterFailure'
  >;
}

export interface BackupDeps {
  readonly scratch: Scratch;
  readonly lease: Pick<LeasePort, 'read'>;
  /** Needed for a state with a server. */
  readonly servers?: ServerStores;
}

/**
 * Copies and packs a state while its program may write. The file gets its final name only after it was read back and
 * verified.
 */
export async function takeBackup(
  deps: BackupDeps,
  request: TakeRequest,
  signal: AbortSignal,
): Promise<Outcome<BackupFile>> {
  const { scratch } = deps;
  const { id, state } = request;
  const draft = join(dirname(request.file), `.${id}.partial`);
  try {
    const copy = join(await scratch.begin(id, draft), 'copy', 'state');
    const whyUnwritable = await beginDraft(request, draft);
    if (whyUnwritable !== null) return unwritable(request.file, whyUnwritable);
    await backgroundWork.getStore()?.addDisk(dirname(draft));
    if (isRestoring(state)) return failed(request, 'a restore is exchanging its stores');
    const hasStore = storesFor(deps.servers, state).some((store) => store.exists(state));
    if (request.mayBeEmpty !== true && !hasStore) {
      return refused(refusal('nothing-to-back-up', `No store of ${request.about.target} is in ${state.root}.`));
    }

    const context = scratch.contextOf(id, signal);
    const copied = await copyWithFacts(deps, request, copy, context);
    if (!copied.ok) return copied;

    // A backup in parts is a directory, so a directory replaces the draft file.
    const { facts, parts, exactCopy } = copied.value;
    if (parts !== null) await unlink(draft).then(() => mkdir(draft, { mode: 0o700 }));
    const packMode = parts === null ? ({ kind: 'pack' } as const) : ({ kind: 'pack-changes', ...parts } as const);
    const packOrder =
      exactCopy === undefined ? { ...packMode, copy } : ({ kind: 'pack-exact', copy: exactCopy } as const);
    const packed = await runArchiver({ ...packOrder, file: draft, facts }, context);
    if (!packed.ok) return packed;

    const file = parts === null ? request.file : inParts(request.file);
    if (existsSync(file)) return unwritable(file, EXISTS);
    await rename(draft, file);
    syncDirectory(dirname(file));
    const manifest = withWarnings(packed.value, await obstaclesTo(deps, request, packed.value));
    return ok({ file, bytes: await bytesOf(file), manifest });
  } catch (error) {
    return failed(request, messageOf(error));
  } finally {
    await scratch.end(id);
  }
}

const EXISTS = 'it exists, and a backup replaces nothing';

/** Creates the empty draft before any long work. Returns the reason if that fails. */
async function beginDraft({ file, state, shared }: TakeRequest, draft: string): Promise<string | null> {
  if (existsSync(file) || (shared !== undefined && existsSync(inParts(file)))) return EXISTS;
  try {
    const realFile = join(await realpath(dirname(file)), basename(file));
    const root = await realpath(state.root).catch(() => state.root);
    if (realFile.startsWith(`${root}/`)) return 'it would lie inside the data directory';
    await (await open(draft, 'wx', 0o600)).close();
    return null;
  } catch (error) {
    return isErrno(error, 'ENOENT') ? 'its directory does not exist' : messageOf(error);
  }
}

async function copyWithFacts(
  deps: BackupDeps,
  request: TakeRequest,
  copy: string,
  context: CopyContext,
): Promise<Outcome<Readonly<{ facts: BackupFacts; parts: PartsOrders | null; exactCopy: string | undefined }>>> {
  const { lease, scratch } = deps;
  const { id, state, about } = request;
  const positionBefore = await positionOf(lease, state);
  const snapshots: StoreSnapshot[] = [];
  for (const store of request.root ? [request.root] : storesFor(deps.servers, state)) {
    const snapshot = await store.snapshot({ ...request, work: scratch.pathOf(id), copy }, context);
    if (!snapshot.ok) return snapshot;
    snapshots.push(snapshot.value);
  }
  for (const { dump } of snapshots) if (dump !== undefined) await addDump(dump, copy);
  const position = await positionOf(lease, state);
  if (position.stateSchema !== positionBefore.stateSchema)
    return failed(request, 'a deployment changed its schema meanwhile');

  const flaws = [...snapshots.flatMap((result) => result.flaws ?? []), ...(request.lacks ?? [])];
  const { project, exactCopy } = snapshots.find((result) => result.exactCopy !== undefined) ?? {};
  const facts: BackupFacts = {
    schema: 'idunn.backup-manifest/v1',
    ...about,
    ...position,
    stateId: state.stateId,
    stores: backedUpStores(state),
    rows: recordedRows(Object.fromEntries(snapshots.flatMap((result) => Object.entries(result.rows ?? {})))),
    flaws,
    ...(flaws.length > 0 && { losses: snapshots.flatMap((result) => result.losses ?? []) }),
    ...(snapshots.some((result) => result.unverified) && { unverified: true }),
    ...(project && { project }),
  };
  const warnings = snapshots.flatMap((result) => result.warnings ?? []);
  const parts = snapshots.find((result) => result.parts)?.parts ?? null;
  return ok({ facts: withWarnings(facts, warnings), parts, exactCopy });
}

/** Puts the dump beside the copied stores. The service's user made that copy, so no link is followed. */
async function addDump(file: string, copy: string): Promise<void> {
  using top = pinDirectory(dirname(copy), basename(copy));
  if (top === null) throw new Error(`${copy} has gone`);
  await rename(file, join(top.path, basename(file)));
}

/** Reads the epoch and last written schema from the lease row. A state without a row has its build's schema. */
export async function positionOf(
  lease: BackupDeps['lease'],
  state: StateContract,
): Promise<Pick<BackupFacts, 'epoch' | 'stateSchema'>> {
  const rows = await lease.read(state);
  const [row] = rows.kind === 'seen' ? Object.values(rows.value) : [];
  return { epoch: row?.epoch ?? 0, stateSchema: row?.stateSchema ?? state.schema };
}

const unwritable = (file: string, because: string): Outcome<never> =>
  refused(refusal('backup-unwritable', `${file} cannot be written: ${because}.`));
