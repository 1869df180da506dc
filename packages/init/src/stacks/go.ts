import { posix } from 'node:path';
import { declaredOf, usedDockerfile } from '../declared/index.ts';
import { CHORES, evidence, type Facts, isTracked, type SourceText, sources, textOf } from '../facts.ts';
import { goModuleOf } from '../guess/manifest.ts';
import { quotedWord } from '../guess/shell-line.ts';
import { START_DEFAULTS, type Started } from '../guess/started.ts';
import { type BuildStep, declaredFact, suspicion } from '../model.ts';
import { type BuildNeeds, buildStep, type Stack, type StackBuild } from './stack.ts';

const TEST = buildStep('test', ['go', 'test', './...'], { stage: 'test' });
/** Where the binary of the first main package is built. Any other main package is built to `out/NAME`. */
const PROGRAM = 'out/program';
const SERVER = /(?:^|\/)(?:server|serve|web|api|app)$/;

interface MainPackage {
  readonly directory: string;
  readonly name: string;
  readonly output: string;
}

/**
 * The main packages, with the likeliest server first: the one that the project's own build names, then the root, then
 * one with a name typical of a server.
 */
function mainPackages(facts: Facts): readonly MainPackage[] {
  const module = goModuleOf(facts)?.replace(/\/v\d+$/, '');
  if (module === undefined) return [];
  const tags = new Set(buildTags(facts)?.split(/[ ,]/));
  const isMain = ({ path, text }: SourceText): boolean =>
    path.endsWith('.go') && /^package (\w+)/m.exec(text)?.[1] === 'main' && isCompiled(text, tags);
  const files = sources(facts).filter((one) => isMain(one) && !CHORES.test(one.path));
  const all = [...new Set(files.map(({ path }) => posix.dirname(path)))];

  const built = buildLines(facts).flatMap((line) => {
    const words = line.replace(/ -o[ =]\S+/, '').split(/\s+/);
    const named = all.filter((one) => words.some((word) => packageIn(word.replace(module, '.')) === one));
    return named.length > 0 ? named : '.';
  });

  const rank = (directory: string): number =>
    (built.includes(directory) ? 0 : directory === '.' ? 50 : 100) +
    (directory === '.' || SERVER.test(directory)
      ? 1
      : module.endsWith(`/${posix.basename(directory)}`)
        ? 2
        : directory.length);
  const directories = all.toSorted((a, b) => rank(a) - rank(b));
  return directories.map((directory, at) => {
    const name = posix.basename(directory === '.' ? module : directory);
    return { directory, name, output: at === 0 ? PROGRAM : `out/${name}` };
  });
}

const packageIn = (word: string): string => word.replace(/^\.\/|\/(?:[^/]*\.go)?$/g, '');

/**
 * Whether a file's build constraint may be satisfied on a Linux server. A constraint with parentheses is not parsed,
 * and counts as satisfied. So does a missing constraint.
 */
function isCompiled(text: string, tags: ReadonlySet<string>): boolean {
  const constraint = /^\/\/(?:go:| \+)build (.*)/m.exec(text)?.[1] ?? '(';
  const holds = (term: string): boolean => /^(?:!|go1|(?:linux|unix|cgo|amd64|arm64)\b)/.test(term) || tags.has(term);
  const options = constraint.split('||').map((one) => one.split('&&').map((term) => term.trim()));
  return constraint.includes('(') || options.some((terms) => terms.every(holds));
}

export const go: Stack = {
  language: 'go',
  manifests: ['go.mod'],
  reads: /(?:^|\/)(?:Makefile|main\.go)$/,
  programs: ['go'],
  isUsed: (facts) => isTracked(facts, 'go.mod'),
  nameOf: (facts) => mainPackages(facts)[0]?.name ?? '',
  starts(facts) {
    const all = mainPackages(facts).flatMap(({ directory }, at) =>
      at > 0 && /^(?:internal|pkg)\//.test(directory) ? [] : directory,
    );
    const several = {
      what: `there are several main packages: ${all.join(', ')}`,
      remedy: 'If another one serves, name it: idunn init -- go run ./DIRECTORY.',
    };
    const { words, where } = subcommand(facts);
    const because = `go.mod, and package main in ${all[0]}${where === null ? '' : `; ${where} defines ${words[0]}`}`;
    const start = { argv: [PROGRAM, ...words], because, isSuspected: where !== null || all.length > 1 };
    return all.length === 0 ? [] : [{ ...start, doubts: all.length > 1 ? [several] : [] }];
  },
  resolve,
  build,
};

/**
 * Finds the main package that a command starts. The command is `go run PACKAGE`, or a program that is named after its
 * package, such as `bin/NAME` in a Procfile.
 */
function resolve(facts: Facts, [program = '', ...rest]: readonly string[]): Started | null {
  if (isTracked(facts, posix.normalize(program))) return null;
  const isGoRun = program === 'go' && rest[0] === 'run';
  const packagePath = posix.join(rest[1] ?? '', '.');
  // The first package's program is often named after the module.
  const module = /^module\s+\S*?([^/\s]+)(?:\/v\d+)?\s*$/m.exec(textOf(facts, 'go.mod') ?? '')?.[1];
  const all = mainPackages(facts);
  const matching = all.find(({ directory, name, output }) =>
    isGoRun
      ? directory === (packagePath.endsWith('.go') ? posix.dirname(packagePath) : packagePath)
      : name === posix.basename(program) || output === posix.normalize(program),
  );
  const main = matching ?? (posix.basename(program) === module ? all[0] : undefined);
  if (main === undefined) return null;
  const service = { artifact: 'app', path: main.output, interpreter: null };
  return { ...START_DEFAULTS, service, args: isGoRun ? rest.slice(2) : rest, language: 'go' };
}

function build(facts: Facts, { commands }: BuildNeeds): StackBuild {
  const all = mainPackages(facts);
  const paths = new Set(
    commands.flatMap(({ service }) => [
      (service.becomes ?? service).path ?? PROGRAM,
      ...(service.interpreterArgs?.[1]?.match(/\bout\/[\w.-]+/g) ?? []),
    ]),
  );
  const started = all.filter(({ output }) => paths.has(output));
  const built = started.length > 0 ? started : all.slice(0, 1);
  const packageArg = ({ directory }: MainPackage): string => (directory === '.' ? '.' : `./${directory}`);
  const command = ['go', 'build', '-trimpath', ...buildFlags(facts)] as const;
  const steps = built.map((main, at) =>
    buildStep(at === 0 ? 'build' : `build-${at + 1}`, [...command, '-o', main.output, packageArg(main)]),
  );

  // This SQLite driver needs cgo, so cgo is forced on. Without a C compiler, Go would otherwise turn it off silently,
  // and the driver would fail only at run time.
  const needsC = /mattn\/go-sqlite3 \S+$|driver\/sqlite /m.test(textOf(facts, 'go.mod') ?? '');
  const inImage = /^ENV\b.*\bCGO_ENABLED[= ]"?([01])/im.exec(usedDockerfile(facts)?.text ?? '')?.[1];
  const cgo = /CGO_ENABLED=([01])/.exec(buildLines(facts)[0] ?? '')?.[1] ?? (needsC ? '1' : (inImage ?? null));
  const guess = all.length > 1 ? suspicion : declaredFact;
  return {
    steps: [...steps, ...(facts.tracked.some((file) => file.endsWith('_test.go')) ? [TEST] : [])],
    ...(cgo !== null && { buildVariables: { CGO_ENABLED: cgo, ...(cgo === '1' && { CC: 'cc' }) } }),
    registries: isTracked(facts, 'go.sum') ? ['proxy.golang.org', 'sum.golang.org'] : [],
    guesses: built.map((main) => guess(`go builds ${packageArg(main)} to ${main.output}`, 'it is a main package')),
    doubts: [],
  };
}

/**
 * Makes a `go build` step reuse the binary that `make` or a script left at one of `paths`. Building it again would lose
 * that build's flags.
 */
export function orMade(facts: Facts, step: BuildStep, paths: readonly string[]): BuildStep {
  const [output, line] = [step.argv.at(-2), step.argv.map(quotedWord).join(' ')];
  const made = paths.find((path) => step.argv[0] === 'go' && resolve(facts, [path])?.service.path === output);
  return made ? { ...step, argv: ['sh', '-c', `install -D ${quotedWord(made)} ${output} || ${line}`] } : step;
}

/** The tags and linker flags of the project's own build. Flags that contain a variable are left out. */
function buildFlags(facts: Facts): readonly string[] {
  const lines = buildLines(facts);
  const tags = buildTags(facts);
  const values = new Set(lines.flatMap((line) => line.match(/-X [\w./-]+=[\w.-]+(?=["'\s])/g) ?? []));
  const linker = values.size === 0 ? [] : ['-ldflags', [...values].join(' ')];
  return [...(tags ? ['-tags', tags] : []), ...linker];
}

const buildTags = (facts: Facts): string | undefined =>
  /-tags[ =]+(?:["']([\w, ]+)["']|([\w,]+)(?:\s|$))/.exec(buildLines(facts).join('\n'))?.slice(1).join('');

/** The `go build` commands in the repository's Dockerfiles, followed by those in its Makefile. */
const buildLines = ({ texts }: Facts): readonly string[] =>
  [/dockerfile(?!.*dev)/i, /^Makefile$/]
    .flatMap((name) => texts.filter(({ path }) => name.test(path)))
    .flatMap(
      ({ text }) =>
        text
          .replaceAll('\\\n', ' ')
          .match(/^(?!\s*#).*(?:\bgo build|\$[({]GO\w*[)}] build|\$[({]GO_?BUILD[)}]) .*/gm) ?? [],
    );

/** The subcommand that starts the server, such as `serve`: from the deployment files, or else from the sources. */
function subcommand(facts: Facts): { readonly words: readonly string[]; readonly where: string | null } {
  const { start } = declaredOf(facts);
  const declared = / (serve|server|web|start|run)(?: |$)/.exec(start?.value ?? '')?.[1];
  const code = start === null ? sources(facts).filter(({ path }) => path.endsWith('.go')) : [];
  const inCode = evidence(code, /\b(?:Use|Name):\s+"(serve|server|web)[" ][^]{0,400}?\b(?:Run|RunE|Action):/);
  const word = declared ?? inCode?.match[1];
  return { words: word === undefined ? [] : [word], where: inCode?.where ?? null };
}
