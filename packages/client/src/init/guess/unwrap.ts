import { type Facts, isTracked } from '../facts.ts';
import { manifestOf } from './manifest.ts';
import { type CommandLine, plainWords, withoutVariables } from './plain-words.ts';

/** npm's own words that are short for `npm run NAME`. */
const SHORT = /^(?:start|stop|restart|test)$/;

/**
 * The command behind one that only starts another: `npm start`, `npx`, `env`, `exec`. `null` where it stands for
 * itself, `shell` where a script needs one.
 */
export function unwrapped(facts: Facts, argv: readonly string[]): CommandLine | 'shell' | null {
  const [program = '', first = '', ...rest] = argv;
  switch (program) {
    case 'exec':
    case 'env':
    case 'cross-env':
      return withoutVariables(argv.slice(1));
    case 'npx':
    case 'bunx':
      return withoutVariables(argv.slice(1).filter((word, index) => index > 0 || !word.startsWith('-')));
    case 'npm':
    case 'pnpm':
    case 'yarn':
      break;
    default:
      return null;
  }
  if (first === 'exec') return withoutVariables(rest.filter((word) => word !== '--'));
  const runs = /^run(?:-script)?$/.test(first);
  const name = runs ? (rest[0] ?? '') : first;
  if (!runs && program === 'npm' && !SHORT.test(first)) return 'shell';
  const passed = (runs ? rest.slice(1) : rest).filter((word, index) => index > 0 || word !== '--');
  const script = manifestOf(facts)?.scripts?.[name];
  // What npm does for a package that names no start script.
  const command = script ?? (name === 'start' && isTracked(facts, 'server.js') ? 'node server.js' : null);
  const line = typeof command === 'string' ? plainWords(command) : null;
  return line === null ? 'shell' : { ...line, argv: [...line.argv, ...passed] };
}
