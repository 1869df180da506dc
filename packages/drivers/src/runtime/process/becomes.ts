import { readFileSync, realpathSync, statSync } from 'node:fs';
import { isAbsolute, normalize, resolve, sep } from 'node:path';
import { digestBytes } from '@idunn/kernel';
import type { Ticket } from './ticket.ts';

/** What stands in argv of a running program, and the directory that relative words count from. */
interface CommandLine {
  readonly words: readonly string[];
  readonly cwd: string;
}

type Sealed = Pick<NonNullable<Ticket['becomes']>, 'module'> & { readonly file: string };

const words = (text: string): ReadonlySet<string> => new Set(text.split(' '));
const CLASS_PATH = words('-cp -classpath --class-path');
/** Options of interpreters whose next word is a file that is not the program. */
const TAKES_FILE = words('-r --require --import --loader --experimental-loader --env-file --env-file-if-exists');
/** After these the program stands as text, or by its name. */
const TAKES_PROGRAM = words('-c -e --eval -m');
/** As in `deno run FILE` and `dotnet exec FILE`. */
const SUBCOMMANDS = words('run exec');
/** How Node and Python find a file by less than its path. */
const ENDINGS = ['', '.js', '/index.js', '.py', '/__main__.py'];

/**
 * I2: whether an interpreter was told to run the sealed file. Only the word in the program's position says so: those
 * after it are the program's own. `script`: the interpreter is itself a script of these bytes, and stands there first.
 */
export function runsSealed(command: CommandLine, sealed: Sealed, script: Ticket['script']): boolean {
  const { words, cwd } = command;
  const at = words.findIndex((_, index) => isProgram(command, index, sealed));
  const [program, before = ''] = [words[at], words[at - 1]];
  const places = words.slice(0, at).filter((_, index) => CLASS_PATH.has(words[index - 1] ?? ''));
  if (places.length > 0) {
    const isNamed = sealed.module === undefined || program === sealed.module;
    return isNamed && places.some((list) => list.split(':').some((place) => holds(place, sealed.file, cwd)));
  }
  if (program === undefined) return false;
  if (before === '-m') {
    return program === sealed.module && meets(program.replaceAll('.', '/'), sealed.file, cwd) !== false;
  }
  if (program === sealed.module || names(program, sealed.file, cwd)) return true;
  return isScript(resolve(cwd, program), script) && runsSealed({ words: words.slice(at), cwd }, sealed, undefined);
}

/** An option's value is told from the program by being no file, where the option does not say it. */
function isProgram({ words, cwd }: CommandLine, at: number, { file, module }: Sealed): boolean {
  const [before = '', word = ''] = [words[at - 1], words[at]];
  if (at === 0 || word === '' || (word.startsWith('-') && !TAKES_PROGRAM.has(before))) return false;
  if (TAKES_PROGRAM.has(before)) return true;
  if (CLASS_PATH.has(before) || TAKES_FILE.has(before)) return false;
  const isSure = (at === 1 || !before.startsWith('-')) && !SUBCOMMANDS.has(word);
  return isSure || word === module || realFile(resolve(cwd, word)) !== null || names(word, file, cwd);
}

/** The program may have left the directory that it began in: then the end of the sealed path has to do. */
const names = (word: string, file: string, cwd: string): boolean =>
  meets(word, file, cwd) ?? (!isAbsolute(word) && file.endsWith(`/${normalize(word)}`));

/** Whether a path leads to the file; `null` where it leads to none at all. */
function meets(path: string, file: string, cwd: string): boolean | null {
  const sealed = realFile(file);
  const found = ENDINGS.map((ending) => realFile(resolve(cwd, `${path}${ending}`))).filter((real) => real !== null);
  return found.length === 0 ? null : found.some((one) => one === sealed);
}

/** A place of Java's class path: the file itself, its directory, or `DIRECTORY/*`. */
function holds(place: string, file: string, cwd: string): boolean {
  if (names(place, file, cwd)) return true;
  const directory = real(resolve(cwd, place.replace(/\/?\*$/, '')));
  return directory !== null && (real(file)?.startsWith(`${directory}${sep}`) ?? false);
}

function isScript(path: string, script: Ticket['script']): boolean {
  return script !== undefined && realFile(path) !== null && digestBytes(readFileSync(path)) === script.file;
}

function realFile(path: string): string | null {
  const found = real(path);
  return found !== null && statSync(found, { throwIfNoEntry: false })?.isFile() === true ? found : null;
}

function real(path: string): string | null {
  try {
    return realpathSync(path);
  } catch {
    return null;
  }
}
