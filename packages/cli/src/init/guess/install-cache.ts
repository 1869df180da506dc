import { type Facts, firstTracked, isTracked, type Manifest, textOf } from '../facts.ts';
import type { BuildStep, Guess } from '../model.ts';
import type { PackageManager } from './package-manager.ts';

/** The cache of the step "install", where that step is known to read nothing else of the source; and why. */
export interface InstallCache {
  readonly cache: NonNullable<BuildStep['cache']> | null;
  readonly guess: Guess;
}

/** What `npm ci` runs of the project's own scripts. */
const LIFECYCLE = 'preinstall install postinstall prepublish preprepare prepare postprepare dependencies'.split(' ');
/** Packages whose own install script reads the project around them, or writes into it. */
const READS_PROJECT = ['@prisma/client', 'prisma', 'msw', 'simple-git-hooks', 'lefthook', 'pre-commit'];
/** A dependency, an override or a part of either that is a path. */
const LOCAL = /":"(?:file:|link:|\.{1,2}(?:\/|")|~\/|\/|[^":]*\.(?:tgz|tar\.gz|tar)")/;

export function npmCache(facts: Facts, manifest: Manifest, manager: PackageManager): InstallCache {
  if (facts.workspace !== undefined) return uncached('the packages of the workspace are a part of the source');
  const lockfile = firstTracked(facts, manager.lockfiles);
  if (lockfile === null) return uncached('no lockfile pins the packages');
  if (manager.name !== 'npm') return uncached(`${manager.name} also keeps packages outside node_modules`);
  const script = LIFECYCLE.find((name) => manifest.scripts?.[name] !== undefined);
  if (script !== undefined) return uncached(`scripts.${script} of package.json may read the source`);
  if (manifest.workspaces !== undefined) return uncached('the workspaces of package.json are a part of the source');
  if (isTracked(facts, 'binding.gyp')) return uncached('npm compiles the source by binding.gyp');
  const { dependencies, devDependencies, optionalDependencies, overrides } = manifest;
  const wanted = { ...dependencies, ...devDependencies, ...optionalDependencies };
  if (LOCAL.test(JSON.stringify([wanted, overrides]))) return uncached('package.json depends on a local path');
  const reader = READS_PROJECT.find((name) => Object.hasOwn(wanted, name));
  if (reader !== undefined) return uncached(`the install script of ${reader} reads the source`);
  return cached(['package.json', ...manager.lockfiles, '.npmrc'], 'node_modules', `${lockfile} pins the packages`);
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
