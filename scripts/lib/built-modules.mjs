import { existsSync } from 'node:fs';
import { registerHooks } from 'node:module';

/**
 * Preloaded, a test imports the built file in place of each source file that has one. The programs that those modules
 * start are then built ones too, and need not strip types at each start.
 */
registerHooks({
  resolve(specifier, context, next) {
    const source = next(specifier, context);
    const built = source.url.replace(/(\/packages\/[^/]+)\/src\/(.+)\.ts$/, '$1/dist/$2.js');
    return built !== source.url && existsSync(new URL(built)) ? { ...source, url: built, format: 'module' } : source;
  },
});
