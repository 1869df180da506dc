import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../repository.ts';
import { breaksOf } from './compare.ts';
import { isInside, oneOf, type Surface, type Tree } from './tree.ts';

const NO_ROLLED_BACK = Object.fromEntries(
  [
    'client.VariableList',
    'api.VariableList',
    'client.variableList schema',
    'GET /v1/targets/:target/variables application/json',
  ].map((place) => [
    `${place} rolledBack is gone`,
    'A rollback saves its variables now, so it would always be absent.',
  ]),
);

/** What was released wrong and had to change: by release, a break as the test tells it, with the reason. */
export const CORRECTED: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  '6cc5d56c': NO_ROLLED_BACK,
  a39c0851: {
    ...NO_ROLLED_BACK,
    'binding guard_production is no longer true': 'It also takes false now, because the guard is the default.',
  },
  a3f8b42: {
    'recipe migration [] argv is gone': 'Every recipe with a migration was refused. It is args, as for every program.',
    'recipe migration [] reversible is no longer boolean, else false': 'Every recipe with a migration was refused.',
    [`binding endpoint host is no longer '127.0.0.1', else "127.0.0.1"`]:
      'It also takes an address of another machine now. The old value and the default mean what they did.',
  },
};

/** The surface of each release, by its commit. */
export type Releases = Readonly<Record<string, Partial<Surface>>>;

const FOLDER = join(ROOT, 'tests/house');

export const recordOf = (commit: string): string => join(FOLDER, `released-surface-${commit}.json`);

export function readReleases(): Releases {
  const commits = readdirSync(FOLDER).flatMap((name) => /^released-surface-(\w+)\.json$/.exec(name)?.[1] ?? []);
  return {
    a3f8b42: JSON.parse(readFileSync(join(FOLDER, 'released-surface.json'), 'utf8'), respelled) as Partial<Surface>,
    ...Object.fromEntries(commits.map((one) => [one, JSON.parse(readFileSync(recordOf(one), 'utf8')) as Surface])),
  };
}

/**
 * The first record spells `null | T` as `T,null`. It also spells each `Readonly<T>` as a use of
 * `kernel.ReleaseAuthorization` around `T`, and only `T` counts.
 */
function respelled(key: string, tree: Tree): Tree {
  if (typeof tree === 'string') return tree.replace(/^(\w+),null$/, 'null | $1');
  const wrapped = key !== 'types' && isInside(tree) ? tree['kernel.ReleaseAuthorization'] : undefined;
  return wrapped !== undefined && isInside(wrapped) ? oneOf(Object.values(wrapped)) : tree;
}

/** Each break that its own release does not excuse, and each excuse for something that did not break. */
export function faultsOf(releases: Releases, now: Partial<Surface>, corrected = CORRECTED): readonly string[] {
  return Object.entries(releases).flatMap(([commit, released]) => {
    const breaks = breaksOf(released, now);
    const excused = Object.keys(corrected[commit] ?? {});
    return [
      ...breaks.filter((text) => !excused.includes(text)),
      ...excused.filter((text) => !breaks.includes(text)).map((text) => `CORRECTED names no break: ${text}`),
    ].map((text) => `${commit}: ${text}`);
  });
}
