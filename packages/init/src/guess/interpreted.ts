import { type Facts, firstTracked, isTracked } from '../facts.ts';
import { needed } from '../stacks/python/requirements.ts';
import { manifestOf } from './manifest.ts';
import { ALONE, isThere, preforks, relative, type Started } from './started.ts';

const INTERPRETERS = /^(?:node|nodejs|python(?:3(?:\.\d+)?)?|java|ruby|perl|php|deno|bun|dotnet|lua|(?:ba|da|k|z)?sh)$/;
/** Interpreter options that take the next argument as their value. */
const TAKES_NEXT = new Set(
  (
    '-r --require --import --loader --experimental-loader -C --conditions -X -W -I ' +
    '-cp -classpath --class-path -p --module-path'
  ).split(' '),
);

export const isInterpreter = (program: string): boolean => INTERPRETERS.test(program);

/**
 * Parses an interpreter command: the interpreter, its options, the packaged file that it runs, and the program's
 * arguments.
 */
export function interpreted(facts: Facts, program: string, words: readonly string[]): Started | null {
  const interpreter = program.startsWith('python') ? 'python3' : program === 'nodejs' ? 'node' : program;
  const language = LANGUAGES[interpreter] ?? null;
  const at = words.findIndex((word, index) => !word.startsWith('-') && !TAKES_NEXT.has(words[index - 1] ?? ''));
  const named = words[at];
  if (named === undefined || program.includes('/')) return null;
  const own = words.slice(0, at).filter((word) => language !== 'node' || !isForDevelopment(facts, word));
  const args = words.slice(at + 1);
  const flags = own.length === 0 ? {} : { interpreterArgs: own };
  const several = language === 'python' ? preforks(named, args) : null;
  const common = { ...ALONE, args, language, several };
  const byName = interpreter === 'python3' && own.at(-1) === '-m' ? moduleFile(facts, named) : classFile(facts, own);
  if (byName !== null) {
    return { ...common, service: { artifact: 'app', path: byName, interpreter, ...flags, module: named } };
  }
  const path = own.at(-1) === '-m' ? null : fileOf(facts, interpreter, relative(named));
  return path === null ? null : { ...common, service: { artifact: 'app', path, interpreter, ...flags } };
}

/** Whether to drop a Node option. A sealed release has no changes to watch, and no uncommitted env file. */
function isForDevelopment(facts: Facts, word: string): boolean {
  const file = /^--env-file=(.+)/.exec(word)?.[1];
  return file === undefined ? /^--(?:watch|hot)$/.test(word) : !isTracked(facts, relative(file));
}

const LANGUAGES: Readonly<Record<string, Started['language']>> = {
  node: 'node',
  bun: 'node',
  ruby: 'ruby',
  python3: 'python',
  java: 'java',
};

/** Node and Python accept a directory, and Node also a name without its extension. */
function fileOf(facts: Facts, interpreter: string, path: string): string | null {
  const inside = (name: string): string => (path === '.' ? name : `${path}/${name}`);
  const main = manifestOf(facts)?.main;
  const meant =
    LANGUAGES[interpreter] === 'node'
      ? [`${path}.js`, ...(path === '.' && typeof main === 'string' ? [relative(main)] : []), inside('index.js')]
      : interpreter === 'python3'
        ? [inside('__main__.py')]
        : [];
  if (LANGUAGES[interpreter] === 'node' && /^(?:build|dist)$/.test(path)) return inside('index.js');
  // `node dist/main`, for a build output that does not exist yet.
  const isBare = interpreter === 'node' && /^(?:build|dist)\/[^.]+$/.test(path);
  if (isBare && firstTracked(facts, [path, ...meant]) === null) return `${path}.js`;
  return firstTracked(facts, [path, ...meant]) ?? (path !== '.' && isThere(facts, path) ? path : null);
}

/** The file of `python3 -m NAME`: committed, or installed by pip. */
function moduleFile(facts: Facts, name: string): string | null {
  const path = name.replaceAll('.', '/');
  const own = firstTracked(facts, [`${path}.py`, `${path}/__main__.py`]);
  const [top = ''] = name.split('.');
  return own ?? (needed(facts).includes(top.toLowerCase()) ? `packages/${path}/__main__.py` : null);
}

/** `java -cp app.jar:lib/* CLASS` finds its class in a file of the class path. */
function classFile(facts: Facts, own: readonly string[]): string | null {
  const at = own.findIndex((word) => /^(?:-cp|-classpath|--class-path)$/.test(word));
  const places = at === -1 ? [] : (own[at + 1] ?? '').split(':').map(relative);
  return places.find((path) => path.endsWith('.jar') && isThere(facts, path)) ?? null;
}
