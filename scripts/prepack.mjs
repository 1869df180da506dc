// What npm runs around the packing of a library, in its directory: builds it and puts beside it the packages that it
// bundles, which no registry has, and the licence; `--undo` takes them away again.
import { cpSync, rmSync } from 'node:fs';
import { basename, join, relative } from 'node:path';
import { build } from './lib/build.mjs';
import { manifestOf, packagesOf } from './lib/installed-packages.mjs';
import { ROOT } from './lib/root.mjs';

const library = process.cwd();
const beside = join(library, 'node_modules');
const licence = join(library, 'LICENSE');
const { bundleDependencies = [], dependencies } = manifestOf(library);

if (process.argv[2] !== '--undo') {
  build(library);
  cpSync(join(ROOT, 'LICENSE'), licence);
  // Find them all first, because a copy would hide its original.
  const roots = new Set(bundleDependencies.flatMap((name) => [...packagesOf(name, library)]));
  for (const root of roots) bundle(root);
} else {
  rmSync(licence, { force: true });
  if (bundleDependencies.length > 0) rmSync(beside, { recursive: true, force: true });
}

/** What the library itself depends on is installed with it. */
function bundle(root) {
  const { name } = manifestOf(root);
  if (name in dependencies && !bundleDependencies.includes(name)) return;
  cpSync(root, join(beside, name), {
    recursive: true,
    filter: (path) => !['node_modules', 'src'].includes(basename(path)) || relative(root, path) === '',
  });
}
