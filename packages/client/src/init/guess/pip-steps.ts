import { evidence, type Facts, type SourceText, textOf } from '../facts.ts';
import type { BuildStep, Doubt, Guess, Variable } from '../model.ts';
import type { Build } from '../stacks/stack.ts';
import { pipCache } from './install-cache.ts';
import { needed } from './requirements.ts';

const INSTALL_MS = 600_000;

/** pip brings the packages beside the program, and the program is told where they are. */
export function pipSteps(facts: Facts): Build {
  const needs = needed(facts);
  const steps: BuildStep[] = [];
  const guesses: Guess[] = [];
  const doubts: Doubt[] = [];
  const variables: Variable[] = [
    { name: 'PYTHONUNBUFFERED', value: '1', why: 'so that the log comes line by line' },
    { name: 'PYTHONDONTWRITEBYTECODE', value: '1', why: 'a sealed release is never written to' },
  ];
  if (needs.length > 0) {
    const { cache, guess } = pipCache(facts, 'packages');
    steps.push({
      id: 'install',
      stage: 'build',
      argv: ['python3', '-m', 'pip', 'install', '--no-compile', '--target', 'packages', '-r', 'requirements.txt'],
      timeoutMs: INSTALL_MS,
      ...(cache === null ? {} : { cache }),
    });
    variables.push({
      name: 'PYTHONPATH',
      value: '{artifact:app}/packages',
      why: 'what the step "install" installed',
    });
    guesses.push({
      what: 'pip installs the packages into packages/',
      because: `requirements.txt names ${needs.join(', ')}`,
    });
    guesses.push(guess);
  } else if (textOf(facts, 'pyproject.toml')?.match(/^dependencies\s*=\s*\[\s*["'\w]/m)) {
    doubts.push({
      what: 'pyproject.toml has dependencies, and no requirements.txt pins them',
      remedy: 'Write a requirements.txt with exact versions and run idunn init again.',
    });
  } else
    guesses.push({ what: 'nothing has to be installed', because: 'no requirements are named: the standard library' });
  const unit = evidence(tests(facts), /^\s*(?:import unittest|from unittest)/m);
  if (unit !== null && needs.length === 0) {
    steps.push({ id: 'test', stage: 'test', argv: ['python3', '-m', 'unittest'], timeoutMs: INSTALL_MS });
    guesses.push({ what: 'step "test" runs python3 -m unittest', because: `${unit.where} imports unittest` });
  }
  return { steps, guesses, doubts, variables, programDirectories: ['packages/bin'] };
}

const tests = ({ texts }: Facts): readonly SourceText[] =>
  texts.filter(({ path }) => /(?:^|\/)(?:test_\w*|\w*_test|tests?)\.py$/.test(path));
