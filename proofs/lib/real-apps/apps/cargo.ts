import { cp, glob, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { RealApp } from '../app.ts';

const CRATE = 'microserver';
const VERSION = '0.2.1';

export const app: RealApp = {
  origin: `${CRATE} ${VERSION} from crates.io`,
  needs: ['cargo', 'env'],
  async generate(workspace) {
    const home = await mkdtemp(join(tmpdir(), 'cargo-'));
    try {
      // cargo info unpacks the crate's source.
      await workspace.run('env', `CARGO_HOME=${home}`, 'cargo', 'info', `${CRATE}@${VERSION}`);
      for await (const source of glob(`registry/src/*/${CRATE}-${VERSION}`, { cwd: home })) {
        await cp(join(home, source), workspace.directory, { recursive: true });
      }
    } finally {
      await rm(home, { recursive: true });
    }
    await workspace.write('index.html', '<p>First version</p>\n');
  },
  upgrade: (workspace) => workspace.edit('index.html', (text) => text.replace('First', 'Second')),
  isUpgraded: async (url) => (await (await fetch(url)).text()).includes('Second version'),
  // It reads no PORT, and init asks for the argument.
  initWords: ['--', 'cargo', 'run', '--', '--address', '{host}', '--port', '{port}'],
};
