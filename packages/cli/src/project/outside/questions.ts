// The questions before a deployment that would lack what Compose takes from the folder. Pure.
import { consentTo, type Question } from '@idunn/kernel';
import { someFiles } from '../../render/format.ts';
import { isInFolder } from './files.ts';
import type { FolderInput } from './input.ts';
import { describeDifferences, type StoreCommand } from './render.ts';

/** One question for each file or setting among the `fresh` differences. `all` has every difference. */
export function questionsAbout(
  fresh: readonly FolderInput[],
  all: readonly FolderInput[],
  toStore: StoreCommand,
): readonly Question[] {
  const needed = fresh.filter(
    ({ handling, mayBeUnused }) => !mayBeUnused && !['quiet', 'name-once'].includes(handling),
  );
  return Array.from(
    Map.groupBy(needed, ({ path, key }) => path ?? key.replace(' ', ':')),
    ([subject, inputs]) => ({
      consent: consentTo('ignore', subject),
      danger: describeDifferences(inputs, all, toStore).join(' '),
    }),
  );
}

export function questionAboutData(target: string, path: string): Question {
  const written = isInFolder(path) ? `./${path}` : path;
  return {
    consent: consentTo('ignore', path),
    danger: `Compose would mount ${written} with the data that it has here. ${target} would start without it.`,
  };
}

/** For a folder that Idunn's reader cannot read, so that it cannot tell which untracked paths matter. */
export const questionAboutUnread = (reason: string, untracked: readonly string[]): Question => ({
  consent: consentTo('ignore', 'untracked-files'),
  danger: `${reason}. So the server would not get what the project uses of ${someFiles(untracked)}.`,
});

export const questionAboutPointers = (paths: readonly string[], remedy: string): Question => ({
  consent: consentTo('ignore', 'lfs-files'),
  danger: `The containers would get only Git LFS pointers in place of ${someFiles(paths)}. ${remedy}`,
});
