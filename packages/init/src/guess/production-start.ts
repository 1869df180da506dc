// Checks that a start command is fit for production, and makes it listen on the address that Idunn chooses.

import { followShell } from '../declared/shell.ts';
import { anyOf, type Facts, textOf } from '../facts.ts';
import { scriptOf } from './manifest.ts';
import type { Started } from './started.ts';

const DEVELOPMENT = anyOf(
  /\b(?:nodemon|ts-node-dev|runserver\w*|webpack-dev-server|flask\b.* run)(?: |$)/,
  /\bvite(?: (?:dev|serve|start|preview|--.*))?$|\b(?:next|nux[ti]|astro|remix|vinxi|fastapi) dev\b/,
  /\b(?:nest|react-scripts|craco|expo) start\b|\b(?:nx|ng|webpack|vue-cli-service) serve\b/,
);

/** Why a command that the repository names cannot be the service. `null` if it can. */
export function unfitness(
  facts: Facts,
  { service: { interpreterArgs = [], module, path }, args }: Started,
): string | null {
  const line = (interpreterArgs[0] === '-c' ? interpreterArgs : [module ?? path, ...args]).join(' ');
  const isFlask = /^\w+ *= *Flask\([^]*\bapp\.run\(/m.test(textOf(facts, path ?? '') ?? '');
  if (isFlask || DEVELOPMENT.test(line) || startsDev(facts, line))
    return 'starts a server for development, and is not used';
  if (/\b(?:turbo|lerna|concurrently|npm-run-all|run-p) /.test(line)) return 'starts other packages, and is not used';
  return /\buwsgi /.test(line) ? 'is not used: the settings of uWSGI name users, paths and ports of their own' : null;
}

/** How deeply the scripts of package.json are followed. */
const DEPTH = 3;

/** Whether the shell scripts behind a line certainly start a server for development. */
function startsDev(facts: Facts, line: string, depth = 0): boolean {
  return followShell(facts, line, [['NODE_ENV', 'production']], '/').calls.some(({ words, isCertain }) => {
    const text = words.join(' ');
    const script = scriptOf(facts, /\b(?:npm|pnpm|yarn|bun) (?:run )?(\S+)/.exec(text)?.[1] ?? '');
    return (
      isCertain && (DEVELOPMENT.test(text) || (script !== null && depth < DEPTH && startsDev(facts, script, depth + 1)))
    );
  });
}

const FIXED_PORT = /(?<=(?:^|\s)(?:-p|--port)[\s=]|(?:^|[\s=])(?:0\.0\.0\.0|127\.0\.0\.1|\[::\])?:)\d{2,5}(?=\s|$)/g;

/** Replaces a fixed address in the command with Idunn's, because two builds run side by side on private ports. */
export function onOwnPort(started: Started): Started {
  const { service, args, variables } = started;
  const rewritten = args
    .join('\n')
    .replaceAll(FIXED_PORT, '{port}')
    .replaceAll(/0\.0\.0\.0|(?<=^|=)(?:\[::\])?(?=:\{port\})/gm, '{host}');
  const interpreterArgs = service.interpreterArgs?.map((word) =>
    word.replace(/\bexec .*$/, (last) =>
      last.replaceAll(FIXED_PORT, '"$PORT"').replaceAll('0.0.0.0', `"\${HOST:-127.0.0.1}"`),
    ),
  );
  return {
    ...started,
    service: { ...service, ...(interpreterArgs && { interpreterArgs }) },
    args: args.length === 0 ? [] : rewritten.split('\n'),
    variables: variables.filter(([name]) => name !== 'PORT'),
  };
}
