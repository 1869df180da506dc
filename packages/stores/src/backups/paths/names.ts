// Translates between the paths in a state root and the names that a compose file or a recipe gives them. Pure.
import { posix } from 'node:path';
import { PROJECT_STORE, type StateContract, traitsOf } from '@idunn/config';
import { outermost } from '../../copy/stores.ts';
import { entryOfPlace } from '../../outside/names.ts';
import { inPlace, OUTSIDE_AREA } from '../../outside/places.ts';
import { isInside } from '../manifest.ts';
import { ancestorsOf, isAt } from './ancestors.ts';

const DATA = PROJECT_STORE.path;
const VOLUMES = `${DATA}/volumes`;

/**
 * The directories of a project's data, each with the prefix of the names in it. The Compose driver's `placeOfPath`
 * lays them out. An inner directory comes before the one around it.
 */
const AREAS: readonly (readonly [directory: string, prefix: string])[] = [
  [VOLUMES, ''],
  [`${DATA}/files`, './'],
  [`${DATA}/beside/home`, '~/'],
  [`${DATA}/beside/1/2`, '../'],
  [`${DATA}/beside/1`, '../../'],
  [`${DATA}/beside`, '../../../'],
];

export interface PathNames {
  /** Whether a path is a volume, a store, or an outermost mounted path. Nothing above those can be restored. */
  isTop(path: string): boolean;
  isVolume(path: string): boolean;
  /** Whether a running program may have a directory at this path mounted, and so would not see a new one. */
  mayBeMounted(path: string): boolean;
  nameOf(path: string): string;
  /** The paths that a name may mean, the likeliest first. */
  pathsOf(name: string): readonly string[];
}

/** A path and the directories above it, from its top down. It is empty for a path that is no data of the service. */
export function fromTop(names: Pick<PathNames, 'isTop'>, path: string): readonly string[] {
  const chain = [...ancestorsOf(path), path];
  const top = chain.findIndex((one) => names.isTop(one));
  return top === -1 ? [] : chain.slice(top);
}

const tidy = (name: string): string => posix.normalize(name).replace(/\/$/, '');

/** The directories whose entries are a project's volumes and outermost mounted paths, or further such directories. */
export const PROJECT_AREAS: readonly string[] = AREAS.map(([directory]) => directory);

const isArea = (path: string): boolean => PROJECT_AREAS.includes(path) || path === OUTSIDE_AREA;

/** A volume's name is one step, but an outside folder may end at any step of an absolute path. */
function outsidePathsOf(name: string): readonly string[] {
  const isAbsolute = name.startsWith('/');
  if (!isInside(isAbsolute ? name.slice(1) : name)) return [];
  const steps = name.split('/');
  const ends = isAbsolute ? steps.slice(1).map((_, above) => steps.length - above) : [1];
  return ends.map((end) => [OUTSIDE_AREA, entryOfPlace(steps.slice(0, end).join('/')), ...steps.slice(end)].join('/'));
}

export const PROJECT_NAMES: PathNames = {
  isTop: (path) => isArea(posix.dirname(path)) && !isArea(path),
  isVolume: (path) => posix.dirname(path) === VOLUMES,
  mayBeMounted: (path) => !isAt(VOLUMES, path) || PROJECT_NAMES.isVolume(path),
  nameOf(path) {
    const outside = inPlace(path);
    if (outside !== null) return outside.name + outside.rest;
    const [directory, prefix] = AREAS.find(([one]) => isAt(one, path)) ?? [DATA, ''];
    return prefix + path.slice(directory.length + 1);
  },
  pathsOf(name) {
    const tidied = tidy(name);
    // As in a compose file, `data` is a volume and `./data` a folder. Without such a volume, it is the folder too.
    const spellings = name.startsWith('./')
      ? [tidied.startsWith('../') ? tidied : `./${tidied}`]
      : [tidied, `./${tidied}`];
    const own = spellings.flatMap((spelling) =>
      AREAS.flatMap(([directory, prefix]) => {
        const rest = spelling.slice(prefix.length);
        return spelling.startsWith(prefix) && isInside(rest) ? `${directory}/${rest}` : [];
      }),
    );
    return name.startsWith('./') ? own : [...own, ...outsidePathsOf(tidied)];
  },
};

export function pathNamesOf(state: StateContract): PathNames {
  if (traitsOf(state).keepsFileOwners) return PROJECT_NAMES;
  const isTop = (path: string): boolean => outermost(state.stores).some((store) => store.path === path);
  return { isTop, isVolume: () => false, mayBeMounted: isTop, nameOf: (path) => path, pathsOf: (name) => [tidy(name)] };
}
