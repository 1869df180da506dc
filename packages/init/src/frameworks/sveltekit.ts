import { posix } from 'node:path';
import { type Facts, firstTracked } from '../facts.ts';
import { dependsOn, scriptOf } from '../guess/manifest.ts';
import { configText } from '../guess/site-builders.ts';
import { START_DEFAULTS } from '../guess/started.ts';
import type { Framework } from './framework.ts';

const ADAPTER = '@sveltejs/adapter-node';
const BEHIND_ROUTER = 'SvelteKit refuses a form unless it knows the address that the browser asked for';

/** Newer projects configure the adapter in Vite's file. */
const configOf = (facts: Facts): string =>
  ['svelte', 'vite']
    .map((name) => configText(facts, firstTracked(facts, [`${name}.config.js`, `${name}.config.ts`])))
    .join('\n');

const adapterOf = (facts: Facts): string | null =>
  /from\s*["']([^"']*adapter[^"']*)["']/.exec(configOf(facts))?.[1] ?? null;

export const svelteKit: Framework = {
  name: 'SvelteKit',
  language: 'node',
  detect: (facts) => (adapterOf(facts) === '@sveltejs/adapter-static' ? null : dependsOn(facts, '@sveltejs/kit')),
  starts(facts) {
    if (adapterOf(facts) !== ADAPTER || /\b(?:node|bun) /.test(scriptOf(facts, 'start') ?? '')) return [];
    const out = /\bout\s*:\s*["']([^"']+)["']/.exec(configOf(facts))?.[1] ?? 'build';
    const service = { artifact: 'app', path: posix.join(out, 'index.js'), interpreter: 'node' };
    const started = { ...START_DEFAULTS, service, args: [], language: 'node' } as const;
    return [{ started, because: `SvelteKit has the adapter ${ADAPTER}` }];
  },
  obstacle: (facts) =>
    adapterOf(facts) === ADAPTER
      ? null
      : {
          what: `SvelteKit builds no server for this machine with the adapter ${adapterOf(facts) ?? 'that it has'}`,
          remedy: `Run npx sv add sveltekit-adapter=adapter:node to use ${ADAPTER}, commit, and run idunn init again.`,
        },
  settings: () => ({
    variables: [
      { name: 'HOST', value: { slot: 'endpoint-host' }, why: 'where SvelteKit listens' },
      { name: 'PROTOCOL_HEADER', value: 'x-forwarded-proto', why: BEHIND_ROUTER },
      { name: 'HOST_HEADER', value: 'x-forwarded-host', why: BEHIND_ROUTER },
    ],
  }),
};
