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

/** Warns when a writable file is first stored, because Compose would keep what a container writes to it. */
export function renderOverwritten(stored: readonly FolderInput[]): readonly string[] {
  const writable = stored.filter(({ isWritable, there }) => isWritable && there === null);
  if (writable.length === 0) return [];
  return [
    `warning: The server does not keep what a container writes to ${labelsOf(writable)}. ` +
      'If your app saves its settings there, commit the file, or let the app create it in a mounted directory.',
  ];
}

const sentenceOf = ({ warning, there }: FolderInput): string =>
  warning ?? (there === null ? 'The server lacks {}.' : 'The server has another version of {} than this folder.');

/** A new difference gets a warning. Those that the user knows share one line. */
export function renderDifferences(
  fresh: readonly FolderInput[],
  known: readonly FolderInput[],
  toStore: (paths: readonly string[]) => string,
): readonly string[] {
  const adviceFor = (inputs: readonly FolderInput[]): string => {
    const paths = [...new Set(inputs.flatMap(({ path, changes }) => (changes.length > 0 && path) || []))];
    if (paths.length === 0) return '';
    const what = paths.length > NAMED_IN_COMMAND || inputs.some(({ changes }) => changes.length === 0) ? 'some' : 'it';
    const command = toStore(paths.slice(0, NAMED_IN_COMMAND));
    // The server's value may be the newer one, as after `idunn env set`.
    if (inputs.some(({ there, changes }) => there !== null && changes.length > 0))
      return ` The server keeps its own. Only if this folder’s should replace that: ${command}`;
    return ` To store ${what} from here: ${command}`;
  };
  const warnings = Array.from(
    Map.groupBy(fresh, sentenceOf),
    ([sentence, alike]) => `warning: ${sentence.replace('{}', () => labelsOf(alike))}${adviceFor(alike)}`,
  );
  const repeated = known.filter(({ handling }) => handling !== 'name-once' && handling !== 'quiet');
  const reminder = `The server differs from this folder in ${labelsOf(repeated)}.${adviceFor(repeated)}`;
  return [...warnings, ...(repeated.length === 0 ? [] : [reminder])];
}
