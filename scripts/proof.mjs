// `npm run proof -- NAME [--quick]` runs one proof, `--all` every one; without words it lists them.
// Builds first what they need.
import { spawnSync } from 'node:child_process';
import {
  installDependencies,
  installNomad,
  installRegionTools,
  installWasmTools,
  OWN_NODE,
} from './lib/preparation.mjs';
import { PROOF_RUNNER, proofNames } from './lib/proofs.mjs';
import { ROOT, TESTED_COMMAND } from './lib/root.mjs';

const words = process.argv.slice(2);
const run = (program, args) => spawnSync(program, args, { cwd: ROOT, stdio: 'inherit' }).status ?? 1;
const prove = (args) => run(OWN_NODE, [...PROOF_RUNNER.slice(1), ...args]);

installDependencies();
installRegionTools();
if (words.includes('component')) installWasmTools();
if (words.includes('nomad') || words.includes('--all')) installNomad();
process.exitCode = run(OWN_NODE, ['node_modules/typescript/bin/tsc', '-b']);
process.exitCode ||= run(OWN_NODE, ['scripts/bundle-for-tests.mjs']);
process.env.IDUNN_E2E_COMMAND = TESTED_COMMAND;
if (process.exitCode === 0) process.exitCode = words.includes('--all') ? await proveAll() : prove(words);

async function proveAll() {
  const others = words.filter((word) => word !== '--all');
  const failed = [];
  const names = await proofNames();
  for (const name of names) {
    console.log(`\n== ${name}`);
    if (prove([name, ...others]) !== 0) failed.push(name);
  }
  console.log(
    `\n${names.length - failed.length} of ${names.length} proofs hold${failed.map((name) => `; not ${name}`).join('')}`,
  );
  return failed.length === 0 ? 0 : 1;
}
