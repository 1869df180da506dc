import type { RealApp } from '../app.ts';
import { goImage } from '../base-images.ts';

const MODULE = 'github.com/mccutchen/go-httpbin/v2@v2.15.0';

export const app: RealApp = {
  origin: `${MODULE}, by its own Dockerfile`,
  needs: ['go', 'make', 'podman'],
  images: () => ({ 'library/golang:1.23': goImage(), 'distroless/base:latest': {} }),
  async generate(workspace) {
    const { Dir } = JSON.parse(await workspace.run('go', 'mod', 'download', '-json', MODULE)) as { Dir: string };
    await workspace.run('cp', '--recursive', '--no-preserve=mode', `${Dir}/.`, '.');
  },
  upgrade: (workspace) =>
    workspace.edit('httpbin/static/index.html.tmpl', (text) => text.replace('<title>', '<title>Second version ')),
  isUpgraded: async (url) => (await (await fetch(url)).text()).includes('Second version'),
};
