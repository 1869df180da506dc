/** The guides' examples for a Compose project, each by its guide and by how its block begins. */
const ON_A_PROJECT = [
  ['builds', 'idunn up shop --no-cache'],
  ['certificates', 'idunn domain add shop example.org'],
  ['certificates', 'idunn domain add shop api.example.org'],
  ['compose-databases', 'idunn postgres shell'],
  ['compose-databases', 'idunn up'],
  ['dependencies', 'idunn up shop --grant'],
  ['disk', 'idunn doctor --disk'],
  ['health', 'idunn up shop --health'],
  ['jobs', 'idunn job add'],
  ['migrations', 'idunn up'],
  ['migrations', 'git commit'],
  ['monorepo', 'idunn up blog'],
  ['routes', 'idunn maintenance'],
  ['troubleshooting', 'idunn status'],
  ['website-login', 'idunn password set'],
  ['website-login', 'idunn domain allow'],
] as const;

/** Pages that an end-to-end test reads and follows: the test, and which of the page's blocks it takes. */
export const FOLLOWED: readonly { page: string; by: string; takes: 'console' | { begins: string } }[] = [
  { page: 'docs/tutorial/without-containers.md', by: 'tests/e2e/tutorial.test.ts', takes: 'console' },
  { page: 'docs/tutorial/without-containers.md', by: 'tests/e2e/tutorial.test.ts', takes: { begins: 'curl -d' } },
  { page: 'README.md', by: 'proofs/bare-server.proof.ts', takes: { begins: 'idunn init' } },
  { page: 'README.md', by: 'tests/e2e/compose-tutorial.test.ts', takes: { begins: 'idunn setup' } },
  { page: 'README.md', by: 'tests/e2e/compose-tutorial.test.ts', takes: { begins: 'git commit' } },
  { page: 'docs/tutorial/first-service.md', by: 'tests/e2e/compose-tutorial.test.ts', takes: 'console' },
  { page: 'docs/guides/compose.md', by: 'tests/e2e/compose-tutorial.test.ts', takes: 'console' },
  ...ON_A_PROJECT.map(([name, begins]) => ({
    page: `docs/guides/${name}.md`,
    by: 'tests/e2e/compose-guides.test.ts',
    takes: { begins },
  })),
  { page: 'docs/guides/restore-files.md', by: 'tests/e2e/compose-restore-path.test.ts', takes: 'console' },
  { page: 'docs/guides/cluster.md', by: 'tests/cluster/guide.test.ts', takes: 'console' },
  { page: 'docs/guides/from-systemd.md', by: 'tests/e2e/adopt.test.ts', takes: 'console' },
  { page: 'docs/guides/previews.md', by: 'tests/e2e/previews.test.ts', takes: { begins: 'git switch' } },
  ...['node-sqlite', 'monorepo'].map((name) => ({
    page: `docs/guides/${name}.md`,
    by: 'tests/e2e/guides.test.ts',
    takes: 'console' as const,
  })),
  { page: 'docs/guides/proxies.md', by: 'tests/e2e/guides.test.ts', takes: 'console' },
  ...['git init', 'export IDUNN_FLEET', 'mkdir -m 700', 'idunn up hits', 'git commit'].map((begins) => ({
    page: 'docs/guides/manual-agent.md',
    by: 'tests/e2e/guides.test.ts',
    takes: { begins },
  })),
  // The proof types most of the other blocks of this test too, for a service with a recipe.
  ...[
    { page: 'docs/guides/logs.md', takes: { begins: 'idunn logs shop --lines' } },
    { page: 'docs/guides/logs.md', takes: { begins: 'idunn exec shop' } },
    { page: 'docs/guides/previews.md', takes: { begins: 'idunn preview up' } },
    { page: 'docs/guides/replicas.md', takes: { begins: 'idunn scale shop' } },
    { page: 'docs/guides/rollouts.md', takes: { begins: 'idunn rollout enable' } },
  ].map((block) => ({ ...block, by: 'tests/e2e/compose-operation.test.ts' })),
  { page: 'docs/guides/remote.md', by: 'proofs/ci.proof.ts', takes: { begins: 'set -eu' } },
];

interface Listed {
  readonly page: string;
  readonly begins: string;
}

/**
 * Blocks that install Idunn or run its own tests. A test cannot type them: they would run it again, or replace the
 * machine's own Idunn. `by` does the same work.
 */
export const OWN_TOOLS: readonly (Listed & { readonly by: string })[] = [
  { page: 'README.md', begins: 'npm install --global', by: 'tests/package/install.test.ts' },
  { page: 'README.md', begins: 'npm run quickstart', by: 'tests/package/everywhere.test.ts' },
  { page: 'docs/guides/installing.md', begins: 'npm install --global', by: 'tests/package/install.test.ts' },
  {
    page: 'docs/guides/installing.md',
    begins: 'sudo sh install.sh',
    by: 'packages/install/src/archive/download.test.ts',
  },
  { page: 'docs/guides/installing.md', begins: 'npm run archive', by: 'tests/package/install.test.ts' },
  { page: 'docs/guides/installing.md', begins: 'npm run quickstart', by: 'tests/package/everywhere.test.ts' },
  { page: 'docs/contributing/testing.md', begins: 'npm run verify', by: 'scripts/verify.mjs' },
  { page: 'docs/contributing/proofs.md', begins: 'npm run proof', by: 'scripts/verify.mjs' },
  { page: 'docs/contributing/real-upgrades.md', begins: 'npm run proof', by: 'scripts/verify.mjs' },
];

/** Blocks that no test runs. Keep them few. */
export const NOT_RUN: readonly (Listed & { readonly because: string })[] = [
  { page: 'docs/guides/catalogue.md', begins: 'idunn up', because: 'tests/e2e/compose-file.test.ts does the same' },
  { page: 'docs/guides/compose-move.md', begins: 'idunn up', because: 'it needs a running Compose project' },
  ...['idunn catalogue search', 'idunn catalogue diff'].map((begins) => ({
    page: 'docs/guides/catalogue.md',
    begins,
    because: 'tests/e2e/compose-catalogue.test.ts does the same',
  })),
  { page: 'docs/reference/large-folders.md', begins: 'idunn up', because: 'the proof large-data does the same' },
  {
    page: 'docs/reference/outside-storage.md',
    begins: 'idunn restore',
    because: 'tests/e2e/compose-server-folders.test.ts does the same',
  },
  { page: 'docs/reference/compose-questions.md', begins: 'idunn up', because: 'the proof grow does the same' },
  ...['idunn domain login admin', 'idunn people invite'].map((begins) => ({
    page: 'docs/guides/website-login.md',
    begins,
    because: 'tests/e2e/website-login.test.ts does the same',
  })),
  {
    page: 'docs/guides/website-login.md',
    begins: 'idunn domain login shop --previews',
    because: 'tests/e2e/website-login-agent.test.ts does the same',
  },
  { page: 'docs/guides/sources.md', begins: 'idunn secret git', because: 'tests/e2e/shared.test.ts does the same' },
  { page: 'docs/guides/sso.md', begins: 'idunn dashboard sso', because: 'tests/e2e/sso.test.ts does the same' },
  { page: 'docs/guides/compose-updates.md', begins: 'idunn status', because: 'the proof compose-life does the same' },
  { page: 'docs/guides/containers.md', begins: 'idunn up', because: 'tests/e2e/image-source.test.ts does the same' },
  { page: 'docs/guides/look.md', begins: 'idunn up', because: 'tests/e2e/look-addresses.test.ts does the same' },
  {
    page: 'docs/reference/signed-graph.md',
    begins: 'idunn graph',
    because: 'tests/e2e/dependencies.test.ts does the same',
  },
  { page: 'docs/guides/contracts.md', begins: 'idunn up', because: 'it needs oasdiff' },
  { page: 'docs/guides/rehearsal.md', begins: 'idunn up', because: 'tests/e2e/rehearsal-report.test.ts does the same' },
  { page: 'docs/guides/checks.md', begins: 'idunn up', because: 'tests/e2e/pages-and-checks.test.ts does the same' },
  {
    page: 'docs/guides/ladder.md',
    begins: 'IDUNN_ALLOW_GUARDED=1 idunn ladder promote',
    because: 'the proof grow does the same',
  },
  {
    page: 'docs/guides/ladder-files.md',
    begins: 'idunn ladder check',
    because: 'packages/cli/src/ladder/ladder.test.ts does the same with other files',
  },
  {
    page: 'docs/guides/dependencies.md',
    begins: 'idunn up shop --link',
    because: 'tests/e2e/compose-links.test.ts does the same',
  },
  { page: 'docs/reference/servers.md', begins: 'idunn add', because: 'it downloads its servers' },
  {
    page: 'docs/guides/translate-compose.md',
    begins: 'idunn init --target shop',
    because: 'tests/e2e/compose.test.ts does the same',
  },
  { page: 'docs/guides/translate-compose.md', begins: 'docker compose', because: 'it needs a running Compose project' },
  { page: 'docs/guides/compose-move.md', begins: 'idunn down', because: 'the proof compose-life does the same' },
  { page: 'docs/guides/machines.md', begins: 'idunn machine add', because: 'the proof grow does the same' },
  { page: 'docs/guides/lost-machine.md', begins: 'idunn offsite restore', because: 'the proof grow does the same' },
  { page: 'docs/guides/offsite.md', begins: 'export RESTIC', because: 'tests/e2e/offsite-restic.test.ts runs it' },
  ...['idunn region init', 'idunn region add', 'idunn setup'].map((begins) => ({
    page: 'docs/guides/one-machine.md',
    begins,
    because: 'tests/e2e/region-one-machine.test.ts does the same',
  })),
  { page: 'docs/guides/aws.md', begins: 'aws cloudformation deploy', because: 'it needs AWS' },
  { page: 'docs/guides/aws.md', begins: 'idunn region init', because: 'it needs AWS' },
  { page: 'docs/guides/aws.md', begins: 'ssh admin@', because: 'it needs AWS' },
  { page: 'docs/guides/mysql.md', begins: 'idunn add', because: 'it downloads its server' },
  { page: 'docs/guides/nomad.md', begins: 'idunn up', because: 'tests/e2e/nomad.test.ts does the same' },
  { page: 'docs/guides/packages.md', begins: 'idunn release push', because: 'tests/e2e/trust.test.ts does the same' },
  { page: 'docs/guides/systemd.md', begins: 'sudo idunn setup', because: 'the step of server.md types the same' },
  { page: 'docs/guides/settings.md', begins: 'idunn edit', because: 'tests/e2e/edit.test.ts does the same' },
  { page: 'docs/guides/try.md', begins: 'idunn try', because: 'tests/e2e/try.test.ts does the same' },
  {
    page: 'docs/guides/translate-compose.md',
    begins: 'idunn init --target wiki',
    because: 'packages/cli/src/init/compose.test.ts checks this output',
  },
  { page: 'docs/contributing/testing.md', begins: 'npm run cluster', because: 'it runs until it is interrupted' },
  { page: 'docs/contributing/benchmarks.md', begins: 'npm run bench', because: 'a benchmark needs an idle machine' },
  { page: 'docs/contributing/benchmarks.md', begins: 'apt-get install', because: 'a benchmark needs an idle machine' },
];
