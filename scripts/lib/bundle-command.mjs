import { constants, copyFileSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { rolldown } from 'rolldown';
import { packageRoot, packagesOf } from './installed-packages.mjs';
import { licencesOf } from './licences.mjs';
import { ROOT } from './root.mjs';

const DIRECTORY = join(ROOT, 'dist');

/**
 * Makes `dist/`, which is all that the package of this repository needs to run: the command in few files, so that it
 * starts quickly; beside it the packages as they are, for the programs and threads that are started by their path; and
 * this machine's kind of Node.
 */
export async function bundleCommand() {
  rmSync(DIRECTORY, { recursive: true, force: true });
  const bundled = await bundle(DIRECTORY, (file) => `./${placeOf(file)}`);
  const copied = packagesOf('@idunn/cli', ROOT);
  for (const root of copied) copyPackage(root);
  const node = packageRoot(`node-linux-${process.arch}`, ROOT);
  for (const file of ['bin/node', 'package.json']) copy(join(node, file));
  const foreign = [...new Set([...copied, ...bundled, node])].filter((root) => !isOurs(root));
  writeFileSync(join(DIRECTORY, 'licences.txt'), licencesOf(foreign));
}

/**
 * Bundles the command. A module of ours that looks beside itself goes on looking where `urlOf` says that it lies.
 * Answers the directories of the packages whose code went into the bundle.
 */
export async function bundle(directory, urlOf) {
  const atItsPlace = (code, id) => {
    if (!isOurs(id) || !code.includes('import.meta.url')) return null;
    return code.replaceAll('import.meta.url', `new URL(${JSON.stringify(urlOf(id))}, import.meta.url).href`);
  };
  const build = await rolldown({
    input: { idunn: join(ROOT, 'packages/cli/bin/idunn.mjs') },
    platform: 'node',
    treeshake: { moduleSideEffects: (id) => !id.includes('/@kubernetes/client-node/') },
    plugins: [{ name: 'places', transform: atItsPlace }],
  });
  const { output } = await build.write({
    dir: directory,
    format: 'esm',
    minify: 'dce-only',
    chunkFileNames: '[name]-[hash].js',
  });
  await build.close();
  const modules = output.flatMap((chunk) => chunk.moduleIds ?? []);
  return modules.flatMap((id) => /^\/.*\/node_modules\/(?:@[^/]+\/)?[^/]+/.exec(id)?.[0] ?? []);
}

const isOurs = (file) => file.startsWith(join(ROOT, 'packages/'));

/** Where a file of the repository lies in the package; one of a workspace as if it came from a registry. */
const placeOf = (file) => relative(ROOT, file).replace(/^packages\//, 'node_modules/@idunn/');

/** Copies what runs. */
function copyPackage(root) {
  for (const entry of readdirSync(root, { recursive: true, withFileTypes: true })) {
    const file = join(entry.parentPath, entry.name);
    if (entry.isFile() && isRun(relative(root, file))) copy(file);
  }
}

const isRun = (path) =>
  !/(?:^|\/)(?:node_modules|src|test|tests|testing|benchmarks?|examples?|docs?)\//.test(path) &&
  /\.(?:[cm]?js|json|node|wasm)$/.test(path);

function copy(file) {
  const to = join(DIRECTORY, placeOf(file));
  mkdirSync(dirname(to), { recursive: true });
  copyFileSync(file, to, constants.COPYFILE_FICLONE);
}
