import { listens } from '../guess/health.ts';
import { astroAdapter } from '../guess/site-builders.ts';
import type { Framework } from './framework.ts';

const ADAPTER = '@astrojs/node';

/** Astro builds a server only with an adapter. Without one it is a static release. */
export const astro: Framework = {
  name: 'Astro',
  language: 'node',
  detect: (facts) => (astroAdapter(facts) === null ? null : `its configuration has the adapter ${astroAdapter(facts)}`),
  starts: (facts) =>
    astroAdapter(facts) === ADAPTER && listens(facts) === null
      ? [{ argv: ['node', 'dist/server/entry.mjs'], because: `Astro has the adapter ${ADAPTER}` }]
      : [],
  obstacle: (facts) =>
    astroAdapter(facts) === ADAPTER
      ? null
      : {
          what: `Astro has the adapter ${astroAdapter(facts)}, which builds for another host`,
          remedy: `Use the adapter ${ADAPTER} in standalone mode, or none for a site of files.`,
        },
  settings: () => ({ variables: [{ name: 'HOST', value: { slot: 'endpoint-host' }, why: 'where Astro listens' }] }),
};
