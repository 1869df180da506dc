import { accessSync, closeSync, constants, openSync, readSync } from 'node:fs';
import { basename, join } from 'node:path';
import { isExecutable, messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';

export type Argv = readonly [string, ...string[]];

const ELF = Buffer.from('\x7fELF', 'latin1');
/** How much of a file the kernel reads for its `#!` line. */
const HEAD_BYTES = 256;
/** The kernel's limit on scripts whose interpreter is a script. */
const DEPTH = 5;
/** Where `execvp` looks without a PATH. */
const DEFAULT_PATH = '/bin:/usr/bin';

/**
 * Resolves `#!` lines and `env` to the command that actually executes. Refuses a file that is neither a binary nor such
 * a script, because `execvp` would pass it to a shell.
 */
export function executedWords(argv: Argv, path: string = DEFAULT_PATH): Outcome<Argv> {
  const words = expand(argv, path, DEPTH);
  return typeof words === 'string' ? notStartable(argv[0], words) : ok(words);
}

/** Returns the reason as a string if the file cannot be executed. */
function expand([file, ...args]: Argv, path: string, depth: number): Argv | string {
  let head: Buffer;
  try {
    accessSync(file, constants.X_OK);
    head = headOf(file);
  } catch (error) {
    return messageOf(error);
  }

  if (head.subarray(0, ELF.length).equals(ELF)) return [file, ...args];
  const line = /^#!([^\n]*)/.exec(head.toString('utf8'))?.[1] ?? '';
  if (line.endsWith('\r')) return 'its first line ends as on Windows; save it with Unix line ends';
  const [, interpreter, option = ''] = /^[ \t]*([^ \t]+)[ \t]*(.*?)[ \t]*$/.exec(line) ?? [];
  if (interpreter === undefined || depth === 0) {
    return 'it is neither an ELF program nor a script that names its interpreter';
  }

  const named = basename(interpreter) === 'env' ? foundByEnv(option, path) : [interpreter, ...(option ? [option] : [])];
  const [program, ...programArgs] = named;
  if (program === undefined) return `its first line asks for "${option}", which no directory of PATH has (${path})`;
  const words = expand([program, ...programArgs, file, ...args], path, depth - 1);
  return typeof words === 'string' ? `its first line names ${program}: ${words}` : words;
}

/** Resolves `#!/usr/bin/env …` to the program's path and arguments; empty if the program is not found. */
function foundByEnv(option: string, path: string): readonly string[] {
  const [name = '', ...words] = option.startsWith('-S') ? option.slice(2).trim().split(/\s+/) : [option];
  const places = name.includes('/') ? [name] : path.split(':').map((directory) => join(directory, name));
  const program = places.find((place) => name !== '' && isExecutable(place));
  return program === undefined ? [] : [program, ...words];
}

function headOf(file: string): Buffer {
  const descriptor = openSync(file, 'r');
  try {
    const head = Buffer.alloc(HEAD_BYTES);
    return head.subarray(0, readSync(descriptor, head));
  } finally {
    closeSync(descriptor);
  }
}

export const notStartable = (program: string, because: string): Outcome<never> =>
  refused(refusal('program-not-startable', `The program ${program} cannot be started: ${because}.`));
