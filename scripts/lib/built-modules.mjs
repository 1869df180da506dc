import childProcess from 'node:child_process';
import { existsSync } from 'node:fs';
import { registerHooks, syncBuiltinESMExports } from 'node:module';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { PROGRAMS } from './programs.mjs';
import { ROOT, TESTED_COMMAND } from './root.mjs';

/** `verify --changed` makes no bundle, and says so in this module's URL. */
const BUNDLED = import.meta.url.endsWith('?unbundled') ? [] : PROGRAMS;

/** The bundle of each program, by its built file. It loads in a third of the time that its modules take. */
const BUNDLES = new Map(
  BUNDLED.map((program) => `${program.replace('/', '/dist/')}.js`).map((file) => [
    pathToFileURL(`${ROOT}/packages/${file}`).href,
    new URL(`node_modules/@idunn/${file}`, pathToFileURL(TESTED_COMMAND)).href,
  ]),
);

/**
 * Preloaded, a test imports the built file in place of each source file that has one. The programs that those modules
 * start are then built ones too, and need not strip types at each start. One that is found through its package, or
 * that inherits Node's options, is the bundle that users run.
 */
registerHooks({
  resolve(specifier, context, next) {
    const source = next(specifier, context);
    const built = source.url.replace(/(\/packages\/[^/]+)\/src\/(.+)\.ts$/, '$1/dist/$2.js');
    const url = BUNDLES.get(built) ?? built;
    return url !== source.url && existsSync(new URL(url)) ? { ...source, url, format: 'module' } : source;
  },
});

/** Returns the path of a program's bundle. Any other argument stays as it is. */
function toBundle(argument) {
  const bundle = BUNDLES.get(pathToFileURL(argument).href);
  return bundle !== undefined && existsSync(new URL(bundle)) ? fileURLToPath(bundle) : argument;
}

// The kernel's `runProgram` passes on none of Node's options, so the hook misses its programs. A test of backups starts
// hundreds of them, and would spend most of its time on loading their modules.
const { spawn } = childProcess;
childProcess.spawn = (program, args, options) => {
  // A launcher has further variables. It must keep its argv, because Idunn identifies it by that.
  const isHelper = program === process.execPath && Object.keys(options?.env ?? {}).join() === 'IDUNN_ACTIVATION';
  return spawn(program, isHelper ? args.map(toBundle) : args, options);
};
syncBuiltinESMExports();
