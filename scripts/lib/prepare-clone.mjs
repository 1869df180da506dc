// @ts-check
import { installLibatomic } from './install-debian.mjs';
import { checkOwnNode } from './own-node.mjs';
import { installPackages, requireTools } from './preparation.mjs';

/**
 * Brings a clone to where Idunn can be built and run, or throws with a remedy. package.json starts the callers with
 * the Node that runs npm, because the `node` of a script's PATH is the repository's own, which may not start yet.
 */
export async function prepareClone() {
  if (process.platform !== 'linux') {
    throw new Error('This runs services, so it needs Linux. To use a server from here, see docs/guides/remote.md.');
  }
  // An earlier npm install has put that Node on the PATH, and npm itself would run on it.
  await ensureOwnNodeStarts();
  requireTools();
  installPackages();
  await ensureOwnNodeStarts();
}

async function ensureOwnNodeStarts() {
  await installLibatomic();
  checkOwnNode();
}
