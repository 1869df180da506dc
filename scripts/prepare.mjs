// What npm runs before `npm pack`, and when it installs Idunn from a git address: builds all of it and bundles the
// command. Plain JavaScript, so that the machine's own Node (20 or newer) can run it.
import { lstatSync, mkdirSync, realpathSync, unlinkSync } from 'node:fs';
import { join } from 'node:path';
import { buildPackage } from './lib/build.mjs';
import { ROOT } from './lib/root.mjs';

const { npm_command: command, npm_config_global: isGlobal, npm_config_global_prefix: prefix } = process.env;
/** `npm install` and `npm ci` in a clone only bring the dependencies. */
const isAtWork = process.env.INIT_CWD === ROOT && command !== 'pack';
/** From a git address npm prepares twice: first, with this variable, for the dependencies alone. */
const isFirstOfTwo = '_PACOTE_NO_PREPARE_' in process.env;

if (!isAtWork && !isFirstOfTwo) {
  // Where npm installs us globally, its settings reach the npm that installs what the build takes into this clone.
  Object.assign(process.env, { npm_config_global: 'false', npm_config_location: 'project', npm_config_include: 'dev' });
  try {
    buildPackage();
  } catch (error) {
    console.error(error.message);
    process.exitCode = 1;
  }
  if (isGlobal === 'true') clearPlace(join(prefix, 'lib/node_modules/idunn'));
}

/**
 * `npm install --global` of a git address has linked this clone, which is removed in the end, to the place where the
 * package is about to be unpacked: the npm that brings the dependencies took the setting for its own.
 */
function clearPlace(place) {
  const isLink = lstatSync(place, { throwIfNoEntry: false })?.isSymbolicLink() === true;
  if (!isLink || realpathSync(place) !== realpathSync(ROOT)) return;
  unlinkSync(place);
  mkdirSync(place);
}
