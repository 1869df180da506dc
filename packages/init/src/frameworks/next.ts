import { type Facts, firstTracked } from '../facts.ts';
import { dependsOn, scriptOf } from '../guess/manifest.ts';
import { configsOf, configText } from '../guess/site-builders.ts';
import { buildStep } from '../stacks/stack.ts';
import type { Framework } from './framework.ts';

const CONFIGS = configsOf('next.config');

const BUILD = ['npm', 'exec', '--no', '--', 'next', 'build'] as const;

const exportsFiles = (facts: Facts): boolean =>
  /\boutput\s*:\s*["']export["']/.test(configText(facts, firstTracked(facts, CONFIGS)));

export const next: Framework = {
  name: 'Next.js',
  language: 'node',
  detect: (facts) => (exportsFiles(facts) ? null : dependsOn(facts, 'next')),
  starts(facts) {
    const script = scriptOf(facts, 'start');
    // A usual start script is replaced by `next start`. So is the standalone server, which lacks the static files until
    // something copies them.
    const isUsual = /^[^&;]*\bnext(?: start)?(?: (?:-p|--port)[ =]\S+)?$|^next dev\b|^node \.next\/standalone/;
    if (script !== null && !isUsual.test(script)) return [];
    // Next.js would listen on every address, and a port in the script would win over PORT.
    const argv = ['node', 'node_modules/next/dist/bin/next', 'start', '--hostname', '{host}', '--port', '{port}'];
    return [{ argv, because: 'next start is the production server of Next.js' }];
  },
  settings: (facts) => ({
    variables: [{ name: 'NEXT_TELEMETRY_DISABLED', value: '1', why: 'Next.js would write and send usage data' }],
    // SKIP_ENV_VALIDATION lets an app from a T3 template build without its secrets.
    buildVariables: { NEXT_TELEMETRY_DISABLED: '1', SKIP_ENV_VALIDATION: '1' },
    // An Nx app has no build script, because Nx infers the build. Such an app gets a step here.
    steps: scriptOf(facts, 'build') === null ? [buildStep('build', BUILD)] : [],
    // Some versions install TypeScript at startup to read the configuration.
    keepsDevelopmentPackages: firstTracked(facts, CONFIGS)?.endsWith('ts') === true,
    scratch: ['.next/cache'],
    buildCaches: ['.next/cache'],
  }),
};
