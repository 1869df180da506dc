import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { RealApp } from '../app.ts';
import { nodeImage } from '../base-images.ts';

export const app: RealApp = {
  origin: '@loopback/example-todo 6.0.0 from npm, by its own Dockerfile',
  needs: ['npm', 'podman'],
  images: () => ({ 'library/node:16-slim': nodeImage() }),
  async generate(workspace) {
    const archive = (await workspace.run('npm', 'pack', '--silent', '@loopback/example-todo@6.0.0')).trim();
    await workspace.run('tar', '--extract', '--strip-components=1', '--exclude=package/dist', '--file', archive);
    await rm(join(workspace.directory, archive));
    // As `lb4 example` does: the references lead into LoopBack's own repository.
    await workspace.edit('tsconfig.json', (text) => JSON.stringify({ ...JSON.parse(text), references: undefined }));
    // Its TypeScript 4 cannot read today's type packages.
    await workspace.run('npm', 'install', '--package-lock-only', '--no-audit', '--save-dev', 'typescript@5');
  },
  upgrade: (workspace) => workspace.edit('public/index.html', (text) => text.replace('<h1>', '<h1>Second version ')),
  isUpgraded: async (url) => (await (await fetch(url)).text()).includes('Second version'),
  records: {
    write: (url, title) =>
      fetch(`${url}/todos`, {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify({ title }),
      }),
    read: async (url) =>
      ((await (await fetch(`${url}/todos`)).json()) as { title: string }[]).map(({ title }) => title),
  },
  initWords: ['--state', 'files:data'],
};
