import { join } from 'node:path';
import { build } from 'vite';
import { ROOT } from './root.mjs';

/** The daemon looks for the page here, and at the same place of the installed package. */
export const PAGE = join(ROOT, 'packages/web/site');

/** Builds the page: `index.html`, and `assets/` with a digest in each name. Answers the modules that went into it. */
export async function buildPage(directory = PAGE) {
  // Vite would take React's development build under another value.
  process.env.NODE_ENV = 'production';
  const { output } = await build({
    root: join(PAGE, '..'),
    configFile: false,
    logLevel: 'warn',
    resolve: { conditions: ['source', 'module', 'browser', 'production'] },
    build: {
      outDir: directory,
      emptyOutDir: true,
      // The first browsers with `light-dark()`, which the themes are made of.
      target: ['chrome123', 'firefox124', 'safari17.5'],
      modulePreload: { polyfill: false },
      assetsInlineLimit: 0,
      reportCompressedSize: false,
      rolldownOptions: { checks: { pluginTimings: false } },
    },
  });
  return output.flatMap((chunk) => chunk.moduleIds ?? []);
}
