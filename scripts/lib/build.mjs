import { join } from 'node:path';
import { requireBuildMemory } from './memory.mjs';
import { OWN_NODE } from './own-node.mjs';
import { installDependencies, runs } from './preparation.mjs';
import { ROOT } from './root.mjs';

const COMPILER = join(ROOT, 'node_modules/typescript/bin/tsc');
/** The compiler and the bundler then return memory early, instead of growing while the machine has some. */
const FRUGAL = { GOMEMLIMIT: '450MiB', MIMALLOC_PURGE_DELAY: '0' };
const SMALL_HEAP = ['--max-semi-space-size=4', '--max-old-space-size=400'];

/**
 * Builds the packages of a directory and all that they depend on; installs what that takes, where it is missing.
 * It leaves the check of types to `verify`, because that doubles the time and triples the memory.
 */
export function build(directory) {
  installDependencies();
  if (!runs(OWN_NODE, [COMPILER, '-b', '--noCheck', '--builders', '1', directory], { ...process.env, ...FRUGAL })) {
    throw new Error('Idunn could not be built; the lines above say why.');
  }
}

/** Builds everything and bundles it into `dist/`, the content of the package. */
export function buildPackage() {
  requireBuildMemory();
  build(ROOT);
  if (!runs(OWN_NODE, [...SMALL_HEAP, 'scripts/bundle-command.mjs'], { ...process.env, ...FRUGAL })) {
    throw new Error('Idunn could not be bundled.');
  }
}
