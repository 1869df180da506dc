import { dependsOn, scriptOf } from '../guess/manifest.ts';
import type { Framework } from './framework.ts';

export const nuxt: Framework = {
  name: 'Nuxt',
  language: 'node',
  // Nuxt 2 has no `.output`, and its start script is followed like any other.
  detect: (facts) => (scriptOf(facts, 'start')?.endsWith('nuxt start') === true ? null : dependsOn(facts, 'nuxt')),
  starts: () => [{ argv: ['node', '.output/server/index.mjs'], because: 'nuxt build makes this server' }],
  settings: () => ({
    variables: [{ name: 'HOST', value: { slot: 'endpoint-host' }, why: 'where Nuxt listens' }],
    buildVariables: { NITRO_PRESET: 'node-server', NUXT_TELEMETRY_DISABLED: '1' },
  }),
};
