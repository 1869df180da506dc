import { type Facts, firstTracked, isTracked } from '../facts.ts';
import { needed } from '../stacks/python/requirements.ts';
import { manifestOf } from './manifest.ts';
import { isThere, preforks, relative, START_DEFAULTS, type Started } from './started.ts';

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
 * Turns a start command such as `node --enable-source-maps server.js --port 80` into a recipe's service. `program` is
 * the interpreter, `words` are its arguments, and `facts` describe the repository. Returns `null` if it cannot tell
 * which file of the repository the command runs.
 */
export function interpreted(facts: Facts, program: string, words: readonly string[]): Started | null {
  const interpreter = program.startsWith('python') ? 'python3' : program === 'nodejs' ? 'node' : program;
  const language = LANGUAGES[interpreter] ?? null;
  // The entry is the first word that is neither an option nor an option's value: a file, a module or a class.
  const at = words.findIndex((word, index) => !word.startsWith('-') && !TAKES_NEXT.has(words[index - 1] ?? ''));
  const entry = words[at];
  if (entry === undefined || program.includes('/')) return null;

  const options = words.slice(0, at).filter((word) => language !== 'node' || !isForDevelopment(facts, word));
  const args = words.slice(at + 1);
  const flags = options.length === 0 ? {} : { interpreterArgs: options };
  // `several` is the evidence that the server starts worker processes.
  const several = language === 'python' ? preforks(entry, args) : null;
  const common = { ...START_DEFAULTS, args, language, several };

  // A Python module or a Java class is started by its name, so look up the file that holds it.
  const byName =
    interpreter === 'python3' && options.at(-1) === '-m' ? moduleFile(facts, entry) : classFile(facts, options);
  if (byName !== null) {
    return { ...common, service: { artifact: 'app', path: byName, interpreter, ...flags, module: entry } };
  }
  const path = options.at(-1) === '-m' ? null : entryFile(facts, interpreter, relative(entry));
  return path === null ? null : { ...common, service: { artifact: 'app', path, interpreter, ...flags } };
}

/** Whether to drop a Node option. A sealed release has no changes to watch, and no uncommitted env file. */
function isForDevelopment(facts: Facts, word: string): boolean {
  const file = /^--env-file=(.+)/.exec(word)?.[1];
  return file === undefined ? /^--(?:watch|hot)$/.test(word) : !isTracked(facts, relative(file));
}

/** For each interpreter, the language whose packages must be installed for it. */
const LANGUAGES: Readonly<Record<string, Started['language']>> = {
  node: 'node',
  bun: 'node',
  ruby: 'ruby',
  python3: 'python',
  java: 'java',
};

/**
 * Finds the file that an interpreter runs for `path`. Node and Python accept a directory, and Node also accepts a name
 * without its extension.
 */
function entryFile(facts: Facts, interpreter: string, path: string): string | null {
  const inside = (name: string): string => (path === '.' ? name : `${path}/${name}`);
  const main = manifestOf(facts)?.main;
  const candidates =
    LANGUAGES[interpreter] === 'node'
      ? [`${path}.js`, ...(path === '.' && typeof main === 'string' ? [relative(main)] : []), inside('index.js')]
      : interpreter === 'python3'
        ? [inside('__main__.py')]
        : [];
  if (LANGUAGES[interpreter] === 'node' && /^(?:build|dist)$/.test(path)) return inside('index.js');
  // In `node dist/main`, the file is a build output that does not exist yet, so `.js` is assumed.
  const isBare = interpreter === 'node' && /^(?:build|dist)\/[^.]+$/.test(path);
  if (isBare && firstTracked(facts, [path, ...candidates]) === null) return `${path}.js`;
  return firstTracked(facts, [path, ...candidates]) ?? (path !== '.' && isThere(facts, path) ? path : null);
}

/** The file of `python3 -m NAME`: committed, or installed by pip. */
function moduleFile(facts: Facts, name: string): string | null {
  const path = name.replaceAll('.', '/');
  const committed = firstTracked(facts, [`${path}.py`, `${path}/__main__.py`]);
  const [top = ''] = name.split('.');
  return committed ?? (needed(facts).includes(top.toLowerCase()) ? `packages/${path}/__main__.py` : null);
}

/** `java -cp app.jar:lib/* CLASS` finds its class in a file of the class path. */
function classFile(facts: Facts, options: readonly string[]): string | null {
  const at = options.findIndex((word) => /^(?:-cp|-classpath|--class-path)$/.test(word));
  const places = at === -1 ? [] : (options[at + 1] ?? '').split(':').map(relative);
  return places.find((path) => path.endsWith('.jar') && isThere(facts, path)) ?? null;
}
