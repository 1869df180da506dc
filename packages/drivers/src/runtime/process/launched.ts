import { type Digest, digestJson, type Outcome, ok } from '@idunn/kernel';
import type { LaunchWords } from '../activations/launch-words.ts';
import { runsSealed } from './becomes.ts';
import type { FileDigests } from './file-digests.ts';
import { type Argv, executedWords } from './program-file.ts';
import type { Ticket } from './ticket.ts';

/** What is seen of a process: digest of the bytes that execute, argv as it can be read there, and where it stands. */
export interface Image {
  readonly executable: Digest;
  readonly words: readonly string[];
  readonly cwd: string;
}

/** How what runs is known again: as a script, and as what a start script has turned into. */
type Marks = Pick<Ticket, 'script' | 'becomes'>;

/** The words that execute for a command, and their marks. Without `digests` nobody will observe it. */
export async function executed(
  command: LaunchWords,
  digests?: FileDigests,
): Promise<Outcome<{ readonly words: LaunchWords; readonly marks: Marks }>> {
  const argv = executedWords(command.argv, command.environment['PATH']);
  if (!argv.ok) return argv;
  const words = { ...command, argv: argv.value };
  const marks = digests === undefined ? ok({}) : await marksOf(command.argv[0], words, digests);
  return marks.ok ? ok({ words, marks: marks.value }) : marks;
}

/** What a ticket keeps of the program that will be observed: `named` is its first word, `argv` what executes. */
export async function marksOf(
  named: string,
  { argv, becomes, environment }: LaunchWords,
  digests: FileDigests,
): Promise<Outcome<Marks>> {
  if (becomes === undefined) return ok(await scriptOf(named, argv, digests));
  const { program, file, module } = becomes;
  const executed = executedWords([program], environment['PATH']);
  if (!executed.ok) return executed;
  const [runs] = executed.value;
  const told = { file: runs === file ? null : file, ...(module === undefined ? {} : { module }) };
  return ok({
    ...(await scriptOf(program, executed.value, digests)),
    becomes: { runs: (await digests.of(runs)).digest, ...told },
  });
}

/** Of a script: its own digest, and that of the program that executes it. */
async function scriptOf(named: string, argv: Argv, digests: FileDigests): Promise<Marks> {
  if (named === argv[0]) return {};
  const [file, runs] = await Promise.all([digests.of(named), digests.of(argv[0])]);
  return { script: { file: file.digest, runs: runs.digest } };
}

/**
 * What runs, in the terms of the launch contract (I2): a script is what it is run from, and an argv that its program
 * wrote over is the one that it was launched with. `becoming`: a start script that has not ended in its `exec`.
 * Everything else is told as it is.
 */
export function asLaunched(
  image: Image,
  ticket: Ticket,
): { readonly executable: Digest; readonly argv: Digest } | 'becoming' {
  const { words } = image;
  const { argv, script, becomes } = ticket;
  const seen = digestJson(words);
  if (becomes !== undefined && seen === argv) return 'becoming';
  const isOurs =
    becomes === undefined ? seen === argv || isTitle(words, ticket.argvBytes) : hasBecome(image, becomes, script);
  if (!isOurs) return { executable: image.executable, argv: seen };
  return { executable: image.executable === script?.runs ? script.file : image.executable, argv };
}

/** One text in memory that held more words: how a program names itself for `ps`. */
const isTitle = (words: readonly string[], argvBytes: number | undefined): boolean =>
  argvBytes !== undefined && isOneText(words) && Buffer.byteLength(words.join('\0')) + 1 >= argvBytes;

const isOneText = (words: readonly string[]): boolean => words.slice(1).every((word) => word === '');

/** A program that wrote over its words left more than one of them, or a text that is no word. */
const isOwnTitle = (words: readonly string[]): boolean =>
  isOneText(words) && (words.length > 1 || /\s/.test(words[0] ?? ''));

function hasBecome(
  image: Image,
  { runs, file, module }: NonNullable<Marks['becomes']>,
  script: Marks['script'],
): boolean {
  if (image.executable !== runs) return false;
  if (file === null || isOwnTitle(image.words)) return true;
  return runsSealed(image, { file, ...(module === undefined ? {} : { module }) }, script);
}
