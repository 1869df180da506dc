import { type Facts, textOf } from '../facts.ts';
import type { BuildStep, Guess } from '../model.ts';

/** The cache of the step "install", where that step is known to read nothing else of the source; and why. */
export interface InstallCache {
  readonly cache: NonNullable<BuildStep['cache']> | null;
  readonly guess: Guess;
}

/** `name==1.2`, with extras, a marker or hashes; or an option that only says where packages come from. */
const PINNED = /^[A-Za-z0-9][\w.-]*\s*(?:\[[^\]]*\])?\s*===?\s*[\w.!+-]+\s*(?:;.*|--hash.*)?$/;
const HARMLESS = /^(?:-i|--(?:index-url|extra-index-url|require-hashes|no-binary|only-binary|prefer-binary))\b/;

export function pipCache(facts: Facts, output: string): InstallCache {
  const loose = (textOf(facts, 'requirements.txt') ?? '')
    .replaceAll(/\\\r?\n/g, ' ')
    .split('\n')
    .map((line) => line.replace(/(?:^|\s)#.*/, '').trim())
    .find((line) => line !== '' && !PINNED.test(line) && !HARMLESS.test(line));
  if (loose !== undefined) return uncached(`"${loose.split(/\s+/)[0]}" in requirements.txt is no exact version`);
  // The output takes the place of whatever the source has there.
  if (facts.tracked.some((path) => path.startsWith(`${output}/`))) return uncached(`${output}/ holds source too`);
  return cached(['requirements.txt'], output, 'requirements.txt names exact versions');
}

export const cached = (inputs: readonly string[], output: string, because: string): InstallCache => ({
  cache: { inputs, outputs: [output] },
  guess: { what: `${output}/ is reused until the packages change`, because },
});

export const uncached = (because: string): InstallCache => ({
  cache: null,
  guess: { what: 'the packages are installed anew in every build', because },
});
