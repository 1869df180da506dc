// Checks from a running interpreter's command line that a start script has run the sealed program.
import { readFileSync, realpathSync, statSync } from 'node:fs';
import { isAbsolute, normalize, resolve, sep } from 'node:path';
import { digestBytes } from '@idunn/kernel';
import type { Ticket } from './ticket.ts';

/** The argv of a running program, and the directory that relative paths resolve against. */
interface CommandLine {
  readonly words: readonly string[];
  readonly cwd: string;
}

type Sealed = Pick<NonNullable<Ticket['becomes']>, 'module'> & { readonly file: string };

const words = (text: string): ReadonlySet<string> => new Set(text.split(' '));
const CLASS_PATH = words('-cp -classpath --class-path');
/** Interpreter options whose value is a file other than the program. */
const TAKES_FILE = words('-r --require --import --loader --experimental-loader --env-file --env-file-if-exists');
/** Options whose value is the program itself, as source text or a module name. */
const TAKES_PROGRAM = words('-c -e --eval -m');
/** As in `deno run FILE` and `dotnet exec FILE`. */
const SUBCOMMANDS = words('run exec');
/** The suffixes that Node and Python try when they resolve a path. */
const ENDINGS = ['', '.js', '/index.js', '.py', '/__main__.py'];

/**
 * Whether an interpreter's command line runs the sealed file (I2). Only the argument in the program's position counts;
 * later ones belong to the program. `script` is set if the interpreter is itself a script, which then comes first in
 * argv.
 */
export function runsSealed(command: CommandLine, sealed: Sealed, script: Ticket['script']): boolean {
  const { words, cwd } = command;
  const at = words.findIndex((_, index) => isProgram(command, index, sealed));
  const [program, before = ''] = [words[at], words[at - 1]];
  const classPaths = words.slice(0, at).filter((_, index) => CLASS_PATH.has(words[index - 1] ?? ''));
  if (classPaths.length > 0) {
    const isNamed = sealed.module === undefined || program === sealed.module;
    return isNamed && classPaths.some((list) => list.split(':').some((place) => holds(place, sealed.file, cwd)));
  }

  if (program === undefined) return false;
  if (before === '-m') {
    return program === sealed.module && resolvesTo(program.replaceAll('.', '/'), sealed.file, cwd) !== false;
  }
  if (program === sealed.module || namesFile(program, sealed.file, cwd)) return true;
  return isScript(resolve(cwd, program), script) && runsSealed({ words: words.slice(at), cwd }, sealed, undefined);
}

/**
 * Whether the argument at this index is the program. After an unknown option it may be that option's value, so it
 * counts only if it names a file or the sealed module.
 */
function isProgram({ words, cwd }: CommandLine, at: number, { file, module }: Sealed): boolean {
  const [before = '', word = ''] = [words[at - 1], words[at]];
  if (at === 0 || word === '' || (word.startsWith('-') && !TAKES_PROGRAM.has(before))) return false;
  if (TAKES_PROGRAM.has(before)) return true;
  if (CLASS_PATH.has(before) || TAKES_FILE.has(before)) return false;
  const isSure = (at === 1 || !before.startsWith('-')) && !SUBCOMMANDS.has(word);
  return isSure || word === module || realFile(resolve(cwd, word)) !== null || namesFile(word, file, cwd);
}

/**
 * Whether an argument names the file. The program may have changed its working directory, so if the path no longer
 * resolves, a matching suffix is enough.
 */
const namesFile = (word: string, file: string, cwd: string): boolean =>
  resolvesTo(word, file, cwd) ?? (!isAbsolute(word) && file.endsWith(`/${normalize(word)}`));

/** Whether a path resolves to the file. `null` if it resolves to no file at all. */
function resolvesTo(path: string, file: string, cwd: string): boolean | null {
  const sealed = realFile(file);
  const files = ENDINGS.map((ending) => realFile(resolve(cwd, `${path}${ending}`))).filter((real) => real !== null);
  return files.length === 0 ? null : files.some((one) => one === sealed);
}

/** Whether an entry of Java's class path includes the file: the file itself, its directory, or `DIRECTORY/*`. */
function holds(place: string, file: string, cwd: string): boolean {
  if (namesFile(place, file, cwd)) return true;
  const directory = real(resolve(cwd, place.replace(/\/?\*$/, '')));
  return directory !== null && (real(file)?.startsWith(`${directory}${sep}`) ?? false);
}

function isScript(path: string, script: Ticket['script']): boolean {
  return script !== undefined && realFile(path) !== null && digestBytes(readFileSync(path)) === script.file;
}

function realFile(path: string): string | null {
  const resolved = real(path);
  return resolved !== null && statSync(resolved, { throwIfNoEntry: false })?.isFile() === true ? resolved : null;
}

function real(path: string): string | null {
  try {
    return realpathSync(path);
  } catch {
    return null;
  }
}
