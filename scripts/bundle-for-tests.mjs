// Bundles this checkout as it is packed. End-to-end tests and proofs start that: it is what users run.
import { cpSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { PAGE } from './lib/build-page.mjs';
import { bundleAll } from './lib/bundle-command.mjs';
import { TESTED_COMMAND } from './lib/root.mjs';

const directory = dirname(TESTED_COMMAND);
await bundleAll(directory);
writeFileSync(join(directory, 'package.json'), '{ "type": "module" }\n');
// The command of the checkout serves the same page.
rmSync(PAGE, { recursive: true, force: true });
cpSync(join(directory, 'node_modules/@idunn/web/site'), PAGE, { recursive: true });
