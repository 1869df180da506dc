import { join } from 'node:path';
import { outputOf } from '../programs/run.ts';
import { ownInstallation } from './installation.ts';

/** The directory of the programs that go to other machines, one file each. In a clone, they are built on demand. */
export async function ownBundles(): Promise<string> {
  const { kind, root } = ownInstallation();
  if (kind !== 'clone') return kind === 'package' ? join(root, 'dist') : root;
  const directory = join(root, 'node_modules/.cache/agent');
  await outputOf(process.execPath, [join(root, 'scripts/bundle-agent.mjs'), directory]);
  return directory;
}
