import { existsSync } from 'node:fs';
import { mkdir, open, readFile, realpath, rename, unlink } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import type { LeasePort } from '@idunn/authority';
import { isErrno, messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { CopyContext } from '@idunn/kernel/helper';
import { CopyFindings, OMISSIONS, OWN_FILES, SIDE_FILE } from '@idunn/kernel/state-files';
import type { LaunchContract, StateContract } from '@idunn/release';
import { namesIn } from '../../system/files.ts';
import type { CopyAnswer } from '../copy/copy-orders.ts';
import { makeCopy } from '../copy/make-copy.ts';
import { outermost } from '../copy/stores.ts';
import type { NameListing } from '../copy/walk.ts';
import type { PostgresServers } from '../postgres/port.ts';
import { syncDirectory } from '../sqlite-lease/claim-file.ts';
import { isRestoring } from '../sqlite-lease/exchange.ts';
import { type ServerStores, storesFor } from '../store/stores.ts';
import { addDump, dumpState } from './database-dump.ts';
import { type BackupFile, bytesOf } from './directory.ts';
import { type BackupFacts, recordedRows, withWarnings } from './manifest.ts';
import type { PartsOrders } from './parts/changes.ts';
import { inParts, LISTING } from './parts/layout.ts';
import { runArchiver } from './run-archiver.ts';
import type { Scratch } from './scratch.ts';
import { backedUpStores } from './stores.ts';
import { obstaclesTo } from './warnings.ts';

/** Whether the backup is known to hold every byte of its stores. */
export const isComplete = ({ manifest }: BackupFile): boolean =>
  manifest.unverified !== true && (manifest.losses ?? manifest.flaws).length === 0;

export interface TakeRequest {
  /** Names the scratch directory and the temporary file. */
  readonly id: string;
  readonly state: StateContract;
  readonly launch: LaunchContract;
  /** A new file in a directory that exists. */
  readonly file: string;
  /** The directory of the shared parts. If they hold some of the state, the backup is `inParts(file)` instead. */
  readonly shared?: string;
  /** The backup is deleted unread, so it needs no copy of the shared parts. */
  readonly isRehearsed?: boolean;
  /** Back up the state even if none of its stores exists yet. */
  readonly mayBeEmpty?: boolean;
  /** Whether its programs may be running, possibly with a database server in a file store. */
  readonly isLive?: boolean;
  readonly about: Pick<BackupFacts, 'fleet' | 'target' | 'kind' | 'takenAt' | 'actor' | 'reason' | 'revision'>;
}

export interface BackupDeps {
  readonly scratch: Scratch;
  readonly lease: Pick<LeasePort, 'read'>;
  /** Needed for a state in PostgreSQL. */
  readonly postgres?: PostgresServers;
  readonly servers?: ServerStores;
}

export function serversOf({ postgres }: Pick<BackupDeps, 'postgres'>): PostgresServers {
  if (postgres === undefined) throw new TypeError('the backup driver was created without PostgreSQL');
  return postgres;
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
    const unusable = await beginDraft(request, draft);
    if (unusable !== null) return unwritable(request.file, unusable);
    if (isRestoring(state)) return failed(request, 'a restore is exchanging its stores');
    const hasStore = storesFor(deps.servers, state).some((store) => store.exists(state));
    if (request.mayBeEmpty !== true && !hasStore) {
      return refused(refusal('nothing-to-back-up', `No store of ${request.about.target} is in ${state.root}.`));
    }
    const context = scratch.contextOf(id, signal);
    const copied = await copyWithFacts(deps, request, copy, context);
    if (!copied.ok) return copied;
    const { facts, parts } = copied.value;
    if (parts !== null) await unlink(draft).then(() => mkdir(draft, { mode: 0o700 }));
    const how = parts === null ? ({ kind: 'pack' } as const) : ({ kind: 'pack-changes', ...parts } as const);
    const packed = await runArchiver({ ...how, copy, file: draft, facts }, context);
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
    const place = join(await realpath(dirname(file)), basename(file));
    const root = await realpath(state.root).catch(() => state.root);
    if (place.startsWith(`${root}/`)) return 'it would lie inside the data directory';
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
): Promise<Outcome<{ readonly facts: BackupFacts; readonly parts: PartsOrders | null }>> {
  const { lease, scratch } = deps;
  const { id, state, launch, about } = request;
  const before = await positionOf(lease, state);
  // The database comes first, so that the backup has the uploads that its rows name.
  const [directory, isPaused] = [join(scratch.pathOf(id), 'dump'), !['manual', 'scheduled'].includes(about.kind)];
  const dumped = state.postgres && (await dumpState(serversOf(deps), state, directory, context.signal, isPaused));
  if (dumped?.ok === false) return dumped;
  const parts = await compareWithParts(request, scratch.pathOf(id), context);
  const how = {
    limitBytes: Number.MAX_SAFE_INTEGER,
    isKept: true,
    ...(parts && { only: await listingIn(parts.work) }),
  };
  const copied = await makeCopy({ state, launch, ...how }, copy, context);
  if (copied.kind !== 'copied') return notCopied(about.target, copied, copy);
  if (dumped !== undefined) await addDump(dumped.value.file, copy);
  const position = await positionOf(lease, state);
  if (position.stateSchema !== before.stateSchema) return failed(request, 'a deployment changed its schema meanwhile');
  const servers = request.isLive === true ? (copied.servers ?? []) : [];
  const { losses = [], omissions = [] } = copied;
  const flaws = [...servers, ...losses.map(({ text }) => text), ...omissions, ...(await undeclaredIn(state))];
  const content = {
    stateId: state.stateId,
    stores: backedUpStores(state),
    rows: recordedRows({ ...dumped?.value.rows, ...copied.rows }),
    flaws,
    ...(flaws.length > 0 && { losses: [...losses] }),
  };
  const facts: BackupFacts = { schema: 'idunn.backup-manifest/v1', ...about, ...position, ...content };
  const warned = withWarnings(servers.length === 0 ? facts : { ...facts, unverified: true }, copied.warnings ?? []);
  return ok({ facts: warned, parts });
}

/** `null` if the whole state must be copied. That is also the answer to any failure of the comparison. */
async function compareWithParts(
  { state, shared, isRehearsed = false }: TakeRequest,
  work: string,
  context: CopyContext,
): Promise<PartsOrders | null> {
  if (shared === undefined || state.backupInParts !== true || !existsSync(shared)) return null;
  const found = await runArchiver({ kind: 'find-changes', state, shared, work }, context);
  return found.ok && found.value === 'changed' ? { state, shared, work, isRehearsed } : null;
}

export const listingIn = async (work: string): Promise<NameListing> =>
  JSON.parse(await readFile(join(work, LISTING), 'utf8')) as NameListing;

export function notCopied(
  target: string,
  answer: Exclude<CopyAnswer, { kind: 'copied' }>,
  copy: string,
): Outcome<never> {
  if ('because' in answer) return failed({ about: { target } }, answer.because);
  const reason = `The state has ${answer.bytes} bytes, more than is free for its copy in ${dirname(copy)}.`;
  return refused(refusal('backup-no-space', reason));
}

/** Lists files beside the stores. No backup holds them, and the operator should know that before a restore. */
async function undeclaredIn({ root, stores }: StateContract): Promise<readonly string[]> {
  const declared = new Set(outermost(stores).map(({ path }) => path));
  const found = new CopyFindings();
  const search = async (directory: string): Promise<void> => {
    for (const path of (await namesIn(join(root, directory))).map((name) => join(directory, name))) {
      if (path.startsWith(OWN_FILES) || declared.has(path) || declared.has(path.replace(SIDE_FILE, ''))) continue;
      if ([...declared].some((store) => store.startsWith(`${path}/`))) await search(path);
      else found.add(path, OMISSIONS.undeclared);
    }
  };
  await search('.');
  return found.texts;
}

/** Reads the epoch and last written schema from the lease row. A state without a row has its build's schema. */
async function positionOf(
  lease: BackupDeps['lease'],
  state: StateContract,
): Promise<Pick<BackupFacts, 'epoch' | 'stateSchema'>> {
  const rows = await lease.read(state);
  const [row] = rows.kind === 'seen' ? Object.values(rows.value) : [];
  return { epoch: row?.epoch ?? 0, stateSchema: row?.stateSchema ?? state.schema };
}

const unwritable = (file: string, because: string): Outcome<never> =>
  refused(refusal('backup-unwritable', `${file} cannot be written: ${because}.`));

const failed = ({ about }: { readonly about: { readonly target: string } }, because: string): Outcome<never> =>
  refused(refusal('backup-failed', `The state of ${about.target} could not be backed up: ${because}.`));
