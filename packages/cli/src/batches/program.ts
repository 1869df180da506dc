import { Argument, type Command, Option } from 'commander';
import { subjectName, wholeNumberTo } from '../program/arguments.ts';

export const PARALLEL_LIMIT = 64;

export const parallel = new Option(
  '--parallel <services>',
  'of several services, work on at most this many at once (default: the fleet’s, else 4)',
).argParser(wholeNumberTo(PARALLEL_LIMIT));

export const more = new Argument('[more...]', 'further services or profiles').argParser(
  (text, before: readonly string[] | undefined) => [...(before ?? []), subjectName(text)],
);

export const isSeveral = (subjects: readonly string[]): boolean =>
  subjects.length > 1 || subjects.some((word) => word.startsWith('profile:'));

export const isBatchId = (word: string | undefined): word is string => word?.startsWith('batch:') === true;

/** Ends the command as a usage error if one of these options was given. */
export function onlyForOne(command: Command, ...options: readonly string[]): void {
  const given = options.find((name) => name in command.opts());
  const flag = given?.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
  if (flag !== undefined) command.error(`error: --${flag} is for one service, not for a profile or several`);
}
