import { whyInstallReadsSource } from '@idunn/kernel';
import { type Facts, firstTracked, isTracked, type SourceText, textOf } from '../../facts.ts';
import { cached, type InstallCache, uncached } from '../../guess/install-cache.ts';
import { manifestOf, scriptOf } from '../../guess/manifest.ts';
import { plainWords } from '../../guess/split-command.ts';
import { type BuildStep, type Doubt, declaredFact, type Guess } from '../../model.ts';
import { buildStep, NO_STEPS, type StackBuild } from '../stack.ts';
import { type PackageManager } from './manager.ts';
import { packageManager } from './managers.ts';

/** Test runners that need a browser, or that wait for changes. */
const NOT_IN_A_BUILD = /no test specified|\b(?:playwright|cypress|test:e2e)\b|--watch\b/;

/**
 * Installs from the lockfile, builds, tests, and removes what only the build needs. `sealed` says what the release
 * holds: the `packages` for run time, `all-packages`, or only the build's `output`.
 */
export function npmSteps(
  facts: Facts,
  sealed: 'packages' | 'all-packages' | 'output' = 'packages',
  tests = false,
  buildScript = 'build',
): StackBuild {
  const manifest = manifestOf(facts);
  if (manifest === null) return NO_STEPS;
  const steps: BuildStep[] = [];
  const guesses: Guess[] = [];
  const { workspace } = facts;
  const around = workspace === undefined ? [] : [workspace.root, ...workspace.needed];
  const manifests = [manifest, ...around.map((one) => one.manifest)];
  // A workspace's top may have no packages of its own, and start one of its members.
  const hasMembers = manifest.workspaces !== undefined || facts.tracked.includes('pnpm-workspace.yaml');
  const hasPackages = hasMembers || manifests.some(({ dependencies }) => Object.keys(dependencies ?? {}).length > 0);
  const hasDevPackages = manifests.some(({ devDependencies }) => Object.keys(devDependencies ?? {}).length > 0);

  const siblings = (workspace?.needed ?? []).filter((one) => typeof one.manifest.scripts?.['build'] === 'string');
  const project = /"name":\s*"([\w@/.-]+)"/.exec(nxServer(facts)?.text ?? '')?.[1];
  const build = scriptOf(facts, buildScript) ?? (project === undefined ? null : `nx build ${project}`);
  const test = !tests || NOT_IN_A_BUILD.test(scriptOf(facts, 'test') ?? '') ? null : scriptOf(facts, 'test');
  // These scripts run on every install and often start a development tool, so the development packages must stay.
  const hooks = manifests.some(({ scripts = {} }) => 'prepare' in scripts || 'postinstall' in scripts);
  const installsAll =
    hasDevPackages && (sealed !== 'packages' || build !== null || test !== null || hooks || siblings.length > 0);

  const manager = packageManager(facts);
  const prune = installsAll && sealed === 'packages' && !hooks ? manager.prune : null;
  const atRoot = workspace === undefined ? {} : { cwd: workspace.root.path };
  const installs = hasPackages || installsAll;
  if (installs) {
    const { cache, guess } = installCache(facts, manager, prune !== null);
    const words = installsAll ? manager.whole : manager.serving;
    const args = manager.locked || words[0] !== 'ci' ? words : words.with(0, 'install');
    steps.push(buildStep('install', [manager.program, ...args], { ...atRoot, ...(cache && { cache }) }));
    guesses.push(declaredFact(`${manager.program} installs the packages`, 'package.json has dependencies'), guess);
  }

  const addScriptStep = (id: BuildStep['stage'], command: string): void => {
    const name = id === 'build' ? buildScript : id;
    const argv = scriptCommand(facts, manager, name, command);
    steps.push(buildStep(id, argv, { stage: id }));
    const guess = declaredFact(`step "${id}" runs ${argv.join(' ')}`, `package.json has scripts.${name}`);
    guesses.push(id === 'build' ? { ...guess, step: id } : guess);
  };

  for (const [index, { path }] of siblings.entries()) {
    const id = `build-package-${index + 1}`;
    steps.push(buildStep(id, [manager.program, 'run', 'build'], { cwd: path }));
    guesses.push({ ...declaredFact(`${path} is built first`, 'it is needed, and has scripts.build'), step: id });
  }
  if (build !== null) addScriptStep('build', build);
  if (test !== null) addScriptStep('test', test);
  if (prune !== null) steps.push(buildStep('prune', [manager.program, ...prune], atRoot));

  return {
    steps,
    guesses,
    doubts: installs && !manager.locked ? [unlocked(manager)] : [],
    buildVariables: { ...manager.buildVariables, ...nodeGypVariables(facts) },
    registries: installs ? [manager.registry] : [],
  };
}

/** The project that Nx runs with Node. It may have no package.json and no script. */
export const nxServer = ({ texts }: Facts): SourceText | undefined =>
  texts.find(({ path, text }) => path.endsWith('project.json') && /"@n(?:x|rwl)\/(?:js|node):node"/.test(text));

/** Packages that node-gyp compiles where it gets no prebuilt file. */
const NATIVE = /^(?:(?:better-|connect-)?sqlite3|bcrypt|argon2|canvas|node-pty|re2|leveldown)$/;
const isNative = (facts: Facts): boolean =>
  Object.keys(manifestOf(facts)?.dependencies ?? {}).some((name) => NATIVE.test(name));

/** Without this variable, node-gyp downloads Node's headers from a host that is not a package registry. */
function nodeGypVariables(facts: Facts): Readonly<Record<string, string>> {
  return isNative(facts) && facts.nodeDirectory !== undefined ? { npm_config_nodedir: facts.nodeDirectory } : {};
}

function scriptCommand(facts: Facts, manager: PackageManager, name: string, command: string): BuildStep['argv'] {
  const words = plainWords(command);
  // A build script for Vercel also migrates. That part is removed, because here the build has no database and the
  // release command migrates.
  const parts = command.split(/\s*&&\s*/);
  const buildParts = parts.filter((part) => !/\b(?:prisma (?:migrate|db)|drizzle-kit (?:migrate|push))\b/.test(part));
  if (buildParts.length < parts.length || scriptOf(facts, name) === null)
    return ['sh', '-c', ['PATH="$PWD/node_modules/.bin:$PATH"', ...buildParts].join(' && ')];

  const hasHooks = ['pre', 'post'].some((when) => scriptOf(facts, `${when}${name}`) !== null);
  // A plain `node …` command runs directly, without the package manager.
  if (words?.argv[0] === 'node' && words.variables.length === 0 && !hasHooks) return ['node', ...words.argv.slice(1)];
  // `bun test` is Bun's own test runner, not the script.
  return [manager.program, ...(name === 'test' && manager.program !== 'bun' ? [name] : ['run', name])];
}

const unlocked = (manager: PackageManager): Doubt => ({
  what: 'no lockfile is committed, so a build may get other packages, or fail',
  remedy: `Run ${manager.program} install and commit ${manager.lockfiles[0]}.`,
});

function installCache(facts: Facts, manager: PackageManager, isPruned: boolean): InstallCache {
  if (facts.workspace !== undefined) return uncached('the packages of the workspace are a part of the source');
  const lockfile = firstTracked(facts, manager.lockfiles);
  if (lockfile === null) return uncached('no lockfile pins the packages');
  const why =
    manager.whyUncached?.(facts, isPruned) ??
    whyInstallReadsSource(textOf(facts, 'package.json') ?? '', isTracked(facts, 'binding.gyp'));
  if (why !== null) return uncached(why);
  const inputs = ['package.json', ...manager.lockfiles, ...manager.settings];
  return cached(inputs, 'node_modules', `${lockfile} pins the packages`);
}
