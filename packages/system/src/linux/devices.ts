import { stat } from 'node:fs/promises';

/** The groups that own these devices, such as `kvm`. Root's group is excluded, because it would grant much more. */
export async function groupsOf(devices: readonly string[]): Promise<readonly number[]> {
  const found = await Promise.all(devices.map((path) => stat(path)));
  return [...new Set(found.map(({ gid }) => gid))].filter((gid) => gid !== 0);
}
