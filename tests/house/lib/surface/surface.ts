import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../repository.ts';
import { commandEntries } from './commands.ts';
import { fileEntries } from './files.ts';
import { sourceSurface } from './sources.ts';
import { isInside, oneOf, type Surface, type Tree } from './tree.ts';

/** The surface of the release that users have. */
export const RELEASED = join(ROOT, 'tests/house/released-surface.json');

export const releasedSurface = (): Surface => JSON.parse(readFileSync(RELEASED, 'utf8'), unwrapped) as Surface;

/** The record spells each `Readonly<T>` as a use of `kernel.ReleaseAuthorization` around `T`. Only `T` counts. */
function unwrapped(key: string, tree: Tree): Tree {
  const wrapped = key !== 'types' && isInside(tree) ? tree['kernel.ReleaseAuthorization'] : undefined;
  return wrapped !== undefined && isInside(wrapped) ? oneOf(Object.values(wrapped)) : tree;
}

/** Everything that users rely on, as it is now. */
export const surfaceNow = async (): Promise<Surface> => ({
  ...sourceSurface(),
  commands: await commandEntries(),
  files: await fileEntries(),
});
