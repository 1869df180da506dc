import { someFiles } from '../../render/format.ts';
import type { FolderInput } from './input.ts';

const NAMED_IN_COMMAND = 4;

const labelsOf = (inputs: readonly FolderInput[]): string => someFiles([...new Set(inputs.map(({ label }) => label))]);

export function renderStored(inputs: readonly FolderInput[]): readonly string[] {
  const { kept = [], removed = [] } = Object.groupBy(inputs, ({ here }) => (here === null ? 'removed' : 'kept'));
  return [
    ...(kept.length === 0 ? [] : [`Storing ${labelsOf(kept)}.`]),
    ...(removed.length === 0 ? [] : [`Removing the stored ${labelsOf(removed)}.`]),
  ];
}

/** Warns when a writable file is first stored. It may be a key that somebody has mounted without `:ro`. */
export function renderUnencrypted(stored: readonly FolderInput[]): readonly string[] {
  const writable = stored.filter(({ isWritable, there }) => isWritable && there === null);
  if (writable.length === 0) return [];
  return [
    `warning: A container may write to ${labelsOf(writable)}, so that counts as data, ` +
      'and lies unencrypted in backups. To keep a secret out of them, mount it with :ro.',
  ];
}

const sentenceOf = ({ warning, there }: FolderInput): string =>
  warning ?? (there === null ? 'The server lacks {}.' : 'The server has another version of {} than this folder.');

/** The server's version may be the newer one, as after `idunn env set`. */
const wouldReplace = ({ there, changes }: FolderInput): boolean => there !== null && changes.length > 0;

/** The command that stores these paths. */
export type StoreCommand = (paths: readonly string[]) => string;

/** Says how to store some of `all` the differences. */
const adviserOf =
  (all: readonly FolderInput[], toStore: StoreCommand) =>
  (inputs: readonly FolderInput[]): string => {
    const paths = [...new Set(inputs.flatMap(({ path, changes }) => (changes.length > 0 && path) || []))];
    if (paths.length === 0) return '';
    const what = paths.length > NAMED_IN_COMMAND || inputs.some(({ changes }) => changes.length === 0) ? 'some' : 'it';
    const command = toStore(paths.slice(0, NAMED_IN_COMMAND));
    if (inputs.some(wouldReplace))
      return ` The server keeps its own. Only if this folder’s should replace that: ${command}`;
    // `--store` takes a whole env file, with the variables that the server has changed.
    const replaced = all.filter((input) => wouldReplace(input) && paths.includes(input.path ?? ''));
    const also = replaced.length === 0 ? '' : `, which also replaces the server’s ${labelsOf(replaced)}`;
    return ` To store ${what} from here${also}: ${command}`;
  };

/** Says what differs in these inputs, and how to store them. `all` has every difference. */
export const describeDifferences = (
  inputs: readonly FolderInput[],
  all: readonly FolderInput[],
  toStore: StoreCommand,
): readonly string[] =>
  Array.from(
    Map.groupBy(inputs, sentenceOf),
    ([sentence, alike]) => sentence.replace('{}', () => labelsOf(alike)) + adviserOf(all, toStore)(alike),
  );

/** A new difference gets a warning. Those that the user knows get a reminder. */
export function renderDifferences(
  fresh: readonly FolderInput[],
  known: readonly FolderInput[],
  toStore: StoreCommand,
): readonly string[] {
  const all = [...fresh, ...known];
  const adviceFor = adviserOf(all, toStore);
  const warnings = describeDifferences(fresh, all, toStore).map((text) => `warning: ${text}`);
  const repeated = known.filter(({ handling }) => handling !== 'name-once' && handling !== 'quiet');
  // The folder has not changed these, so advice to store them could undo an `idunn env set` or `env unset`.
  const mayBeNewer = (input: FolderInput): boolean =>
    wouldReplace(input) || input.changes.some(({ kind }) => kind === 'variable');
  const { own = [], lacked = [] } = Object.groupBy(repeated, (input) => (mayBeNewer(input) ? 'own' : 'lacked'));
  return [
    ...warnings,
    ...(own.length === 0 ? [] : [`The server keeps its own setting of ${labelsOf(own)}, and not this folder’s.`]),
    ...(lacked.length === 0 ? [] : [`The server differs from this folder in ${labelsOf(lacked)}.${adviceFor(lacked)}`]),
  ];
}
