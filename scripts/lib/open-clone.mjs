// @ts-check
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { ROOT } from './root.mjs';

/** The ordinary user of every Debian. */
export const NOBODY = 65_534;
/** A directory that exists, that all may pass, and that no test needs. */
const OPEN_PLACE = '/media';
const MOUNT_AND_RUN = 'mount --rbind "$1" "$2" && cd "$2" && shift 2 && exec "$@"';

export const canOthersReadClone = () =>
  spawnSync('test', ['-r', join(ROOT, 'package.json')], { uid: NOBODY, gid: NOBODY, cwd: '/' }).status === 0;

/**
 * Root's tests run the clone's files as other users, who cannot pass a directory such as /root. In that case this runs
 * the script again in a mount namespace of its own, where the clone is at an open path, and exits as the script does.
 *
 * @param {string} script Relative to the clone.
 */
export async function rerunFromOpenPlace(script) {
  if (process.getuid?.() !== 0 || ROOT === OPEN_PLACE || canOthersReadClone()) return;
  const mounted = ['--mount', 'sh', '-c', MOUNT_AND_RUN, 'sh', ROOT, OPEN_PLACE];
  if (spawnSync('unshare', [...mounted, 'true']).status !== 0) return;
  console.log(`Other users cannot reach ${ROOT}, so this run sees it at ${OPEN_PLACE}.`);
  const child = spawn('unshare', [...mounted, process.execPath, script, ...process.argv.slice(2)], {
    stdio: 'inherit',
  });
  for (const signal of /** @type {const} */ (['SIGINT', 'SIGTERM', 'SIGHUP']))
    process.on(signal, () => child.kill(signal));
  const [code] = await once(child, 'exit');
  process.exit(code ?? 1);
}
