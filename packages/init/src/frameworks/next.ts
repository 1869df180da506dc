import { type Facts, firstTracked } from '../facts.ts';
import { dependsOn, scriptOf } from '../guess/manifest.ts';
import { configText } from '../guess/site-builders.ts';
import type { Framework } from './framework.ts';

const CONFIGS = ['js', 'mjs', 'cjs', 'ts', 'mts'].map((ending) => `next.config.${ending}`);

const exportsFiles = (facts: Facts): boolean =>
  /\boutput\s*:\s*["']export["']/.test(configText(facts, firstTracked(facts, CONFIGS)));

export const next: Framework = {
  name: 'Next.js',
  language: 'node',
  detect: (facts) => (exportsFiles(facts) ? null : dependsOn(facts, 'next')),
  starts(facts) {
    const script = scriptOf(facts, 'start');
    if (script !== null && !/^next(?: start)?(?: (?:-p|--port)[ =]\S+)?$|^next dev\b/.test(script)) return [];
    // Next.js would listen on every address, and a port in the script would win over PORT.
    const argv = ['node', 'node_modules/next/dist/bin/next', 'start', '--hostname', '{host}', '--port', '{port}'];
    return [{ argv, because: 'next start is the production server of Next.js' }];
  },
  settings: (facts) => ({
    variables: [{ name: 'NEXT_TELEMETRY_DISABLED', value: '1', why: 'Next.js would write and send usage data' }],
    buildVariables: { NEXT_TELEMETRY_DISABLED: '1' },
    // Some versions install TypeScript at startup to read the configuration.
    keepsDevelopmentPackages: firstTracked(facts, CONFIGS)?.endsWith('ts') === true,
    scratch: ['.next/cache'],
  }),
};
