// @ts-check
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from './root.mjs';

/** The files of Debian's `user-mode-linux` and `apparmor`, for the proof `apparmor`. */
export const GUEST_TOOLS = join(ROOT, 'node_modules/.cache/guest');

/** Only unpacks them, because installing `apparmor` would load profiles into this machine's kernel. */
export function installGuestTools() {
  if (existsSync(GUEST_TOOLS)) return;
  console.log('unpacking user-mode-linux and apparmor');
  const draft = `${GUEST_TOOLS}-draft`;
  rmSync(draft, { recursive: true, force: true });
  mkdirSync(draft, { recursive: true });
  /** @type {(program: string, ...args: string[]) => boolean} */
  const runs = (program, ...args) => spawnSync(program, args, { cwd: draft, stdio: 'inherit' }).status === 0;
  const isUnpacked =
    runs('apt-get', 'download', 'user-mode-linux', 'apparmor') &&
    readdirSync(draft).every((archive) => runs('dpkg-deb', '--extract', archive, 'files'));
  if (isUnpacked) renameSync(join(draft, 'files'), GUEST_TOOLS);
  else console.log('apt-get did not bring them: the proof apparmor is skipped');
  rmSync(draft, { recursive: true });
}
