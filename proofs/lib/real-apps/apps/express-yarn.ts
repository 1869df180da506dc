import type { RealApp } from '../app.ts';

export const app: RealApp = {
  origin: 'express-generator 4.16.1, with Yarn 1',
  needs: ['npx', 'yarn'],
  async generate(workspace) {
    await workspace.run('npx', '--yes', 'express-generator@4.16.1', '--view=hbs', '--git', '.');
    await workspace.run('yarn', 'install', '--non-interactive');
  },
  upgrade: (workspace) => workspace.edit('routes/index.js', (text) => text.replace("'Express'", "'Second version'")),
  isUpgraded: async (url) => (await (await fetch(url)).text()).includes('Second version'),
};
