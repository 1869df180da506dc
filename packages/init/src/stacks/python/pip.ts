import { evidence, type Facts, isTracked } from '../../facts.ts';
import { cached, type InstallCache, uncached } from '../../guess/install-cache.ts';
import { type Doubt, declaredFact } from '../../model.ts';
import { buildStep, type StackBuild } from '../stack.ts';
import { addedPackages, installed } from './added.ts';
import { pythonStack } from './common.ts';
import { needed, productionSets, projectRequirements, pyprojectOf, requirementFiles } from './requirements.ts';

const PIP = ['python3', '-m', 'pip', 'install', '--target', 'packages'] as const;
/** `name==1.2`, with extras, a marker or hashes; or an option that only says where packages come from. */
const PINNED = /^[A-Za-z0-9][\w.-]*\s*(?:\[[^\]]*\])?\s*===?\s*[\w.!+-]+\s*(?:;.*|--hash.*)?$/;
const HARMLESS = /^(?:-i|--(?:index-url|extra-index-url|require-hashes|no-binary|only-binary|prefer-binary))\b/;

const UNPINNED: Doubt = {
  what: 'no lockfile pins the packages of pyproject.toml',
  remedy: 'Commit a requirements.txt, uv.lock or poetry.lock, and run idunn init again.',
};

export const pip = pythonStack('packages', {
  programs: ['python3'],
  isUsed: (facts) => requirementFiles(facts).length + projectRequirements(facts).length > 0,
  install,
});

function install(facts: Facts, tests: boolean): StackBuild {
  const [file] = requirementFiles(facts);
  if (installed(facts).length === 0 && !/^\s*[^#\s]/m.test(file?.text ?? '')) return withoutPackages(facts, tests);
  const isPackage = pyprojectOf(facts)['build-system'] !== undefined;
  const projectArgs =
    file === undefined
      ? isPackage
        ? ['.', ...productionSets(facts).flatMap((set) => set.requirements)]
        : projectRequirements(facts)
      : ['-r', file.path];
  const added = addedPackages(facts).map(({ requirement }) => requirement);
  // If one requirement has a hash, pip rejects all that have none. The added packages then need a step of their own.
  const needsSecondStep = added.length > 0 && file?.text.includes('--hash') === true;
  const { cache, guess } = cacheOf(facts);
  return {
    steps: [
      buildStep('install', [...PIP, ...projectArgs, ...(needsSecondStep ? [] : added)], cache ? { cache } : {}),
      ...(needsSecondStep ? [buildStep('add', [...PIP, '--upgrade', ...added])] : []),
    ],
    guesses: [
      declaredFact(
        'pip installs the packages into packages/',
        `${file?.path ?? 'the project'} names ${needed(facts).slice(0, 8).join(', ') || 'none by name'}`,
      ),
      guess,
    ],
    doubts: file === undefined && projectArgs.length > 0 && !isTracked(facts, 'Pipfile.lock') ? [UNPINNED] : [],
  };
}

function cacheOf(facts: Facts): InstallCache {
  const files = requirementFiles(facts);
  if (files[0] === undefined) return uncached('no requirements.txt pins the packages');
  for (const { path, text } of files) {
    const loose = text
      .replaceAll(/\\\r?\n/g, ' ')
      .split('\n')
      .map((line) => line.replace(/(?:^|\s)#.*/, '').trim())
      .find((line) => line !== '' && !PINNED.test(line) && !HARMLESS.test(line));
    if (loose !== undefined) return uncached(`"${loose.split(/\s+/)[0]}" in ${path} is no exact version`);
  }
  // The cached output would replace any source files in that directory.
  if (facts.tracked.some((path) => path.startsWith('packages/'))) return uncached('packages/ holds source too');
  return cached([files[0].path], 'packages', `${files[0].path} names exact versions`);
}

function withoutPackages({ texts }: Facts, isTested: boolean): StackBuild {
  const nothing = declaredFact('nothing has to be installed', 'no requirements are named: the standard library');
  const tests = texts.filter(({ path }) => /(?:^|\/)(?:test_\w*|\w*_test|tests?)\.py$/.test(path));
  const unit = evidence(tests, /^\s*(?:import unittest|from unittest)/m);
  if (unit === null || !isTested) return { steps: [], guesses: [nothing], doubts: [] };
  return {
    steps: [{ ...buildStep('test', ['python3', '-m', 'unittest']), stage: 'test' }],
    guesses: [nothing, declaredFact('step "test" runs python3 -m unittest', `${unit.where} imports unittest`)],
    doubts: [],
  };
}
