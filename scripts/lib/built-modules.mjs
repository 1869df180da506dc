import { existsSync } from 'node:fs';
import { registerHooks } from 'node:module';
import { pathToFileURL } from 'node:url';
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
 * start are then built ones too, and need not strip types at each start. One that is found by `import.meta.resolve`,
 * or that inherits Node's options, is the bundle that users run.
 */
registerHooks({
  resolve(specifier, context, next) {
    const source = next(specifier, context);
    const built = source.url.replace(/(\/packages\/[^/]+)\/src\/(.+)\.ts$/, '$1/dist/$2.js');
    const url = BUNDLES.get(built) ?? built;
    return url !== source.url && existsSync(new URL(url)) ? { ...source, url, format: 'module' } : source;
  },
});
