import { dirname, join } from 'node:path';

/** The main file of another package's program. `verify` tests the bundle: users run that, and it starts sooner. */
export function testedMain(name: 'attendant' | 'observer'): string {
  const command = process.env['IDUNN_E2E_COMMAND'];
  return command === undefined
    ? join(import.meta.dirname, `../../../../${name}/src/main.ts`)
    : join(dirname(command), `node_modules/@idunn/${name}/dist/main.js`);
}
