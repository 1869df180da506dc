// `npm run proof -- NAME [--quick]` runs one proof, `--all` every one; without words it lists them.
// Builds first what they need.
import { spawnSync } from 'node:child_process';
import { installCompiledTools } from './lib/compiled-tools.mjs';
import { DISK_PACKAGES } from './lib/debian-packages.mjs';
import { installDockerHost, installMongodb, installNewestDocker, installPython } from './lib/docker-tools.mjs';
import { installGuestTools } from './lib/guest-tools.mjs';
import { installDebianPackages } from './lib/install-debian.mjs';
import { OWN_NODE } from './lib/own-node.mjs';
import {
  installDependencies,
  installGitea,
  installMysql,
  installNomad,
  installPostgres,
  installRegionTools,
  installRestic,
} from './lib/preparation.mjs';
import { PROOF_RUNNER, proofNames, whySkipped } from './lib/proofs.mjs';
import { ROOT, TESTED_COMMAND } from './lib/root.mjs';

const words = process.argv.slice(2);
const run = (program, args) => spawnSync(program, args, { cwd: ROOT, stdio: 'inherit' }).status ?? 1;
const prove = (args, out = 'inherit') =>
  spawnSync(OWN_NODE, [...PROOF_RUNNER.slice(1), ...args], {
    cwd: ROOT,
    stdio: ['inherit', out, 'inherit'],
    encoding: 'utf8',
  });

installDependencies();
installRegionTools();
await installCompiledTools((words.includes('--all') ? proofNames() : words).map((name) => `proofs/${name}.proof.ts`));
if (words.includes('apparmor') || words.includes('--all')) installGuestTools();
if (words.includes('catalogue') || words.includes('--all')) installGitea();
if (words.includes('nomad') || words.includes('--all')) installNomad();
if (words.includes('large-data') || words.includes('--all')) installRestic();
if (words.includes('project-failover') || words.includes('--all')) await installDebianPackages(DISK_PACKAGES);
const ON_DOCKER = [
  'catalogue',
  'compose',
  'compose-life',
  'many-websites',
  'grow',
  'large-data',
  'project-failover',
  'real-upgrades',
  'safe-defaults',
  '--all',
];
if (['postgres-fence', 'undo', ...ON_DOCKER].some((word) => words.includes(word))) installPostgres();
if (words.includes('real-upgrades') || words.includes('--all')) {
  installMysql();
  installPython();
}
if (ON_DOCKER.some((word) => words.includes(word))) {
  installDockerHost();
  if (process.env['IDUNN_TEST_DOCKER'] === 'newest') installNewestDocker();
  installMongodb();
}
process.exitCode = run(OWN_NODE, ['node_modules/typescript/bin/tsc', '-b']);
process.exitCode ||= run(OWN_NODE, ['scripts/bundle-for-tests.mjs']);
process.env.IDUNN_E2E_COMMAND = TESTED_COMMAND;
if (process.exitCode === 0) process.exitCode = words.includes('--all') ? proveAll() : (prove(words).status ?? 1);

function proveAll() {
  const others = words.filter((word) => word !== '--all');
  const [failed, skipped] = [[], []];
  const names = proofNames();
  for (const name of names) {
    console.log(`\n== ${name}`);
    const { status, stdout } = prove([name, ...others], 'pipe');
    process.stdout.write(stdout ?? '');
    const why = whySkipped(stdout ?? '');
    if (why !== undefined) skipped.push(`\nskipped ${name}: ${why}`);
    else if (status !== 0) failed.push(`; not ${name}`);
  }
  const ran = names.length - skipped.length;
  console.log(`${skipped.join('')}\n${ran - failed.length} of ${ran} proofs hold${failed.join('')}`);
  return failed.length === 0 ? 0 : 1;
}
