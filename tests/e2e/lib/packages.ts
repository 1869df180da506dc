import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { appendFileSync, cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

const ROOT = join(import.meta.dirname, '../../..');
const BUNDLE = dirname(process.env['IDUNN_E2E_COMMAND'] ?? join(ROOT, 'node_modules/.cache/command/idunn.js'));
const DAEMON = 'node_modules/@idunn/daemon/dist/main.js';

/** Changes the text of each file of the bundle. */
export type Change = (text: string, file: string) => string;

/** A version whose store has a made-up format 2. */
export const formatTwo: Change = (text) =>
  text
    .replace(/storeFormat: 1\b/, 'storeFormat: 2')
    .replace('const MIGRATIONS = [];', 'const MIGRATIONS = [(database) => database.exec("CREATE TABLE later (x)")];');

/** A version whose daemon opens the records, and ends before it answers. */
export const dying: Change = (text, file) =>
  file === DAEMON ? text.replace('const started = await daemon.value.start()', 'process.exit(9); $&') : text;

/**
 * Lays the bundled command out as an installed package of another build, and answers its command. Its Node is a script
 * that starts this one, so that the package is quick to copy.
 */
export function makePackage(root: string, ...changes: readonly Change[]): string {
  const dist = join(root, 'dist');
  cpSync(BUNDLE, dist, { recursive: true });
  cpSync(join(ROOT, 'bin'), join(root, 'bin'), { recursive: true });
  const files = execFileSync('find', ['.', '-name', '*.js', '-printf', '%P\\n'], { cwd: dist, encoding: 'utf8' });
  for (const change of changes) {
    const changed = files
      .trim()
      .split('\n')
      .filter((file) => {
        const before = readFileSync(join(dist, file), 'utf8');
        const after = change(before, file);
        if (after !== before) writeFileSync(join(dist, file), after);
        return after !== before;
      });
    if (changed.length === 0) throw new Error(`${change.name} changes nothing in the bundle`);
  }
  const { version } = JSON.parse(readFileSync(join(dist, 'version.json'), 'utf8')) as { version: string };
  const build = createHash('sha256').update(root).digest('hex').slice(0, 12);
  writeFileSync(join(dist, 'version.json'), JSON.stringify({ version, build }));
  appendFileSync(join(dist, 'node_modules/@idunn/observer/dist/main.js'), `// ${build}\n`);
  const node = join(dist, `node_modules/node-linux-${process.arch}/bin/node`);
  mkdirSync(dirname(node), { recursive: true });
  writeFileSync(node, `#!/bin/sh\nexec '${process.execPath}' "$@"\n`, { mode: 0o755 });
  writeFileSync(
    join(root, 'package.json'),
    JSON.stringify({ name: 'idunn', version, type: 'module', bin: 'bin/idunn' }),
  );
  return join(dist, 'idunn.js');
}

/** Packs such a package as `npm pack` would; answers the file. */
export function packed(root: string): string {
  const words = ['--use-compress-program=gzip -1', '--transform=s,^[.],package,', '-cf', `${root}.tgz`, '.'];
  execFileSync('tar', ['-C', root, ...words]);
  return `${root}.tgz`;
}
