import { posix } from 'node:path';
import { type Facts, firstTracked, isTracked, type Manifest } from '../facts.ts';
import { dependsOn, manifestOf, nameOf, scriptOf } from '../guess/manifest.ts';
import { isShellName, isThere, relative, START_DEFAULTS, type Started } from '../guess/started.ts';
import type { Doubt } from '../model.ts';
import { isWithin } from '../paths.ts';
import { MANAGERS, packageManager } from './node/managers.ts';
import { npmSteps, nxServer } from './node/steps.ts';
import type { Stack, StartCandidate } from './stack.ts';

const ENTRIES = ['js', 'mjs', 'ts'].flatMap((ending) =>
  ['', 'src/'].flatMap((folder) => ['server', 'index', 'app', 'main'].map((name) => `${folder}${name}.${ending}`)),
);

/** Programs for Node and Bun. Each package manager has its file in node/. */
export const node: Stack = {
  language: 'node',
  manifests: ['package.json'],
  reads: /^(?:yarn\.lock|tsconfig\.json)$|(?:^|\/)(?:pnpm-workspace\.yaml|project\.json)$/,
  programs: ['node', ...MANAGERS.map(({ program }) => program)],
  isUsed: (facts) => isTracked(facts, 'package.json'),
  nameOf,
  starts,
  build(facts, { commands, keepsDevelopmentPackages, tests }) {
    const keepsAllPackages = keepsDevelopmentPackages || commands.some((one) => mayNeedDevelopmentPackage(facts, one));
    const member = facts.workspace?.member;
    return {
      ...npmSteps(
        facts,
        keepsAllPackages ? 'all-packages' : 'packages',
        tests,
        scriptOf(facts, 'heroku-postbuild') === null ? 'build' : 'heroku-postbuild',
      ),
      variables: [{ name: 'NODE_ENV', value: 'production', why: 'usual for a server' }],
      programDirectories: [...(member === undefined ? [] : [`${member}/node_modules/.bin`]), 'node_modules/.bin'],
    };
  },
};

/**
 * Whether the command may need a dev dependency, such as `tsx`, `node --import tsx`, `drizzle-kit`, or any shell
 * command line.
 */
function mayNeedDevelopmentPackage(facts: Facts, { service, builds = [] }: Started): boolean {
  const { path, interpreter, interpreterArgs = [] } = service;
  if (builds.length > 0 || (isShellName(interpreter) && interpreterArgs[0] === '-c')) return true;
  const named = [path?.replace(/^node_modules\/(?:\.bin\/)?/, '') ?? '', ...interpreterArgs];
  const packages = Object.keys(manifestOf(facts)?.devDependencies ?? {});
  return packages.some((name) => named.some((word) => isWithin(word, name)));
}

/**
 * The candidates for the start: the start scripts, and then one file. That file is the output of Nest or Nx, or else
 * the file that package.json names, or else a file with a usual name.
 */
function starts(facts: Facts): readonly StartCandidate[] {
  const manifest = manifestOf(facts);
  const { program } = packageManager(facts);
  const scripted = ['start:prod', 'start:production', 'start'].flatMap((name) => {
    const script = scriptOf(facts, name);
    return script === null
      ? []
      : { argv: [program, 'run', name], because: `scripts.${name} of package.json is "${script}"` };
  });

  const output = builtServer(facts);
  const named = output ?? (manifest === null ? null : entryFile(facts, manifest));
  const path = named?.path ?? firstTracked(facts, ENTRIES);
  // With a src/index.html, a file such as src/main.ts is browser code and not a server.
  if (path === null || (named === null && isTracked(facts, 'src/index.html'))) return scripted;
  const service = { artifact: 'app', path, interpreter: program === 'bun' ? 'bun' : 'node' };
  const started: Started = { ...START_DEFAULTS, service, args: [], language: 'node' };
  const doubts = scripted[0] === undefined || output !== null ? [] : [notFollowed(scripted[0].because, path)];
  const because = named?.because ?? `${path} is there`;
  const isPackageEntry = named !== null && output === null;
  return [...scripted, { started, because, doubts, isSuspected: named === null, isPackageEntry }];
}

/** Where Nx or the Nest CLI puts the compiled server. */
function builtServer(facts: Facts): { readonly path: string; readonly because: string } | null {
  const nx = nxServer(facts);
  const output = nx && (/"outputPath":\s*"(.+?)"/.exec(nx.text)?.[1] ?? `dist/${posix.dirname(nx.path)}`);
  if (nx !== undefined) return { path: `${output}/main.js`, because: `${nx.path} builds it` };
  if (dependsOn(facts, '@nestjs/cli') === null) return null;
  // If a TypeScript file lies outside src/, the compiler keeps `src/` in the output's paths.
  const isNested = facts.tracked.some((path) => /^(?!src\/|test\/).*(?<!\.d|spec)\.ts$/.test(path));
  return { path: isNested ? 'dist/src/main.js' : 'dist/main.js', because: 'nest build makes it' };
}

const notFollowed = (source: string, path: string): Doubt => ({
  what: `${source}, which cannot be followed; ${path} is started instead`,
  remedy: 'If that is wrong, give the command: idunn init -- node server.js.',
});

/** The entry file that package.json names in `main`, or else in `bin`. */
function entryFile(facts: Facts, manifest: Manifest): { readonly path: string; readonly because: string } | null {
  const named = [manifest.main, ...binaries(manifest.bin)].find((path) => typeof path === 'string');
  // `npm init` writes any top-level script into `main`, so configuration and task files are ignored.
  if (typeof named !== 'string' || /\.config\.|^(?:gulp|grunt)file/i.test(named)) return null;
  const path = relative(named);
  const isBuilt = typeof manifest.scripts?.['build'] === 'string' && isThere(facts, path);
  if (!isTracked(facts, path) && !isBuilt) return null;
  return { path, because: `package.json names it as ${named === manifest.main ? 'main' : 'bin'}` };
}

const binaries = (bin: unknown): unknown[] => (typeof bin === 'object' && bin !== null ? Object.values(bin) : [bin]);
