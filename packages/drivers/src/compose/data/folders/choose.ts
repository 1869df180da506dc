// Decides which folders of a project's data are linked, from the binding and from what earlier copies have seen. Pure.
import { PROJECT_STORE, type StateContract } from '@idunn/config';
import { consentTo, megabytes, type Question } from '@idunn/kernel';
import type { LargeFolder } from '@idunn/release';
import { PROJECT_NAMES } from '@idunn/stores';
import { isInFolders, type LinkRules, type RawPath, rawPath, readable } from '@idunn/stores/exact';
import { z } from 'zod';

/** Up to this many files of a folder may be changed in place. Those are then copied, and the others stay linked. */
export const EDITED_LIMIT = 20;

const storedSchema = z.object({
  /** The folders that have been large. They stay linked if they shrink. */
  large: z.array(z.string()).default([]),
  /** The folders of which no copy fitted into the last snapshot. */
  hardLinked: z.array(z.string()).readonly().optional(),
  /** Those of them that an earlier release has hard-linked without asking. Their backups go on. */
  unasked: z.array(z.string()).readonly().default([]),
  /** The hard-linked files that were changed in place, live or in a rehearsal. */
  edited: z.array(z.string()).default([]),
  /** The linked files of each folder, at the last copy. */
  sizes: z.record(z.string(), z.object({ files: z.number(), bytes: z.number() })).default({}),
  isClone: z.boolean().default(false),
});

/** The paths are raw, and begin with a slash below the data directory. */
export const seenSchema = storedSchema.transform(({ hardLinked, ...seen }) => {
  // Earlier releases made hard links wherever they could not clone.
  const before: readonly RawPath[] = seen.isClone ? [] : Object.keys(seen.sizes);
  return hardLinked === undefined
    ? { ...seen, hardLinked: before, unasked: before }
    : { ...seen, hardLinked, unasked: seen.unasked.filter((folder) => hardLinked.includes(folder)) };
});
export type SeenFolders = z.infer<typeof seenSchema>;
export type LinkSettings = StateContract['folderLinks'];

const isAt = (folder: RawPath, path: RawPath): boolean => isInFolders([folder], path);

export const nameOf = (path: RawPath): string => PROJECT_NAMES.nameOf(PROJECT_STORE.path + readable(path));

function chosenFor(settings: LinkSettings, way: 'link' | 'copy'): readonly RawPath[] {
  const names = Object.entries(settings?.folders ?? {}).flatMap(([name, chosen]) => (chosen === way ? name : []));
  return names
    .flatMap((name) => PROJECT_NAMES.pathsOf(name))
    .map((path) => rawPath(path.slice(PROJECT_STORE.path.length)));
}

const editedIn = (folder: RawPath, edited: readonly RawPath[]): readonly RawPath[] =>
  edited.filter((path) => isAt(folder, path));

/** The edits that count against a folder. Below a path that the binding names, the operator has decided. */
function isOftenEdited(folder: RawPath, settings: LinkSettings, { edited }: SeenFolders): boolean {
  const decided = [...chosenFor(settings, 'link'), ...chosenFor(settings, 'copy')];
  const inner = decided.filter((path) => path !== folder && isAt(folder, path));
  return editedIn(folder, edited).filter((path) => !inner.some((one) => isAt(one, path))).length > EDITED_LIMIT;
}

export function rulesOf(settings: LinkSettings, seen: SeenFolders): LinkRules {
  const copied = chosenFor(settings, 'copy');
  const isQuiet = (folder: RawPath): boolean => !copied.includes(folder) && !isOftenEdited(folder, settings, seen);
  const large = settings?.large === false ? [] : seen.large.filter(isQuiet);
  // The operator has accepted the edits in these folders, and the disk may have no room even for the first of them.
  const accepted = chosenFor(settings, 'link').filter((folder) => isOftenEdited(folder, settings, seen));
  const edited = seen.edited.filter((path) => !accepted.some((folder) => isAt(folder, path)));
  return { linked: [...new Set([...large, ...chosenFor(settings, 'link')])], copied: [...copied, ...edited] };
}

/** Adds files that were changed in place. It keeps one more for each folder than the limit allows. */
export function withEdited(settings: LinkSettings, seen: SeenFolders, paths: readonly RawPath[]): SeenFolders {
  const folders = [...seen.large, ...chosenFor(settings, 'link'), ...chosenFor(settings, 'copy')].toSorted(
    (a, b) => b.length - a.length,
  );
  const byFolder = Map.groupBy(new Set([...seen.edited, ...paths]), (path) => folders.find((one) => isAt(one, path)));
  return { ...seen, edited: [...byFolder.values()].flatMap((edited) => edited.slice(0, EDITED_LIMIT + 1)) };
}

/** Describes each folder that is large, or that the last copy has linked. */
export function describeFolders(settings: LinkSettings, seen: SeenFolders): LargeFolder[] {
  const { linked } = rulesOf(settings, seen);
  return [...new Set([...seen.large, ...Object.keys(seen.sizes)])].toSorted().map((folder) => {
    const isLinked = linked.includes(folder);
    const otherwise = isLinked && seen.isClone ? 'clone' : 'copy';
    return {
      name: nameOf(folder),
      heldAs: isLinked && isInFolders(seen.hardLinked, folder) ? 'hard-link' : otherwise,
      ...((isLinked && seen.sizes[folder]) || { files: 0, bytes: 0 }),
      edited: editedIn(folder, seen.edited).map(nameOf),
      isOftenEdited: isOftenEdited(folder, settings, seen),
    };
  });
}

/** What the operator must accept before hard links in these folders serve as a snapshot or a backup. */
export function hardLinkQuestions(
  settings: LinkSettings,
  { sizes }: SeenFolders,
  folders: readonly RawPath[],
): Question[] {
  // Whoever has written `link` for a folder has accepted just that.
  const open = folders.filter((folder) => !chosenFor(settings, 'link').includes(folder));
  return open.map((folder) => ({
    consent: consentTo('hard-links', nameOf(folder)),
    danger:
      `The disk has no room for a copy of ${nameOf(folder)} (${megabytes(sizes[folder]?.bytes ?? 0)}). ` +
      'Idunn can keep hard links to its files instead, but those are no backup. ' +
      'They bring back a deleted file, and not one that was changed in place.',
  }));
}
