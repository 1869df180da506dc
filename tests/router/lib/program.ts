import { dirname, join } from 'node:path';
import { routerProgram } from '@idunn/router';

/** The router by argv. `verify` tests the bundled one: users run that, and it starts in a third of the time. */
export function testedRouter(): readonly [string, ...string[]] {
  const command = process.env['IDUNN_E2E_COMMAND'];
  if (command === undefined) return routerProgram();
  const [node, ...words] = routerProgram();
  return [node, ...words.slice(0, -1), join(dirname(command), 'node_modules/@idunn/router/dist/main.js')];
}
