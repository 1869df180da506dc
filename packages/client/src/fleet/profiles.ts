import { join } from 'node:path';
import { FLEET_FILE } from './locate.ts';
import { readToml } from './toml.ts';

/** The names of a fleet's profiles, for completion. Empty if the file is unreadable. */
export async function profileNames(directory: string): Promise<readonly string[]> {
  const { profiles } = (await readToml(join(directory, FLEET_FILE))).value;
  return typeof profiles === 'object' && profiles !== null ? Object.keys(profiles).toSorted() : [];
}
