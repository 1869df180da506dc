import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

/** The repository's root. */
export const ROOT = join(dirname(fileURLToPath(import.meta.url)), '../..');

/** The command as it is bundled for the end-to-end tests. */
export const TESTED_COMMAND = `${ROOT}/node_modules/.cache/command/idunn.js`;
