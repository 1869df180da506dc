import type { RealApp } from '../app.ts';

export const app: RealApp = {
  origin: 'express-generator 4.16.1, with npm',
  needs: ['npm'],
  quick: true,
  async generate(workspace) {
    await workspace.run('npx', '--yes', 'express-generator@4.16.1', '--view=ejs', '--git', '.');
    await workspace.run('npm', 'install', '--package-lock-only', '--no-audit');
  },
  upgrade: (workspace) => workspace.edit('routes/index.js', (text) => text.replace("'Express'", "'Second version'")),
  isUpgraded: async (url) => (await (await fetch(url)).text()).includes('Second version'),
};
