import { type Facts, firstTracked, isTracked, type Manifest } from '../facts.ts';
import { manifestOf, nameOf, scriptOf } from '../guess/manifest.ts';
import { ALONE, isShellName, isThere, relative, type Started } from '../guess/started.ts';
import type { Doubt } from '../model.ts';
import { MANAGERS, packageManager } from './node/managers.ts';
import { npmSteps } from './node/steps.ts';
import type { Stack, StartCandidate } from './stack.ts';

const ENTRIES = [
  'server.js',
  'server.mjs',
  'index.js',
  'index.mjs',
  'app.js',
  'main.js',
  'main.mjs',
  'src/server.js',
  'src/index.js',
  'src/main.js',
  'src/app.js',
  'server.ts',
  'index.ts',
  'src/server.ts',
  'src/index.ts',
  'src/main.ts',
];

/** Programs for Node and Bun. Each package manager has its file in node/. */
export const node: Stack = {
  language: 'node',
  manifests: ['package.json'],
  reads: /^yarn\.lock$/,
  programs: ['node', ...MANAGERS.map(({ program }) => program)],
  isUsed: (facts) => isTracked(facts, 'package.json'),
  nameOf,
  starts,
  build(facts, { commands, keepsDevelopmentPackages }) {
    const keeps = keepsDevelopmentPackages || commands.some((one) => mayNeedDevelopmentPackage(facts, one));
    const member = facts.workspace?.member;
    return {
      ...npmSteps(facts, keeps ? 'all-packages' : 'packages'),
      variables: [{ name: 'NODE_ENV', value: 'production', why: 'usual for a server' }],
      programDirectories: [...(member === undefined ? [] : [`${member}/node_modules/.bin`]), 'node_modules/.bin'],
    };
  },
};

/**
 * Whether the command may need a dev dependency, such as `tsx`, `node --import tsx`, `drizzle-kit`, or any shell
 * command line.
 */
function mayNeedDevelopmentPackage(facts: Facts, { service }: Started): boolean {
  const { path, interpreter, interpreterArgs = [] } = service;
  if (isShellName(interpreter) && interpreterArgs[0] === '-c') return true;
  const named = [path?.replace(/^node_modules\/(?:\.bin\/)?/, '') ?? '', ...interpreterArgs];
  const packages = Object.keys(manifestOf(facts)?.devDependencies ?? {});
  return packages.some((name) => named.some((word) => `${word}/`.startsWith(`${name}/`)));
}

/** The start script, else the file that package.json names, else a source file with a usual name. */
function starts(facts: Facts): readonly StartCandidate[] {
  const manifest = manifestOf(facts);
  // If both scripts exist, as with NestJS, `start` is for development.
  const name = scriptOf(facts, 'start:prod') === null ? 'start' : 'start:prod';
  const script = scriptOf(facts, name);
  const said = `scripts.${name} of package.json is "${script}"`;
  const { program } = packageManager(facts);
  const scripted = script === null ? [] : [{ argv: [program, 'run', name], because: said }];
  const named = manifest === null ? null : mainOf(facts, manifest);
  const path = named?.path ?? firstTracked(facts, ENTRIES);
  if (path === null) return scripted;
  const service = { artifact: 'app', path, interpreter: program === 'bun' ? 'bun' : 'node' };
  const started: Started = { ...ALONE, service, args: [], language: 'node' };
  const doubts = script === null ? [] : [notFollowed(said, path)];
  return [...scripted, { started, because: named?.because ?? `${path} is there`, doubts }];
}

const notFollowed = (said: string, path: string): Doubt => ({
  what: `${said}, which cannot be followed; ${path} is started instead`,
  remedy: 'If that is wrong, give the command: idunn init -- node server.js.',
});

/** `main`, else `bin`. */
function mainOf(facts: Facts, manifest: Manifest): { readonly path: string; readonly because: string } | null {
  const named = [manifest.main, ...binaries(manifest.bin)].find((path) => typeof path === 'string');
  if (typeof named !== 'string') return null;
  const path = relative(named);
  const made = typeof manifest.scripts?.['build'] === 'string' && isThere(facts, path);
  if (!isTracked(facts, path) && !made) return null;
  return { path, because: `package.json names it as ${named === manifest.main ? 'main' : 'bin'}` };
}

const binaries = (bin: unknown): unknown[] => (typeof bin === 'object' && bin !== null ? Object.values(bin) : [bin]);
