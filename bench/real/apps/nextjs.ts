import type { App } from '../app.ts';

const ROUTE = 'app/version/route.js';

export const app: App = {
  origin: 'create-next-app 16.4.3 with npm and JavaScript, without state',
  needs: ['npm'],
  versionFile: ROUTE,
  async generate(workspace) {
    const choices = ['--js', '--app', '--empty', '--no-tailwind', '--no-linter', '--no-src-dir', '--use-npm'];
    await workspace.run('npx', '--yes', 'create-next-app@16.4.3', '.', ...choices, '--skip-install', '--yes');
    await workspace.run('npm', 'install', '--package-lock-only', '--no-audit', '--save-exact', 'ms@2.1.2');
    await workspace.write(
      ROUTE,
      "import ms from 'ms';\n\nexport const GET = () => Response.json(['version-0', ms(0)]);\n",
    );
  },
  async upgrade(workspace) {
    await workspace.run('npm', 'install', '--package-lock-only', '--no-audit', '--save-exact', 'ms@2.1.3');
  },
  byHand: {
    environment: { NEXT_TELEMETRY_DISABLED: '1' },
    // `npm ci` starts from nothing, so a person runs it only if the lockfile has changed.
    steps: (hasNewDependency) => [...(hasNewDependency ? [['npm', 'ci'] as const] : []), ['npm', 'run', 'build']],
    start: (port) => ['node', 'node_modules/next/dist/bin/next', 'start', '--hostname=127.0.0.1', `--port=${port}`],
  },
};
