import type { RealApp } from '../app.ts';

export const app: RealApp = {
  origin: 'bun init --react of Bun 1.5',
  needs: ['bun'],
  async generate(workspace) {
    await workspace.run('bun', 'init', '--react', '--yes');
  },
  upgrade: (workspace) => workspace.edit('src/index.ts', (text) => text.replace('Hello, world!', 'Second version')),
  isUpgraded: async (url) => (await (await fetch(`${url}/api/hello`)).text()).includes('Second version'),
};
