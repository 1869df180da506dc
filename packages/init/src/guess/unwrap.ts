import { posix } from 'node:path';
import { type Facts, isTracked } from '../facts.ts';
import { dependsOn, manifestOf, scriptOf } from './manifest.ts';
import { type CommandLine, plainWords, withoutVariables } from './split-command.ts';

/** npm commands that are short for `npm run NAME`. */
const SHORT = /^(?:start|stop|restart|test)$/;
const SELECTS_PACKAGE = / (?:workspace|-[wFC]|--(?:workspace|filter|prefix|cwd|dir|scope))[ =]["']?([^\s"']+)["']?/;
const MAX_SCRIPTS = 4;

/**
 * Follows the root package's scripts to the workspace package that a line delegates to. Returns that package's folder
 * and the line to run there, or `null`.
 */
export function delegated(facts: Facts, line: string, depth = 0): { folder: string; line: string } | null {
  const script = scriptOf(facts, /^(?:npm|pnpm|yarn|bun) (?:run )?(\S+)$/.exec(line)?.[1] ?? '');
  if (script !== null) return depth < MAX_SCRIPTS ? delegated(facts, script, depth + 1) : null;
  const [selector, name = ''] = SELECTS_PACKAGE.exec(line) ?? [];
  if (!selector || !/^(?:\w+=\S* |cross-env |npx )*(?:p?npm|yarn|bun|turbo|lerna) [^&;|]*$/.test(line)) return null;
  const folder = facts.tracked
    .flatMap((path) => (path.endsWith('/package.json') ? posix.dirname(path) : []))
    .find((one) => one === posix.join(name, '.') || manifestOf(facts, one)?.name === name);
  const lineInPackage = line.replace(selector, '').replace(/(?:\w+ )?(?:turbo|lerna)(?: run)? (\S+).*/, 'npm run $1');
  return folder === undefined ? null : { folder, line: lineInPackage };
}

/**
 * The command behind a wrapper such as `npm start`, `npx`, `env` or `exec`. Returns `null` if it is not a wrapper,
 * `script` for a script that needs a shell, and `unknown` if it names nothing.
 */
export function unwrapped(
  facts: Facts,
  argv: readonly string[],
): CommandLine | { readonly script: string } | 'unknown' | null {
  const [program = '', first = '', ...rest] = argv;
  // Thruster is removed: it is a proxy with ports of its own, and Idunn's route does its job.
  const proxy = argv.slice(0, 3).findIndex((word) => /(?:^|\/)thrust$/.test(word));
  if (proxy !== -1) return withoutVariables(argv.toSpliced(proxy, 1));
  switch (program) {
    case 'exec':
    case 'env':
    case 'cross-env':
      return withoutVariables(argv.slice(1));
    case 'npx':
    case 'bunx':
      return withoutVariables(argv.slice(1).filter((word, index) => index > 0 || !word.startsWith('-')));
    case 'dotenv':
      // dotenv is removed, because Idunn sets the variables and the env file is seldom committed.
      return argv.includes('--') ? withoutVariables(argv.slice(argv.indexOf('--') + 1)) : null;
    case 'tsx':
      return first === 'watch' ? { argv: [program, ...rest], variables: [] } : null;
    case 'nodemon':
    case 'ts-node-dev':
    case 'pm2-runtime': {
      const at = argv.findIndex((word) => /^(?!.*\.config\.)\S+\.[cm]?[jt]s$/.test(word));
      const typed = dependsOn(facts, 'tsx') === null ? ['ts-node', '--transpile-only'] : ['tsx'];
      const runner = argv[at]?.endsWith('ts') === true ? typed : ['node'];
      return at === -1 ? null : { argv: [...runner, ...argv.slice(at)], variables: [] };
    }
    case 'bun':
      // Bun runs a script of package.json if there is one of that name, and else a file.
      if (scriptOf(facts, first === 'run' ? (rest[0] ?? '') : first) !== null) break;
      return first === 'run' ? { argv: [program, ...rest], variables: [] } : null;
    case 'npm':
    case 'pnpm':
    case 'yarn':
      break;
    default:
      return null;
  }

  // With `-r` or a package selector, the command runs another package's script, which is not followed here.
  if (argv.includes('-r') || SELECTS_PACKAGE.test(argv.join(' '))) return 'unknown';
  if (first === 'exec') return withoutVariables(rest.filter((word) => word !== '--'));
  const hasRun = /^run(?:-script)?$/.test(first);
  const name = hasRun ? (rest[0] ?? '') : first;
  if (!hasRun && program === 'npm' && !SHORT.test(first)) return 'unknown';
  const scriptArgs = (hasRun ? rest.slice(1) : rest).filter((word, index) => index > 0 || word !== '--');

  const script = scriptOf(facts, name);
  // npm's default for a package without a start script.
  const command = script ?? (name === 'start' && isTracked(facts, 'server.js') ? 'node server.js' : null);
  // If no script has that name, pnpm and Yarn run an installed package's program instead.
  if (command === null) return program === 'npm' || hasRun ? 'unknown' : withoutVariables(argv.slice(1));
  const preScript = scriptOf(facts, `pre${name}`);
  const line = preScript === null ? plainWords(command) : null;
  if (line !== null) return { ...line, argv: [...line.argv, ...scriptArgs] };
  return { script: [...(preScript === null ? [] : [preScript, '&&']), command, ...scriptArgs].join(' ') };
}
