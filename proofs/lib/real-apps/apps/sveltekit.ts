import type { RealApp } from '../app.ts';

const SV = ['npx', '--yes', 'sv@0.17.1'] as const;

const ACTIONS = `export const actions = { default: () => ({ saved: true }) };
`;

export const app: RealApp = {
  origin: 'sv 0.17.1 with adapter-node, and npm',
  needs: ['npm', 'npx'],
  async generate(workspace) {
    const choices = ['--template', 'minimal', '--types', 'ts', '--add', 'sveltekit-adapter=adapter:node'];
    await workspace.run(...SV, 'create', '.', ...choices, '--no-install', '--no-dir-check');
    await workspace.write('src/routes/+page.server.ts', ACTIONS);
    await workspace.run('npm', 'install', '--package-lock-only', '--ignore-scripts');
  },
  upgrade: (workspace) => workspace.edit('src/routes/+page.svelte', (text) => `${text}<p>Second version</p>\n`),
  async isUpgraded(url) {
    // SvelteKit refuses a form whose origin is not the one that it takes for its own.
    const form = { method: 'POST', headers: { origin: url, accept: 'text/html' }, body: new URLSearchParams() };
    return (await (await fetch(url, form)).text()).includes('Second version');
  },
};
