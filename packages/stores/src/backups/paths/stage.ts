// The archiver's work for one path: it lists the path, or unpacks it into a temporary copy in the state root.
import { mkdirSync, statSync } from 'node:fs';
import { containerOf, type LaunchContract, type StateContract } from '@idunn/config';
import { freeBytesAtSync, isErrno, messageOf, type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import { sizeText } from '@idunn/kernel/helper';
import { isMapped, RANGE_IDS } from '@idunn/system/user/id-range';
import { RESERVE_BYTES } from '../../copy/stores.ts';
import { canClone } from '../../exact/links/linked-file.ts';
import { mayBeHardLink, mayLinkBack } from '../../exact/links/place.ts';
import { syncCopy } from '../../exact/mirror-index.ts';
import type { BackupManifest } from '../manifest.ts';
import { ancestorsOf } from './ancestors.ts';
import { type BrowsedBackup, type BrowseQuery, browse } from './browse.ts';
import { type ArchiveContents, type ContentsEntry, readContents } from './contents.ts';
import { type Extraction, extract } from './extract.ts';
import { liveStatus, pinOwn } from './live.ts';
import { pathNamesOf } from './names.ts';
import { STAGED } from './place.ts';
import {
  goneMountOf,
  isOfDatabase,
  type PathSelection,
  select,
  whyNotInPlace,
  whyNotRenamed,
  whyNotReplaced,
} from './selection.ts';
import { imagesOfRestored, type ServerImages } from './servers.ts';

const BLOCK_BYTES = 4_096;

interface Source {
  readonly file: string;
  readonly state: StateContract;
  /** The directory for the lists of `readContents`. */
  readonly lists: string;
}

export type BrowseOrders = Source & { readonly query: BrowseQuery };

export interface StageOrders extends Source {
  readonly launch: LaunchContract;
  readonly path: string;
  readonly mode: 'replace' | 'missing' | 'beside';
  /** A new directory in the state root. */
  readonly draft: string;
}

export interface StagedPath extends Pick<PathSelection, 'name' | 'paths' | 'hasDatabase'> {
  readonly manifest: BackupManifest;
  readonly files: number;
  readonly bytes: number;
  readonly warnings: readonly string[];
  readonly images: ServerImages;
}

export async function browseBackup(orders: BrowseOrders): Promise<Outcome<BrowsedBackup>> {
  const contents = await ownContents(orders);
  return contents.ok ? browse(contents.value, orders.state, orders.query) : contents;
}

/** Checks the path and the room, and then fills the temporary copy durably. The live data is only read. */
export async function stagePath(orders: StageOrders): Promise<Outcome<StagedPath>> {
  const { file, state, draft } = orders;
  const contents = await ownContents(orders);
  if (!contents.ok) return contents;
  const selected = select(contents.value, state, orders.path);
  if (!selected.ok) return selected;
  const [{ manifest }, selection] = [contents.value, selected.value];
  const chosen = choose(contents.value, selection, orders);
  if (!chosen.ok) return chosen;
  const { entries, notes } = chosen.value;
  // A copy beside the live data is for a person to change, so it shares nothing with that data.
  const linksBack = orders.mode !== 'beside' && mayLinkBack(manifest, file, state);
  const isClone = linksBack && canClone(file, state.root);
  const copied = entries.filter(
    ({ isLinked, path }) => !(isLinked && linksBack && (isClone || mayBeHardLink(manifest, path))),
  );
  const noRoom = whyNoRoom(selection.name, copied, state.root);
  if (noRoom !== null) return refused(noRoom);

  mkdirSync(draft, { mode: 0o700 });
  using work = pinOwn(draft);
  try {
    const ownerOf = ownersFor(orders, selection.entry.path);
    const to = `${work.path}/${STAGED}`;
    const warnings = await extract({ file, digest: manifest.digest, state, entries, ownerOf, linksBack, to });
    syncCopy(state.root, null);
    const files = entries.filter(({ type }) => type !== 'directory');
    const size = { files: files.length, bytes: files.reduce((sum, entry) => sum + entry.size, 0) };
    const { name, paths, hasDatabase } = selection;
    const losses = (manifest.losses ?? []).map(({ text }) => `The backup is not exact: ${text}.`);
    const images = imagesOfRestored(contents.value, state, selection.entry.path);
    return ok({ manifest, name, paths, hasDatabase, images, ...size, warnings: [...losses, ...notes, ...warnings] });
  } catch (error) {
    if (isErrno(error, 'ENOSPC', 'EDQUOT')) return refused(refusal('backup-no-space', `${state.root} is full.`));
    if (isErrno(error, 'EPERM', 'EACCES', 'EIO')) throw error;
    return damaged(file, error);
  }
}

const damaged = (file: string, error: unknown): Outcome<never> =>
  refused(refusal('backup-damaged', `${file} is not an intact backup: ${messageOf(error)}.`));

async function ownContents({ file, state, lists }: Source): Promise<Outcome<ArchiveContents>> {
  try {
    const contents = await readContents(file, lists);
    const { stateId, fleet, target } = contents.manifest;
    if (stateId === state.stateId) return ok(contents);
    const remedy = 'Choose a backup of this service. Only a whole backup can be restored into another one.';
    return refused(refusal('backup-foreign', `The backup holds the data of ${fleet}/${target}.`, { remedy }));
  } catch (error) {
    if (!isErrno(error, 'ENOENT', 'EACCES')) return damaged(file, error);
    return refused(refusal('backup-unreadable', `${file} cannot be read: ${messageOf(error)}.`));
  }
}

type Chosen = Readonly<{ entries: readonly ContentsEntry[]; notes: readonly string[] }>;

function choose(contents: ArchiveContents, selection: PathSelection, { state, mode }: StageOrders): Outcome<Chosen> {
  if (mode === 'missing') return chooseMissing(state, selection);
  const why = mode === 'beside' ? null : whyNotReplaced(contents, state, selection);
  return why === null ? ok({ entries: selection.entries, notes: [] }) : refused(why);
}

/** A database deletes files of its own, and one that came back could ruin it. So databases are left out. */
function chooseMissing(state: StateContract, selection: PathSelection): Outcome<Chosen> {
  const { name, entry, hasDatabase } = selection;
  const remedy = 'Leave out --missing. Idunn then stops the service for the restore.';
  const why = whyNotInPlace(state, selection) ?? whyNotRenamed(state, entry.path, remedy);
  if (why !== null) return refused(why);
  if (isOfDatabase(selection, entry.path))
    return refused(refusal('backup-not-accepted', `${name} is a database.`, { remedy }));
  const gone = goneMountOf(state, selection);
  if (gone !== undefined) {
    const reason = `All of ${pathNamesOf(state).nameOf(gone)} is gone, and a running program might not see it again.`;
    return refused(refusal('backup-not-accepted', reason, { remedy }));
  }

  const blocked = new Set<string>();
  const entries = selection.entries.filter(({ path, type }) => {
    if (isOfDatabase(selection, path) || ancestorsOf(path).some((one) => blocked.has(one))) return false;
    const status = liveStatus(state, path);
    if (type === 'directory' && status?.isDirectory() === false) blocked.add(path);
    return status === null;
  });
  const notes = [
    ...(hasDatabase ? [`The databases in ${name} were left as they are.`] : []),
    ...(blocked.size > 0 ? [`A link or a file lies in the place of a folder in ${name}, which was left out.`] : []),
  ];
  return ok({ entries, notes });
}

function whyNoRoom(name: string, entries: readonly ContentsEntry[], root: string): Refusal | null {
  const roomOf = ({ size, holeBytes = 0 }: ContentsEntry): number =>
    Math.max(1, Math.ceil((size - holeBytes) / BLOCK_BYTES)) * BLOCK_BYTES;
  // All names of a file share its room.
  const rooms = new Map(entries.map((entry) => [entry.firstPath ?? entry.path, roomOf(entry)]));
  const [bytes, freeBytes] = [[...rooms.values()].reduce((sum, room) => sum + room, 0), freeBytesAtSync(root)];
  if (bytes + RESERVE_BYTES <= freeBytes) return null;
  const needed = `${name} needs ${sizeText(bytes)}, and ${sizeText(RESERVE_BYTES)} must stay free`;
  return refusal('backup-no-space', `${needed}; ${sizeText(freeBytes)} are free in ${root}.`);
}

/**
 * The backup of a service with a recipe has the owners that its container saw, or none. The live directory around the
 * path shows which user or range of ids the service has here.
 */
function ownersFor({ state, launch }: StageOrders, path: string): Extraction['ownerOf'] {
  const around = ancestorsOf(path).map((one) => liveStatus(state, one));
  const live = around.findLast((status) => status?.isDirectory() === true) ?? statSync(state.root);
  if (process.geteuid?.() !== 0) return () => ({ uid: process.geteuid?.() ?? 0, gid: process.getegid?.() ?? 0 });
  if (containerOf(launch)?.root === 'unmapped') return ({ uid, gid }) => ({ uid, gid });
  if (!isMapped(live.uid)) return () => ({ uid: live.uid, gid: live.gid });
  const firstOf = (id: number): number => id - (id % RANGE_IDS);
  return ({ uid, gid }) => ({ uid: firstOf(live.uid) + uid, gid: firstOf(live.gid) + gid });
}
