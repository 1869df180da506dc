import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { OWN_NODE } from './own-node.mjs';
import { installDependencies, runs } from './preparation.mjs';
import { ROOT } from './root.mjs';

const COMPILER = join(ROOT, 'node_modules/typescript/bin/tsc');

/** Builds the packages of a directory and all that they depend on; installs what that takes, where it is missing. */
export function build(directory) {
  installDependencies();
  const { status } = spawnSync(OWN_NODE, [COMPILER, '-b', directory], { cwd: ROOT, stdio: 'inherit' });
  if (status !== 0) throw new Error('Idunn could not be built; the lines above say why.');
}

/** Builds everything and bundles it into `dist/`, the content of the package. */
export function buildPackage() {
  build(ROOT);
  if (!runs(OWN_NODE, ['scripts/bundle-command.mjs'])) throw new Error('Idunn could not be bundled.');
}
