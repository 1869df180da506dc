// Records at launch what a process should run, so that what /proc shows later can be compared with it (I2).
import { type Digest, digestJson, type Outcome, ok } from '@idunn/kernel';
import type { LaunchWords } from '../activations/launch-command.ts';
import { runsSealed } from './becomes.ts';
import type { FileDigests } from './file-digests.ts';
import { type Argv, executedWords } from './program-file.ts';
import type { Ticket } from './ticket.ts';

/** What /proc shows of a process: the executable's digest, its argv and its working directory. */
export interface Image {
  readonly executable: Digest;
  readonly words: readonly string[];
  readonly cwd: string;
}

/** What identifies the running program if it is a script or is exec'd by a start script. */
type Marks = Pick<Ticket, 'script' | 'becomes'>;

/** Resolves a command's interpreter and records what will run. Omit `digests` for a process that is never verified. */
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

/**
 * Computes the values that later verify the process. `writtenProgram` is the program that the command names, and `argv`
 * is what executes. The two differ for a script.
 */
export async function marksOf(
  writtenProgram: string,
  { argv, becomes, environment }: LaunchWords,
  digests: FileDigests,
): Promise<Outcome<Marks>> {
  if (becomes === undefined) return ok(await scriptMarks(writtenProgram, argv, digests));
  const { program, file, module } = becomes;
  const finalArgv = executedWords([program], environment['PATH']);
  if (!finalArgv.ok) return finalArgv;
  const [executable] = finalArgv.value;
  const entry = { file: executable === file ? null : file, ...(module === undefined ? {} : { module }) };
  return ok({
    ...(await scriptMarks(program, finalArgv.value, digests)),
    becomes: { runs: (await digests.of(executable)).digest, ...entry },
  });
}

/** Returns the digests of a script and its interpreter, or no marks if the program executes directly. */
async function scriptMarks(writtenProgram: string, argv: Argv, digests: FileDigests): Promise<Marks> {
  if (writtenProgram === argv[0]) return {};
  const [file, interpreter] = await Promise.all([digests.of(writtenProgram), digests.of(argv[0])]);
  return { script: { file: file.digest, runs: interpreter.digest } };
}

/**
 * Maps the observed process to the launch contract's terms (I2): a script counts as itself and not as its interpreter,
 * and a rewritten process title counts as the original argv. Returns `becoming` for a start script that has not reached
 * its `exec`.
 */
export function asLaunched(
  image: Image,
  ticket: Ticket,
): { readonly executable: Digest; readonly argv: Digest } | 'becoming' {
  const { words } = image;
  const { argv, script, becomes } = ticket;
  const observedArgv = digestJson(words);
  if (becomes !== undefined && observedArgv === argv) return 'becoming';
  const matchesTicket =
    becomes === undefined
      ? observedArgv === argv || isTitle(words, ticket.argvBytes)
      : hasBecome(image, becomes, script);
  if (!matchesTicket) return { executable: image.executable, argv: observedArgv };
  return { executable: image.executable === script?.runs ? script.file : image.executable, argv };
}

/** Whether the program overwrote its argv with one string, as programs do to set their title in `ps`. */
const isTitle = (words: readonly string[], argvBytes: number | undefined): boolean =>
  argvBytes !== undefined && isOneText(words) && Buffer.byteLength(words.join('\0')) + 1 >= argvBytes;

const isOneText = (words: readonly string[]): boolean => words.slice(1).every((word) => word === '');

/** An overwritten argv has empty trailing arguments, or spaces in its only argument. */
const isOwnTitle = (words: readonly string[]): boolean =>
  isOneText(words) && (words.length > 1 || /\s/.test(words[0] ?? ''));

/** Whether a start script has exec'd the program that the ticket expects. */
function hasBecome(
  image: Image,
  { runs, file, module }: NonNullable<Marks['becomes']>,
  script: Marks['script'],
): boolean {
  if (image.executable !== runs) return false;
  if (file === null || isOwnTitle(image.words)) return true;
  return runsSealed(image, { file, ...(module === undefined ? {} : { module }) }, script);
}
