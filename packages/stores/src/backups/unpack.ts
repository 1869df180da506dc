import {
  chmodSync,
  closeSync,
  existsSync,
  fchmodSync,
  ftruncateSync,
  futimesSync,
  lchownSync,
  lstatSync,
  lutimesSync,
  mkdirSync,
  openSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import type { StateContract } from '@idunn/config';
import { freeBytesAtSync, isErrno, messageOf, type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import { sizeText } from '@idunn/kernel/helper';
import { CopyFindings, isEncrypted } from '@idunn/kernel/state-files';
import { RESTING } from '@idunn/system/user/id-range';
import { leaseCarriers } from '@idunn/system/user/lease-carriers';
import { openAnySchema } from '../copy/copy-database.ts';
import { damageIn } from '../copy/copy-state.ts';
import { writeSparse } from '../copy/sparse.ts';
import { RESERVE_BYTES } from '../copy/stores.ts';
import { CREATE_TABLES, HAS_TABLES, INSERT_ROW } from '../sqlite-lease/tables.ts';
import { type ArchiveEntry, type BackupManifest, type EntryDetails, withWarnings } from './manifest.ts';
import { readArchive } from './read-archive.ts';
import { schemaIn } from './schema-in.ts';
import { backedUpStores } from './stores.ts';

/** Unpacks a backup into a new private directory, and checks its digest, its databases and that it fits the state. */
export async function unpack(
  file: string,
  to: string,
  state: StateContract,
  fromService?: string,
): Promise<Outcome<BackupManifest>> {
  const directories: (readonly [path: string, details: EntryDetails])[] = [];
  const found: { unfit: Refusal | null; hasOwners: boolean } = { unfit: null, hasOwners: false };
  mkdirSync(to, { mode: 0o700 });
  try {
    const manifest = await readArchive(file, {
      begin(read) {
        found.unfit = whyUnfit(read, state, fromService) ?? whyNoRoom(read, to);
        return found.unfit === null;
      },
      async entry(entry, details, chunks) {
        if (entry.type === 'directory') directories.push([entry.path, details]);
        await write(join(to, entry.path), entry, details, chunks);
        if (details.uid + details.gid === 0) return;
        found.hasOwners = true;
        rest(join(to, entry.path), details);
      },
    });
    if (found.unfit !== null) return refused(found.unfit);
    const warnings = new CopyFindings();
    const known = { stores: state.stores, carriesLease: state.lease !== 'file' };
    const damage = oddStore(to, state) ?? damageIn(to, known, warnings);
    if (damage !== null) throw new Error(damage);
    for (const [path, { mode, mtime, ...owner }] of directories.toReversed()) {
      // Shift root's directories too: a store whose top is in the range is not searched for owners outside it.
      if (found.hasOwners) rest(join(to, path), owner);
      // The owner needs write access to a store and its parent directories, or the store could not be moved.
      const isOnTheWay = state.stores.some((store) => `${store.path}/`.startsWith(`${path}/`));
      chmodSync(join(to, path), isOnTheWay ? mode | 0o700 : mode);
      lutimesSync(join(to, path), mtime, mtime);
    }
    return ok(withWarnings({ ...manifest, stateSchema: schemaIn(state, manifest) }, warnings.texts));
  } catch (error) {
    if (isErrno(error, 'ENOSPC', 'EDQUOT')) return refused(refusal('backup-no-space', `${dirname(to)} is full.`));
    return refused(refusal('backup-damaged', `${file} is not an intact backup: ${messageOf(error)}.`));
  }
}

/**
 * Gives an entry its owner within the resting range of ids. The next start moves such an owner into the range that the
 * service has here.
 */
function rest(path: string, { uid, gid }: Pick<EntryDetails, 'uid' | 'gid'>): void {
  if (process.geteuid?.() === 0) lchownSync(path, RESTING + uid, RESTING + gid);
}

async function write(
  path: string,
  entry: ArchiveEntry,
  { mtime, mode, isSparse }: EntryDetails,
  chunks: AsyncIterable<Uint8Array>,
): Promise<void> {
  if (entry.type !== 'file') {
    if (entry.linkname === null) mkdirSync(path, { mode: 0o700 });
    else symlinkSync(entry.linkname, path);
    lutimesSync(path, mtime, mtime);
    for await (const chunk of chunks) void chunk;
    return;
  }
  const file = openSync(path, 'wx', 0o600);
  try {
    let position = 0;
    for await (const chunk of chunks) {
      if (isSparse) writeSparse(file, chunk, position);
      else writeFileSync(file, chunk);
      position += chunk.length;
    }
    if (isSparse) ftruncateSync(file, position);
    fchmodSync(file, mode);
    futimesSync(file, mtime, mtime);
  } finally {
    closeSync(file);
  }
}

export function whyNoRoom({ contentBytes, holeBytes = 0 }: BackupManifest, to: string): Refusal | null {
  const freeBytes = freeBytesAtSync(to);
  const bytes = contentBytes - holeBytes;
  if (bytes + RESERVE_BYTES <= freeBytes) return null;
  const needs = `${sizeText(bytes + RESERVE_BYTES)} in ${dirname(to)}`;
  const reason = `To be unpacked, the backup needs ${needs}; ${sizeText(freeBytes)} are free.`;
  const remedy =
    'Make room on that disk: idunn doctor --disk shows what can be freed. ' +
    'idunn restore --path needs room only for one volume, folder or file.';
  return refusal('backup-no-space', reason, { remedy });
}

/** Finds a store that is not of its declared kind or is reached through a link. */
export function oddStore(to: string, state: StateContract): string | null {
  for (const { kind, path } of backedUpStores(state)) {
    for (let at = path; at !== '.'; at = dirname(at)) {
      const status = lstatSync(join(to, at), { throwIfNoEntry: false });
      const isRight = kind !== 'files' && at === path ? status?.isFile() : status?.isDirectory();
      if (isRight === false) return `${at} is not what the store ${path} needs`;
    }
  }
  return null;
}

/** Why a backup cannot become this state; `null` if it can. Its fleet and its machine do not matter. */
export function whyUnfit(
  backup: BackupManifest,
  state: StateContract,
  fromService: string | undefined,
): Refusal | null {
  if (backup.stateId !== state.stateId && backup.target !== fromService) {
    const whose = `the state ${backup.stateId} of ${backup.fleet}/${backup.target}`;
    const remedy = `To copy that data into this service, run idunn restore with --from-service ${backup.target}.`;
    return refusal('backup-foreign', `The backup holds ${whose}, not the state ${state.stateId}.`, { remedy });
  }
  const remedy = `Deploy a build that opens it first. The backup was taken under commit ${backup.revision}.`;
  if (!state.accepts.includes(schemaIn(state, backup))) {
    const reason = `The backup has the schema ${backup.stateSchema}; the build accepts ${state.accepts.join(', ')}.`;
    const migrated = ' If a migration lies between, add --with-code, or run idunn down, restore, and then idunn up.';
    return refusal('backup-not-accepted', reason, { remedy: remedy + migrated });
  }
  const odd = backup.stores.find(
    (its) => !backedUpStores(state).some(({ kind, path }) => kind === its.kind && path === its.path),
  );
  if (odd === undefined) return null;
  const reason = `The backup has the ${odd.kind} store ${odd.path}, which the build does not declare.`;
  return refusal('backup-not-accepted', reason, { remedy });
}

export interface NewRow {
  readonly epoch: number;
  readonly stateSchema: string;
}

/**
 * Writes lease rows without a holder into a private copy of a state (I1). A store that the backup lacks starts empty. A
 * database that once had a row also gets the new one, because a later build may check it again.
 */
export function writeNewRows(copy: string, state: StateContract, row: NewRow): void {
  const carriers = leaseCarriers(state);
  for (const store of new Set([...state.stores, ...carriers])) {
    const path = join(copy, store.path);
    const carries = carriers.includes(store);
    mkdirSync(store.kind === 'files' ? path : dirname(path), { recursive: true, mode: 0o700 });
    if (carries) closeSync(openSync(path, 'a', 0o600));
    if (store.kind === 'sqlite' && existsSync(path)) writeRow(path, state.stateId, row, carries);
  }
}

function writeRow(file: string, stateId: string, { epoch, stateSchema }: NewRow, carries: boolean): void {
  if (!carries && isEncrypted({ name: file, isForeign: false })) return;
  const database = openAnySchema(file, 0);
  try {
    if (carries) database.exec(`PRAGMA journal_mode = WAL; ${CREATE_TABLES}`);
    else if (database.prepare(HAS_TABLES).get()?.['tables'] !== 2) return;
    database.exec('DELETE FROM idunn_lease; DELETE FROM idunn_nonce');
    database.prepare(INSERT_ROW).run(stateId, epoch, null, null, stateSchema);
  } finally {
    database.close();
  }
}
