import { posix } from 'node:path';
import { evidence, type Facts, isTracked, sources, textOf } from '../facts.ts';
import { ALONE, type Started } from '../guess/started.ts';
import { type BuildStep, declaredFact } from '../model.ts';
import type { BuildNeeds, Stack, StackBuild } from './stack.ts';

const BUILD_MS = 1_800_000;
const TEST: BuildStep = { id: 'test', stage: 'test', argv: ['go', 'test', './...'], timeoutMs: BUILD_MS };
/** The binary of the first main package. Any other is built to `out/NAME`. */
const PROGRAM = 'out/program';
const SERVER = /(?:^|\/)(?:server|serve|web|api|app)$/;

interface MainPackage {
  readonly directory: string;
  readonly name: string;
  readonly output: string;
}

/** The package in the root directory comes first, then one with a name typical of a server. */
function mainPackages(facts: Facts): readonly MainPackage[] {
  const module = /^module\s+(\S+)/m.exec(textOf(facts, 'go.mod') ?? '')?.[1];
  if (module === undefined) return [];
  const files = sources(facts).filter(
    ({ path, text }) => path.endsWith('.go') && /^package main\b/m.test(text) && !/^\/\/go:build ignore/m.test(text),
  );
  const rank = (directory: string): number => (directory === '.' ? 0 : SERVER.test(directory) ? 1 : directory.length);
  const directories = [...new Set(files.map(({ path }) => posix.dirname(path)))].toSorted((a, b) => rank(a) - rank(b));
  return directories.map((directory, at) => {
    const name = posix.basename(directory === '.' ? module.replace(/\/v\d+$/, '') : directory);
    return { directory, name, output: at === 0 ? PROGRAM : `out/${name}` };
  });
}

export const go: Stack = {
  language: 'go',
  manifests: ['go.mod'],
  programs: ['go'],
  isUsed: (facts) => isTracked(facts, 'go.mod'),
  nameOf: (facts) => mainPackages(facts)[0]?.name ?? '',
  starts(facts) {
    const all = mainPackages(facts).map(({ directory }) => directory);
    const several = {
      what: `there are several main packages: ${all.join(', ')}`,
      remedy: 'If another one serves, name it: idunn init -- go run ./DIRECTORY.',
    };
    const because = `go.mod, and package main in ${all[0]}`;
    return all.length === 0 ? [] : [{ argv: [PROGRAM], because, doubts: all.length > 1 ? [several] : [] }];
  },
  resolve,
  build,
};

/** `go run PACKAGE`, or a program that is named after its package, as `bin/NAME` in a Procfile. */
function resolve(facts: Facts, [program = '', ...rest]: readonly string[]): Started | null {
  if (isTracked(facts, posix.normalize(program))) return null;
  const runs = program === 'go' && rest[0] === 'run';
  const named = posix.join(rest[1] ?? '', '.');
  const main = mainPackages(facts).find(({ directory, name, output }) =>
    runs
      ? directory === (named.endsWith('.go') ? posix.dirname(named) : named.replace(/\/$/, ''))
      : name === posix.basename(program) || output === posix.normalize(program),
  );
  if (main === undefined) return null;
  const isAlone = main.output === PROGRAM && whyWhole(facts) === null;
  const service = { artifact: isAlone ? 'program' : 'app', path: isAlone ? null : main.output, interpreter: null };
  return { ...ALONE, service, args: runs ? rest.slice(2) : rest, language: 'go' };
}

function build(facts: Facts, { commands }: BuildNeeds): StackBuild {
  const all = mainPackages(facts);
  const paths = new Set(commands.map(({ service }) => (service.becomes ?? service).path ?? PROGRAM));
  const started = all.filter(({ output }) => paths.has(output));
  const built = started.length > 0 ? started : all.slice(0, 1);
  const from = ({ directory }: MainPackage): string => (directory === '.' ? '.' : `./${directory}`);
  const steps = built.map(
    (main, at): BuildStep => ({
      id: at === 0 ? 'build' : `build-${at + 1}`,
      stage: 'build',
      argv: ['go', 'build', '-trimpath', '-o', main.output, from(main)],
      timeoutMs: BUILD_MS,
    }),
  );
  const because = whyWhole(facts);
  const isAlone = commands.every(({ service }) => service.artifact === 'program');
  return {
    steps: [...steps, ...(facts.tracked.some((file) => file.endsWith('_test.go')) ? [TEST] : [])],
    ...(isAlone ? { artifacts: [{ id: 'program', path: PROGRAM, kind: 'file' }] } : {}),
    registries: isTracked(facts, 'go.sum') ? ['proxy.golang.org', 'sum.golang.org'] : [],
    guesses: [
      ...built.map((main) => declaredFact(`go builds ${from(main)} to ${main.output}`, 'it is a main package')),
      ...(because === null ? [] : [declaredFact('the files beside it are part of the release', because)]),
    ],
    doubts: [],
  };
}

/** Why the release needs more than the binary. `null` if the binary is enough. */
function whyWhole(facts: Facts): string | null {
  if (isTracked(facts, 'Procfile')) return 'the commands of the Procfile may need them';
  const beside = filesBeside(facts);
  return beside === null ? null : `${beside.where} reads ${beside.path}`;
}

/** Finds a path that the program opens under its working directory. `null` if it needs only its binary. */
function filesBeside(facts: Facts): { readonly where: string; readonly path: string } | null {
  for (const source of sources(facts)) {
    const found = evidence([source], OPENS);
    const path = (found?.match[1] ?? '').replace(/^\.\//, '').replace(/[*/].*$/, '');
    if (found !== null && facts.tracked.some((file) => file === path || file.startsWith(`${path}/`))) {
      return { where: found.where, path };
    }
  }
  return null;
}

const OPENS =
  /(?:ParseFiles|ParseGlob|http\.Dir|os\.(?:Open|ReadFile|ReadDir|DirFS)|ServeFile)\([^)"`]*["`]([^/"`][^"`]*)["`]/;
