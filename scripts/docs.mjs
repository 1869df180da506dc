// `npm run docs` builds the site into site/dist; `-- serve` also serves it, and `-- watch` serves it while you write.
import { spawnSync } from 'node:child_process';
import { copyFileSync, existsSync, readFileSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { OWN_NODE } from './lib/own-node.mjs';
import { installDependencies } from './lib/preparation.mjs';
import { ROOT } from './lib/root.mjs';

const SITE = join(ROOT, 'site');
const [LOCK, INSTALLED_LOCK] = [join(SITE, 'package-lock.json'), join(SITE, 'node_modules/.installed-lock.json')];
const VITEPRESS = [OWN_NODE, 'node_modules/vitepress/bin/vitepress.js'];
const BUILD = [...VITEPRESS, 'build'];
// The preview of VitePress itself would listen on every interface.
const SERVE = [OWN_NODE, ...'node_modules/vite/bin/vite.js preview --host 127.0.0.1'.split(' ')];
const MODES = { build: [BUILD], serve: [BUILD, SERVE], watch: [[...VITEPRESS, 'dev']] };

function run([program, ...words]) {
  const env = { ...process.env, PATH: `${dirname(OWN_NODE)}${delimiter}${process.env.PATH}` };
  const { status } = spawnSync(program, words, { cwd: SITE, env, stdio: 'inherit' });
  if (status !== 0) process.exit(status ?? 1);
}

const [mode = 'build', ...more] = process.argv.slice(2);
if (!Object.hasOwn(MODES, mode) || more.length > 0) {
  console.error('usage: npm run docs [-- serve|watch]');
  process.exit(2);
}
installDependencies();
if (!existsSync(INSTALLED_LOCK) || !readFileSync(INSTALLED_LOCK).equals(readFileSync(LOCK))) {
  console.log('installing the site’s generator');
  run(['npm', 'ci', '--include=dev', '--ignore-scripts', '--no-audit', '--no-fund', '--loglevel=error']);
  copyFileSync(LOCK, INSTALLED_LOCK);
}
for (const step of MODES[mode]) run(step);
