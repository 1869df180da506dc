import { type Facts, isTracked, textOf } from '../../facts.ts';
import { cached, uncached } from '../../guess/install-cache.ts';
import { liesAtTop } from '../../guess/subfolder.ts';
import { type BuildStep, declaredFact } from '../../model.ts';
import { buildStep, type StackBuild, unlocked } from '../stack.ts';
import { addedPackages } from './added.ts';
import { pyprojectOf, requirementFiles } from './requirements.ts';

type Tool = 'uv' | 'poetry';

/** Whether the project belongs to a uv workspace at the repository's top. */
export const isUvMember = (facts: Facts): boolean => liesAtTop(facts, 'uv.lock') && !liesAtTop(facts, 'pyproject.toml');

export const isManagedBy = (facts: Facts, tool: Tool): boolean =>
  requirementFiles(facts).length === 0 &&
  (isTracked(facts, `${tool}.lock`) || pyprojectOf(facts).tool?.[tool] !== undefined);

/**
 * The steps that fill .venv. `sync` installs the project's packages, and `add` installs those that the project does not
 * list.
 */
export function venvSteps(facts: Facts, tool: Tool, sync: BuildStep['argv'], add: BuildStep['argv']): StackBuild {
  const lockfile = `${tool}.lock`;
  const isLocked = isTracked(facts, lockfile);
  const readsSource =
    isUvMember(facts) ||
    /\b(?:path|workspace|dynamic)\s*=|\.workspace\]|@ *file:/.test(textOf(facts, 'pyproject.toml') ?? '');
  const { cache, guess } =
    isLocked && !readsSource
      ? cached(['pyproject.toml', lockfile, `${tool}.toml`], '.venv', `${lockfile} pins the packages`)
      : uncached(isLocked ? 'pyproject.toml refers to other files of the source' : 'no lockfile pins the packages');
  const added = addedPackages(facts).map(({ requirement }) => requirement);
  return {
    steps: [
      buildStep('install', sync, cache ? { cache } : {}),
      ...(added.length > 0 ? [buildStep('add', [...add, ...added])] : []),
    ],
    guesses: [
      declaredFact(`${tool} installs the packages into .venv/`, `${isLocked ? lockfile : 'pyproject.toml'} says so`),
      guess,
    ],
    doubts: isLocked ? [] : [unlocked(lockfile, `${tool} lock`)],
  };
}
