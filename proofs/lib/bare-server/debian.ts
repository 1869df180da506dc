import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { chmod, mkdir, mkdtemp, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';

export const DEBOOTSTRAP = '/usr/sbin/debootstrap';
/** Not in the clone, whose path may have a space, which debootstrap refuses. */
const CACHE = '/var/cache/idunn-tests';

/** The files of a Debian 12 with systemd, sshd, sudo and `packages`. They are made once, and cached by `name`. */
export async function debianRoot(name: string, packages: readonly string[] = []): Promise<string> {
  const root = join(CACHE, `${name}-bookworm`);
  if (existsSync(root)) return root;
  await mkdir(CACHE, { recursive: true });
  const draft = await mkdtemp(`${root}-`);
  const included = ['systemd-sysv', 'dbus', 'openssh-server', 'sudo', ...packages].join();
  const words = [DEBOOTSTRAP, '--variant=minbase', `--include=${included}`, 'bookworm', draft];
  await promisify(execFile)('unshare', ['--mount', '--propagation', 'private', ...words], { maxBuffer: 2 ** 26 });
  await chmod(draft, 0o755);
  await rename(draft, root);
  return root;
}
