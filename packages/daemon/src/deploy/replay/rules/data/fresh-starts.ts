// Finds a version that has begun anew in another database or folder, and leaves the old data untouched.
import type { CountedFolder, CountedPlace, DataCounts, DataLocation } from '@idunn/authority';
import { holdsAccounts, lastingIn } from './names.ts';
import { sumOf, totalOf } from './shrinking.ts';

/** With so many databases of one schema, an app has one for each customer or day, and may rightly begin another. */
const FAMILY = 3;
/** Two folders may share fewer names by chance. */
const SURE_NAMES = 3;
/** An avoided database stops a deployment if it is the app's main one. */
const MAIN = { share: 0.9, tables: 3 } as const;

export interface NewBeginning {
  readonly what: 'database' | 'folder';
  readonly old: CountedPlace | CountedFolder;
  /** `null` if the version only avoids the old database or folder. */
  readonly begun: DataLocation | null;
  /** The lasting rows or files of the old database or folder. */
  readonly size: number;
  readonly isSure: boolean;
}

export const isSameLocation = (one: DataLocation, other: DataLocation): boolean =>
  one.root === other.root && one.path === other.path && one.isInContainer === other.isInContainer;

export function freshStartsIn(counts: DataCounts): readonly NewBeginning[] {
  const databases = counts.places.filter(({ kind }) => kind !== 'files');
  const begun = databases.flatMap((place) => (place.before?.length ? [] : secondDatabase(place, databases)));
  const found = [...begun, ...secondFolders(counts)].map((one) => ({
    ...one,
    isSure: one.isSure && counts.addsPrograms !== true,
  }));
  const all = [...found, ...databases.flatMap((place) => avoided(place, counts.places))];
  // One finding for each root is enough, and a sure one is the best.
  return [...Map.groupBy(all, ({ old }) => old.root).values()].flatMap(
    (own) => own.find(({ isSure }) => isSure) ?? own.slice(0, 1),
  );
}

/** A new database that has the tables of an old one, but not its rows. A copy, or one for another purpose, is none. */
function secondDatabase(begun: CountedPlace, databases: readonly CountedPlace[]): NewBeginning[] {
  const counts = new Map(begun.after?.map(({ name, count, estimate }) => [name, estimate ? Infinity : count]));
  const alike = databases.filter((place) => {
    const lasting = lastingIn(place);
    return lasting.length > 0 && 2 * lasting.filter(({ name }) => counts.has(name)).length > lasting.length;
  });
  const [old] = alike.toSorted((one, other) => sumOf(lastingIn(other)) - sumOf(lastingIn(one)));
  if (old === undefined || alike.some(({ use }) => use === 'used')) return [];

  const shared = lastingIn(old).filter(({ name }) => counts.has(name));
  const kept = shared.reduce((sum, { name, count }) => sum + Math.min(count, counts.get(name) ?? 0), 0);
  const empty = shared.filter(({ name }) => counts.get(name) === 0);
  const lacksRows =
    2 * kept <= sumOf(shared) || 4 * empty.length >= shared.length || empty.some(({ name }) => holdsAccounts(name));
  // An auxiliary database may share one small table, such as `settings`, with a small main one.
  const isSure = alike.length < FAMILY && (shared.length > 1 || 2 * shared.length >= (old.before?.length ?? 0));
  return lacksRows ? [{ what: 'database', old, begun, size: sumOf(lastingIn(old)), isSure }] : [];
}

/** A new folder that has mostly the names of an untouched one, but fewer files. */
function secondFolders({ folders, places }: DataCounts): NewBeginning[] {
  const isIdle = ({ root }: CountedFolder): boolean =>
    places.some((place) => place.root === root && !place.isInContainer && lastingIn(place).length > 0) &&
    !places.some((place) => place.root === root && place.kind === 'sqlite' && place.before && place.use === 'used');
  const untouched = folders.filter((folder) => !folder.isNew && isIdle(folder));
  return folders.flatMap((begun) => {
    const sharedWith = ({ names }: CountedFolder): number => begun.names.filter((name) => names.includes(name)).length;
    const alike =
      begun.isNew && begun.files > 0 ? untouched.filter((one) => 3 * sharedWith(one) >= 2 * begun.names.length) : [];
    const [old] = alike;
    // Several folders of one layout belong to users or to repositories, and an app may rightly add another.
    if (old === undefined || alike.length > 1 || begun.files >= old.files) return [];
    const isElsewhere = begun.isInContainer === true || begun.root !== old.root;
    if (!isElsewhere && 2 * begun.files > old.files) return [];
    return { what: 'folder', old, begun, size: old.files, isSure: isElsewhere && sharedWith(old) >= SURE_NAMES };
  });
}

/** An app that finds no data may show its installer, and begin no database until somebody has filled that in. */
function avoided(old: CountedPlace, places: readonly CountedPlace[]): NewBeginning[] {
  const lasting = lastingIn(old);
  const size = sumOf(lasting);
  if (old.use !== 'avoided' || size === 0 || size < MAIN.share * totalOf(places, 'rows')) return [];
  const moved = sumOf(
    places.flatMap(({ kind, before, after }) => (kind === 'files' || before?.length ? [] : (after ?? []))),
  );
  return 2 * moved > size ? [] : [{ what: 'database', old, begun: null, size, isSure: lasting.length >= MAIN.tables }];
}
