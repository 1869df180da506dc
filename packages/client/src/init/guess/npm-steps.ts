import type { Facts } from '../facts.ts';
import type { BuildStep, Doubt, Guess } from '../model.ts';
import { npmCache } from './install-cache.ts';
import { manifestOf } from './manifest.ts';
import { packageManager } from './package-manager.ts';
import { plainWords } from './plain-words.ts';

const BUILD_MS = 600_000;

export interface GuessedSteps {
  readonly steps: readonly BuildStep[];
  readonly guesses: readonly Guess[];
  readonly doubts: readonly Doubt[];
}

/** Dependencies are installed from the lockfile, then built, tested, and stripped of what only the build needs. */
export function npmSteps(facts: Facts, sealed: 'packages' | 'output' = 'packages'): GuessedSteps {
  const manifest = manifestOf(facts);
  if (manifest === null) return { steps: [], guesses: [], doubts: [] };
  const steps: BuildStep[] = [];
  const guesses: Guess[] = [];
  const doubts: Doubt[] = [];
  const { workspace } = facts;
  const around = workspace === undefined ? [] : [workspace.root, ...workspace.needed];
  const manifests = [manifest, ...around.map((one) => one.manifest)];
  const needs = manifests.some(({ dependencies }) => Object.keys(dependencies ?? {}).length > 0);
  const development = manifests.some(({ devDependencies }) => Object.keys(devDependencies ?? {}).length > 0);
  const siblings = (workspace?.needed ?? []).filter((one) => typeof one.manifest.scripts?.['build'] === 'string');
  const build = manifest.scripts?.['build'];
  const test = manifest.scripts?.['test'];
  const builds = typeof build === 'string';
  const prunes = sealed === 'packages';
  const tests = prunes && typeof test === 'string' && !test.includes('no test specified');
  const whole = development && (!prunes || builds || tests || siblings.length > 0);
  const step = (id: string, argv: BuildStep['argv'], stage: BuildStep['stage'], cwd?: string): void =>
    void steps.push({ id, stage, argv, ...(cwd === undefined ? {} : { cwd }), timeoutMs: BUILD_MS });
  const manager = packageManager(facts);
  if (needs || whole) {
    const { cache, guess } = npmCache(facts, manager, whole && prunes);
    const argv = whole ? manager.whole : manager.serving;
    const more = {
      ...(workspace === undefined ? {} : { cwd: workspace.root.path }),
      ...(cache === null ? {} : { cache }),
    };
    steps.push({ id: 'install', stage: 'build', argv, timeoutMs: BUILD_MS, ...more });
    guesses.push({
      what: `${steps[0]?.argv.join(' ')} installs the packages`,
      because: 'package.json has dependencies',
    });
    guesses.push(guess);
    if (!manager.locked) {
      doubts.push({
        what: 'no lockfile is committed, and npm ci needs one',
        remedy: 'Run npm install and commit package-lock.json.',
      });
    }
  }
  const script = (id: string, command: string, stage: BuildStep['stage']): void => {
    const words = plainWords(command);
    // A plain `node …` needs nothing around it.
    const direct = words !== null && words.argv[0] === 'node' && words.variables.length === 0;
    step(
      id,
      direct ? ['node', ...words.argv.slice(1)] : [manager.name, ...(id === 'test' ? [id] : ['run', id])],
      stage,
    );
    guesses.push({
      what: `step "${id}" runs ${steps.at(-1)?.argv.join(' ')}`,
      because: `package.json has scripts.${id}`,
    });
  };
  for (const [index, { path }] of siblings.entries()) {
    step(`build-package-${index + 1}`, [manager.name, 'run', 'build'], 'build', path);
    guesses.push({ what: `${path} is built first`, because: 'it is needed, and has scripts.build' });
  }
  if (builds) script('build', build, 'build');
  if (tests) script('test', test, 'test');
  if (whole && prunes) step('prune', manager.prune, 'build', workspace?.root.path);
  const wanted = manifest.engines?.['node'];
  if (typeof wanted === 'string') {
    guesses.push({ what: `it wants Node ${wanted}`, because: 'engines.node of package.json' });
  }
  return { steps, guesses, doubts };
}
