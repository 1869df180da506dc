// @ts-check
import { existsSync } from 'node:fs';
import { delimiter, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { lacksLibatomic } from './own-node.mjs';
import { runs } from './preparation.mjs';

/** @typedef {import('./debian-packages.mjs').DebianPackage} DebianPackage */

/** @param {string} program An ordinary user's PATH lacks /usr/sbin. */
const exists = (program) =>
  [...(process.env['PATH'] ?? '').split(delimiter), '/usr/sbin'].some((directory) =>
    existsSync(resolve(directory, program)),
  );

/**
 * Installs the missing packages if this user can. At a terminal it asks first. Returns those that are still missing.
 *
 * @param {readonly DebianPackage[]} needed
 * @returns {Promise<readonly DebianPackage[]>}
 */
export async function installDebianPackages(needed) {
  const missing = needed.filter(({ program }) => !exists(program));
  if (missing.length === 0) return [];
  const question = [
    'Some tests need these Debian packages. Their servers will not be started or enabled.',
    ...missing.map((one) => `  ${one.package.padEnd(28)} ${one.because}`),
    'Install them with apt-get? Otherwise those tests are skipped.',
  ];
  if (!(await mayInstall(question.join('\n')))) {
    console.log(howToInstall(missing));
    return missing;
  }
  const names = missing.map((one) => one.package);
  console.log(`installing ${names.join(', ')}`);
  runs('apt-get', ['update']);
  // Running the tests must not open ports 22 and 80 of the machine. Offline, systemctl starts nothing.
  const offline = { ...process.env, SYSTEMD_OFFLINE: '1' };
  const installed = runs('apt-get', ['install', '--yes', '--no-install-recommends', ...names], offline);
  for (const unit of missing.flatMap((one) => one.unit ?? [])) runs('systemctl', ['disable', unit], offline);
  if (installed) return [];
  if (process.env['CI']) throw new Error(`The Debian packages ${names.join(', ')} could not be installed.`);
  console.log(howToInstall(missing));
  return missing;
}

/** @param {readonly DebianPackage[]} missing */
export const howToInstall = (missing) =>
  'Tests that need missing packages are skipped. On Debian, install them with: ' +
  `sudo apt-get install --no-install-recommends ${missing.map((one) => one.package).join(' ')}`;

/** Installs the one library that the repository's own Node needs and small systems lack, on the same terms. */
export async function installLibatomic() {
  if (!lacksLibatomic()) return;
  if (!(await mayInstall('Node needs the Debian package libatomic1. Install it with apt-get?'))) return;
  console.log('installing libatomic1, which Node needs');
  runs('apt-get', ['update']);
  runs('apt-get', ['install', '--yes', 'libatomic1']);
}

/** @param {string} question Asked only at a terminal. */
async function mayInstall(question) {
  if (process.geteuid?.() !== 0 || !exists('apt-get')) return false;
  if (!process.stdin.isTTY || process.env['CI']) return true;
  const terminal = createInterface({ input: process.stdin, output: process.stderr, terminal: false });
  process.stderr.write(`${question} [y/N] `);
  const { value = '' } = await terminal[Symbol.asyncIterator]().next();
  terminal.close();
  return /^y(?:es)?$/i.test(value.trim());
}
