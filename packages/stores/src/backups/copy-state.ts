// The first half of a backup: a consistent copy of a state, and the facts for its manifest.
import { rename } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import type { LeasePort } from '@idunn/authority';
import type { StateContract } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { pinDirectory } from '@idunn/kernel/state-files';
import { isRestoring } from '../sqlite-lease/exchange.ts';
import type { HeldCopy, SnapshotOrder, StorePort, StoreSnapshot } from '../store/port.ts';
import { failed } from '../store/root-snapshot.ts';
import { type ServerStores, storesFor } from '../store/stores.ts';
import { type BackupFacts, recordedRows, withWarnings } from './manifest.ts';
import type { PartsOrders } from './parts/changes.ts';
import type { Scratch } from './scratch.ts';
import { backedUpStores } from './stores.ts';

export interface StateCopyRequest extends Omit<SnapshotOrder, 'work' | 'copy'> {
  /** Names the scratch directory and the temporary file. */
  readonly id: string;
  /** Back up the state even if none of its stores exists yet. */
  readonly mayBeEmpty?: boolean;
  /** Notes about data of the program that is outside its state. */
  readonly lacks?: readonly string[];
  /** Takes the place of the copy of the root's files, for a state that is a running server's or a project's. */
  readonly root?: Pick<StorePort, 'snapshot'>;
  readonly about: Pick<
    BackupFacts,
    | 'fleet'
    | 'target'
    | 'kind'
    | 'takenAt'
    | 'actor'
    | 'reason'
    | 'revision'
    | 'migratedBy'
    | 'afterFailure'
    | 'generatedSecrets'
  >;
}

export interface BackupDeps {
  readonly scratch: Scratch;
  readonly lease: Pick<LeasePort, 'read'>;
  /** Needed for a state with a server. */
  readonly servers?: ServerStores;
}

export interface CopiedState {
  readonly facts: BackupFacts;
  readonly copy: HeldCopy;
  /** Whether the copy is a project's. Its data is then the folder `data`, with every owner, mode, name and link. */
  readonly isExact: boolean;
  /** The directory of the shared parts, if the backup is to use them. */
  readonly shared: string | undefined;
  /** Set if the copy lacks what the shared parts hold. Only a request with `shared` gets such a copy. */
  readonly parts: PartsOrders | null;
}

/**
 * Copies a state while its program may write. Call it under the state's lock, with the request's scratch directory
 * begun. The caller disposes of the copy.
 */
export async function copyState(
  deps: BackupDeps,
  request: StateCopyRequest,
  signal: AbortSignal,
): Promise<Outcome<CopiedState>> {
  const { lease, scratch } = deps;
  const { id, state, about } = request;
  if (isRestoring(state)) return failed(request, 'a restore is exchanging its stores');
  const stores = storesFor(deps.servers, state);
  if (request.mayBeEmpty !== true && !stores.some((store) => store.exists(state)))
    return refused(refusal('nothing-to-back-up', `No store of ${about.target} is in ${state.root}.`));

  const [work, context] = [scratch.pathOf(id), scratch.contextOf(id, signal)];
  const directory = join(work, 'copy', 'state');
  await using unlessReturned = new AsyncDisposableStack();
  const positionBefore = await positionOf(lease, state);
  const snapshots: StoreSnapshot[] = [];
  for (const store of request.root ? [request.root] : stores) {
    const snapshot = await store.snapshot({ ...request, work, copy: directory }, context);
    if (!snapshot.ok) return snapshot;
    unlessReturned.use(snapshot.value.exactCopy);
    snapshots.push(snapshot.value);
  }
  for (const { dump } of snapshots) if (dump !== undefined) await addDump(dump, directory);
  const position = await positionOf(lease, state);
  if (position.stateSchema !== positionBefore.stateSchema)
    return failed(request, 'a deployment changed its schema meanwhile');

  const facts = factsOf(request, position, snapshots);
  const exactCopy = snapshots.find((result) => result.exactCopy)?.exactCopy;
  const parts = snapshots.find((result) => result.parts)?.parts ?? null;
  const shared = request.shared ?? (snapshots.some(({ hasLinks }) => hasLinks) ? request.sharedIfLinked : undefined);
  unlessReturned.move();
  return ok({ facts, copy: exactCopy ?? inScratch(directory), isExact: exactCopy !== undefined, shared, parts });
}

/** Whether these are the facts of a copy that has `isExact`. */
export const isOfExactCopy = ({ project }: BackupFacts): boolean => project !== undefined;

/** Nothing else uses a copy in a scratch directory, and it is deleted with that directory. */
const inScratch = (directory: string): HeldCopy => ({
  read: (signal, work) => work(directory, signal),
  [Symbol.asyncDispose]: async () => {},
});

function factsOf(
  { state, about, lacks = [] }: StateCopyRequest,
  position: Pick<BackupFacts, 'epoch' | 'stateSchema'>,
  snapshots: readonly StoreSnapshot[],
): BackupFacts {
  const flaws = [...snapshots.flatMap((result) => result.flaws ?? []), ...lacks];
  const project = snapshots.find((result) => result.project)?.project;
  const facts: BackupFacts = {
    schema: 'idunn.backup-manifest/v1',
    ...about,
    ...position,
    stateId: state.stateId,
    stores: backedUpStores(state),
    rows: recordedRows(
      Object.fromEntries(snapshots.flatMap((result) => Object.entries(result.rows ?? {}))),
      about.generatedSecrets,
    ),
    flaws,
    ...(flaws.length > 0 && { losses: snapshots.flatMap((result) => result.losses ?? []) }),
    ...(snapshots.some((result) => result.unverified) && { unverified: true }),
    ...(project && { project }),
  };
  const warnings = snapshots.flatMap((result) => result.warnings ?? []);
  return withWarnings(facts, warnings);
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
