import { whyInstallReadsSource } from '@idunn/kernel';
import { type Facts, firstTracked, isTracked, textOf } from '../facts.ts';
import type { BuildStep, Guess } from '../model.ts';
import type { PackageManager } from './package-manager.ts';

/** The cache of the step "install", where that step is known to read nothing else of the source; and why. */
export interface InstallCache {
  readonly cache: NonNullable<BuildStep['cache']> | null;
  readonly guess: Guess;
}

export function npmCache(facts: Facts, manager: PackageManager, isPruned: boolean): InstallCache {
  if (facts.workspace !== undefined) return uncached('the packages of the workspace are a part of the source');
  const lockfile = firstTracked(facts, manager.lockfiles);
  if (lockfile === null) return uncached('no lockfile pins the packages');
  if (manager.name === 'pnpm') return uncached('pnpm ties node_modules to the place where it was made');
  const isYarn = manager.name === 'yarn';
  const hasOwnYarn = facts.tracked.some((path) => path.startsWith('.yarn'));
  if (isYarn && hasOwnYarn) return uncached('the settings of Yarn may name other files of the source');
  if (isYarn && isPruned) return uncached('Yarn would install the packages again in the step "prune"');
  const why = whyInstallReadsSource(textOf(facts, 'package.json') ?? '', isTracked(facts, 'binding.gyp'));
  if (why !== null) return uncached(why);
  const settings = isYarn ? ['.npmrc', '.yarnrc', '.yarnclean'] : ['.npmrc'];
  return cached(['package.json', ...manager.lockfiles, ...settings], 'node_modules', `${lockfile} pins the packages`);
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

const cached = (inputs: readonly string[], output: string, because: string): InstallCache => ({
  cache: { inputs, outputs: [output] },
  guess: { what: `${output}/ is reused until the packages change`, because },
});

const uncached = (because: string): InstallCache => ({
  cache: null,
  guess: { what: 'the packages are installed anew in every build', because },
});
