// Builds Idunn, and writes an archive for each architecture with its checksum, and the installer.
import { spawnSync } from 'node:child_process';
import { join, resolve } from 'node:path';
import { buildPackage } from './lib/build.mjs';
import { OWN_NODE } from './lib/own-node.mjs';
import { ROOT } from './lib/root.mjs';

const ARCHITECTURES = ['x64', 'arm64'];
const USAGE = `Usage: npm run archive -- [x64] [arm64] [--into DIRECTORY]
Writes the archives for Linux servers. The default is both, into archives/ of the clone.`;

const words = process.argv.slice(2);
const at = words.indexOf('--into');
const into = at === -1 ? join(ROOT, 'archives') : words.splice(at, 2)[1];
if (into === undefined || words.some((word) => !ARCHITECTURES.includes(word))) {
  console.log(USAGE);
  process.exit(words.includes('--help') ? 0 : 2);
}
try {
  buildPackage();
} catch (error) {
  console.error(error.message);
  process.exit(1);
}
const directory = resolve(process.env.INIT_CWD ?? '.', into);
const write = [join(ROOT, 'scripts/lib/write-archives.mjs'), directory, ...(words.length > 0 ? words : ARCHITECTURES)];
process.exitCode = spawnSync(OWN_NODE, write, { stdio: 'inherit' }).status ?? 1;
