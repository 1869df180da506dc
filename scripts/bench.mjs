// `npm run bench -- [NAME…] [--quick] [--json] [--write]`. Installs and builds first what the benchmarks need.
import { spawn, spawnSync } from 'node:child_process';
import { OWN_NODE } from './lib/own-node.mjs';
import { installDependencies } from './lib/preparation.mjs';
import { ROOT, TESTED_COMMAND } from './lib/root.mjs';

const words = process.argv.slice(2);
installDependencies();
for (const step of words.includes('--help')
  ? []
  : [['node_modules/typescript/bin/tsc', '-b'], ['scripts/bundle-for-tests.mjs']]) {
  if (spawnSync(OWN_NODE, step, { cwd: ROOT, stdio: ['ignore', 2, 2] }).status !== 0) process.exit(1);
}
const env = { ...process.env, IDUNN_E2E_COMMAND: TESTED_COMMAND };
const runner = spawn(OWN_NODE, ['--conditions=source', 'bench/run.ts', ...words], { cwd: ROOT, stdio: 'inherit', env });
// The prompt comes back only once the runner has ended what it started.
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => runner.kill(signal));
runner.on('exit', (code) => process.exit(code ?? 1));
