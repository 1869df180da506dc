// Bundles the command over the packages of this checkout. The end-to-end tests of `npm run verify` start it hundreds of
// times: bundled it is what users run, and starts in half the time.
import { rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { bundle } from './lib/bundle-command.mjs';
import { TESTED_COMMAND } from './lib/root.mjs';

const directory = dirname(TESTED_COMMAND);
rmSync(directory, { recursive: true, force: true });
await bundle(directory, (file) => pathToFileURL(file).href);
writeFileSync(join(directory, 'package.json'), '{ "type": "module" }\n');
