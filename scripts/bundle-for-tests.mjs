// Bundles this checkout as it is packed. End-to-end tests and proofs start that: it is what users run.
import { writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { bundleAll } from './lib/bundle-command.mjs';
import { TESTED_COMMAND } from './lib/root.mjs';

const directory = dirname(TESTED_COMMAND);
await bundleAll(directory);
writeFileSync(join(directory, 'package.json'), '{ "type": "module" }\n');
