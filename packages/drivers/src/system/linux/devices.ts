import { stat } from 'node:fs/promises';

/** The groups that open these devices, such as `kvm`. Root's own would open much else, and is never given. */
export async function groupsOf(devices: readonly string[]): Promise<readonly number[]> {
  const found = await Promise.all(devices.map((path) => stat(path)));
  return [...new Set(found.map(({ gid }) => gid))].filter((gid) => gid !== 0);
}
