// Finds what a name selects in a backup, and decides how that may get back into the live data.
import { statSync } from 'node:fs';
import type { StateContract } from '@idunn/config';
import { type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import { leaseCarriers } from '@idunn/system/user/lease-carriers';
import { schemaIn } from '../schema-in.ts';
import { ancestorsOf, isAt } from './ancestors.ts';
import type { ArchiveContents, ContentsEntry } from './contents.ts';
import { databasesIn, isDatabaseDirectory, isPartOfServer, sideFilesOf } from './databases.ts';
import { liveStatus, outsideOf } from './live.ts';
import { fromTop, pathNamesOf } from './names.ts';
import { whyOtherServer } from './servers.ts';

/** How many names a refusal suggests. */
const SUGGESTED = 8;
const BESIDE = 'Or add --beside, for a copy beside the live data.';
const WHOLE = `Leave out --path to restore all the data. ${BESIDE}`;

export interface PathSelection {
  /** The path as its user names it. */
  readonly name: string;
  readonly entry: ContentsEntry;
  /** The path in the state root. A database in one file also has those of its side files, which need not exist. */
  readonly paths: readonly string[];
  /** The backup's entries at and below `paths`. */
  readonly entries: readonly ContentsEntry[];
  /** See `databasesIn`. */
  readonly databases: ReadonlyMap<string, string>;
  readonly hasDatabase: boolean;
}

export function select(contents: ArchiveContents, state: StateContract, name: string): Outcome<PathSelection> {
  const names = pathNamesOf(state);
  // The top decides what a name means. So a file that a volume lacks is not taken from a folder of the same name.
  const chain = names
    .pathsOf(name)
    .map((path) => fromTop(names, path))
    .find(([top]) => top !== undefined && contents.entries.has(top));
  const entry = contents.entries.get(chain?.at(-1) ?? '');
  if (entry === undefined) return refused(notInBackup(contents, state, name, chain ?? []));

  const databases = databasesIn(contents, state);
  const isDatabaseFile = entry.type !== 'directory' && databases.get(entry.path) === entry.path;
  const paths = [entry.path, ...(isDatabaseFile ? sideFilesOf(entry.path) : [])];
  const entries = [...contents.entries.values()].filter(({ path }) => paths.some((top) => isAt(top, path)));
  const hasDatabase = entries.some(({ path }) => databases.has(path));
  return ok({ name: names.nameOf(entry.path), entry, paths, entries, databases, hasDatabase });
}

function notInBackup(
  { manifest, entries }: ArchiveContents,
  state: StateContract,
  name: string,
  chain: readonly string[],
) {
  const names = pathNamesOf(state);
  const nearest = chain.findLast((path) => entries.has(path));
  const tops = [...entries.keys()].filter((path) => names.isTop(path)).map((path) => names.nameOf(path));
  const suggested = tops.slice(0, SUGGESTED).join(', ') + (tops.length > SUGGESTED ? ', …' : '');
  const hint = nearest === undefined ? `A path begins with one of: ${suggested}.` : `It has ${names.nameOf(nearest)}.`;
  const remedy =
    `idunn backup ${manifest.target} --files shows what a backup holds. An older one may have the path, ` +
    'or a newer off-site one: see idunn offsite list and idunn offsite fetch.';
  return refusal('backup-not-accepted', `The backup has no ${name}. ${tops.length === 0 ? '' : hint}`.trim(), {
    remedy,
  });
}

/** Whether a path of the selection belongs to a database. */
export const isOfDatabase = ({ databases }: PathSelection, path: string): boolean =>
  [...ancestorsOf(path), path].some((one) => databases.has(one));

const notInPlace = (reason: string, remedy: string): Refusal => refusal('backup-not-accepted', reason, { remedy });

/** Why nothing of the selection may be written to its original path, even while the service is stopped. */
export function whyNotInPlace(state: StateContract, { name, entry, databases }: PathSelection): Refusal | null {
  const names = pathNamesOf(state);
  const above = fromTop(names, entry.path).slice(0, -1);
  const instead = (path: string): string => `Restore all of ${names.nameOf(path)} instead. ${BESIDE}`;

  const outside = outsideOf(state, entry.path);
  if (outside?.source === null)
    return notInPlace(`${name} lies in storage that Idunn does not back up now.`, 'Add --beside for a copy of it.');

  const isLive = (path: string): boolean => liveStatus(state, path) !== null;
  const database =
    above.find((one) => databases.has(one) || isDatabaseDirectory(one, isLive)) ?? databases.get(entry.path);
  if (database !== undefined && database !== entry.path) {
    const reason = `${name} is a part of the database in ${names.nameOf(database)}, whose files must fit together.`;
    return notInPlace(reason, instead(database));
  }

  const blocked = above.find((path) => liveStatus(state, path)?.isDirectory() === false);
  if (blocked !== undefined)
    return notInPlace(`${names.nameOf(blocked)} is now a link or a file, and no longer a folder.`, instead(blocked));

  return outside === null ? whyNotRenamed(state, entry.path, 'Add --beside, and copy the files from there.') : null;
}

/** Why a temporary copy in the state root cannot be renamed to this path. */
export function whyNotRenamed(state: StateContract, path: string, remedy: string): Refusal | null {
  const names = pathNamesOf(state);
  const device = statSync(state.root, { throwIfNoEntry: false })?.dev;
  const mounted = fromTop(names, path).find((one) => (liveStatus(state, one)?.dev ?? device) !== device);
  if (mounted === undefined) return null;
  return refusal('store-immovable', `${names.nameOf(mounted)} is on another disk than ${state.root}.`, { remedy });
}

/** Why the selection may not replace what is live. */
export function whyNotReplaced(
  { manifest }: ArchiveContents,
  state: StateContract,
  selection: PathSelection,
): Refusal | null {
  const { name, entry, entries, hasDatabase } = selection;
  const misplaced = whyNotInPlace(state, selection);
  if (misplaced !== null) return misplaced;
  if (isPartOfServer(entries))
    return notInPlace(`${name} holds only some files of a PostgreSQL server, and the others lie elsewhere.`, WHOLE);
  // Such a database says who may write (I1), and its row must agree with those of the others.
  if (leaseCarriers(state).some(({ path }) => isAt(entry.path, path)))
    return notInPlace(`${name} holds the lease of a program that uses Idunn’s library.`, WHOLE);
  if (!hasDatabase) return null;

  const withCode = `Leave out --path, and add --with-code to restore all the data with its code. ${BESIDE}`;
  if (schemaIn(state, manifest) !== state.schema)
    return notInPlace(
      `The backup has the schema ${manifest.stateSchema}, and the build has ${state.schema}.`,
      withCode,
    );
  const otherServer = whyOtherServer(state, entry.path, entries);
  return otherServer === null ? null : notInPlace(otherServer, withCode);
}

/** The folder on the way to the selection that is gone, and that only a restarted program would see again. */
export function goneMountOf(state: StateContract, { entry }: PathSelection): string | undefined {
  const names = pathNamesOf(state);
  const gone = fromTop(names, entry.path).find((path) => liveStatus(state, path) === null);
  if (gone === undefined) return undefined;
  const isDirectory = gone !== entry.path || entry.type === 'directory';
  return names.isTop(gone) || (isDirectory && names.mayBeMounted(gone)) ? gone : undefined;
}

/**
 * Whether all of the selection can come back while the service runs. Whatever exists may be open or mounted, and a
 * program may still write to a database that was deleted.
 */
export const needsNoStop = (state: StateContract, selection: PathSelection): boolean =>
  !selection.hasDatabase &&
  liveStatus(state, selection.entry.path) === null &&
  !goneMountOf(state, selection) &&
  whyNotRenamed(state, selection.entry.path, '') === null;
