// @ts-check
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { currentCommit, seedOf } from './checkout.mjs';
import { ROOT } from './root.mjs';
import { NARROW_SWEEPS, SLOW_UNITS, STORED_DATA } from './slow-tests.mjs';

/**
 * The first run that includes a job. `verify`: every run. `ci`: every run of `.ci/run`. `all`: `verify -- --all`, and
 * `.ci/run` when the job is in its slice.
 *
 * @typedef {'verify' | 'ci' | 'all'} Tier
 */

/**
 * What `npm run verify` can run. A suite is programs by argv, tests for Node's test runner, or the proofs. All run on
 * the repository's own Node. Suites are cut into jobs, which begin in this order and run side by side.
 * Jobs for which `needsEveryCore` holds come last.
 *
 * @typedef {object} Suite
 * @property {string} name
 * @property {Tier} [tier] Of its jobs that name none; `verify` by default.
 * @property {readonly (readonly string[])[]} [programs] Each ends with 0 or fails the suite; counts as one test.
 * @property {readonly Tests[]} [tests]
 * @property {'nobody' | 'own-users'} [as] Needs root: run as an ordinary user, or with a user for each workload.
 * @property {Readonly<Record<string, string>>} [variables] Added to the environment of its tests.
 * @property {Readonly<Record<string, Tier>>} [proofs] Runs each quick proof as one test; these with their own tier.
 * @property {boolean} [static] It only reads the sources, so it needs no package of the system.
 * @property {boolean} [alone] Nothing runs beside it, because it changes the checkout or needs every core.
 */

/**
 * The `*.test.ts` files of a folder, `only` some by name, or all `except` some paths.
 *
 * @typedef {object} Tests
 * @property {string} folder
 * @property {Tier} [tier]
 * @property {'file' | 'directory' | 'one-process'} job What one job runs. `one-process`: all, without a process for
 *   each file; for tests that change nothing of their process.
 * @property {number} [parts] Cuts a `one-process` job into so many.
 * @property {readonly string[]} [only]
 * @property {readonly string[]} [except]
 * @property {boolean} [built] Modules are imported as they are built, and so are the programs that they start.
 * @property {boolean} [unbundled] The bundle is out of date, so no test may start it.
 */

/** Packages whose tests run in one process. */
const ONE_PROCESS = [
  'authority',
  'client',
  'config',
  'init',
  'kernel',
  'readiness',
  'region',
  'release',
  'router',
  'schemas',
  'workload',
].map((name) => `packages/${name}`);
/** Packages whose tests start many of their programs. */
const BUILT = ['drivers', 'stores', 'system', 'replication', 'attendant', 'observer'].map((name) => `packages/${name}`);
/** Both at once. */
const BUILT_IN_ONE = ['packages/cli', 'packages/daemon', 'packages/install'];
/** A job of its own, since it is among `EXCLUSIVE`. */
const INIT = 'packages/cli/src/init';
/** These start a database server or a sandbox for each case. */
const DATABASE_COPIES = [
  'drivers/src/runtime/rehearsal/migrate/rehearse-database',
  'drivers/src/runtime/rehearsal/migrate/live-database',
  'drivers/src/compose/postgres/reindex',
  'drivers/src/compose/scrub/servers',
  'stores/src/postgres/rehearsal/temporary-server',
  'stores/src/mysql/contract',
  'stores/src/mysql/store',
  'stores/src/mysql/undo',
  'stores/src/mysql/load',
];
const SIMULATOR = 'packages/simulator';
/** These try every state or every pair of fault and point, and take more than half of the simulator's time. */
const WIDE_SWEEPS = [
  ['codes/codes', 'explore/explore', 'explore/mutants', 'region/explore/explore', 'false-answers', 'disruptions'],
  ['table', 'moves', 'kinds', 'proxied', 'restored', 'run-seeds', 'postgres-migrations'],
  ['overlap/handover', 'overlap/replicas', 'cluster/sweep', 'region-relations', 'region/group', 'region/server'],
  ['region/sets'],
]
  .flat()
  .map((name) => `src/${name}`);
/** @type {Tests} */
const END_TO_END = { folder: 'tests/e2e', job: 'file' };
/** A path through each promise, from the command line. */
const PROMISES = {
  'a compose file runs as it was written': ['compose-up'],
  'never two writers': ['deploy', 'gated'],
  'nothing serves that was not sealed and proven': ['verify'],
  'a deployment survives the death of the deployer': ['crash'],
  'a service is brought back for ever': ['continuity'],
  'a migration that fails is undone, and a backup is restored': ['migrations'],
  'a status is never a guess': ['observer-away'],
  'a refusal says what to do next': ['failures'],
};
const CORE = Object.values(PROMISES).flat();
/** Any change to what Idunn records can break the first, and any change to projects the second. */
const IN_CI = ['way-back', 'safe-defaults'];
/** It rehearses, backs up and restores a project. CI runs it on the newest Docker, and `compose-up` on the other. */
const PROJECT_IN_CI = 'compose-protects';
/** The tests that run on both Dockers. `compose-hooks` always takes the newest. */
const OF_PROJECTS = readdirSync(join(ROOT, 'tests/e2e'))
  .flatMap((file) => /^(compose-.+|dockerfile-docker)\.test\.ts$/.exec(file)?.[1] ?? [])
  .filter((name) => name !== 'compose-hooks');
/** The files of each of these suites run in one process, and so share the server of `reusedServer`. */
const ON_ONE_SERVER = {
  systemd: ['nginx', 'postgres-systemd', 'systemd', 'systemd-paths', 'tasks-systemd'],
  nomad: ['machine-managers', 'nomad', 'postgres-nomad', 'tasks-nomad'],
};
/** These start and stop most. Root runs them with separate users and as an ordinary user, not a third time. */
const AS_OTHERS = ['deploy', 'crash', 'gated', 'stop-then-start'];

/** @type {(folders: readonly string[], how: Omit<Tests, 'folder'>) => Tests[]} */
const inEach = (folders, how) => folders.map((folder) => ({ ...how, folder }));

/** @param {string} name Of a test below `packages`. */
const isBuilt = (name) => [...BUILT, ...BUILT_IN_ONE].includes(`packages/${name.split('/')[0]}`);

const SLOW_FILES = [...SLOW_UNITS, ...STORED_DATA].map((name) => `packages/${name}.test.ts`);
/** @type {(all: readonly Tests[]) => Tests[]} */
const withoutSlow = (all) => all.map((tests) => ({ ...tests, except: [...(tests.except ?? []), ...SLOW_FILES] }));

/** @type {(user: { isRoot: boolean }) => readonly Suite[]} */
export const suitesFor = ({ isRoot }) => [
  {
    name: 'build',
    static: true,
    alone: true,
    programs: [
      ['tsc', '-b'],
      ['node', 'scripts/bundle-for-tests.mjs'],
    ],
  },
  {
    name: 'libraries',
    tier: 'all',
    alone: true,
    tests: [{ folder: 'tests/package', job: 'file', only: ['libraries'] }],
  },
  // It builds all of Idunn three times. Beside other jobs, one build can exceed a test's time limit.
  { name: 'install', tier: 'all', alone: true, tests: [{ folder: 'tests/package', job: 'file', only: ['install'] }] },
  { name: 'types', static: true, programs: [['tsc', '-b', 'tsconfig.tests.json']] },
  {
    name: 'lint',
    static: true,
    programs: [
      ['oxlint', '--deny-warnings'],
      ['biome', 'check', '.'],
    ],
  },
  { name: 'docs', tier: 'ci', static: true, programs: [['node', 'scripts/docs.mjs']] },
  { name: 'house', static: true, tests: [{ folder: 'tests/house', job: 'one-process' }] },
  // Runs the quickstart as on other machines.
  {
    name: 'package',
    tier: 'all',
    tests: [
      { folder: 'tests/package', job: 'file', only: ['everywhere'], tier: 'ci' },
      { folder: 'tests/package', job: 'file', only: ['bare-debian'] },
    ],
  },
  {
    name: 'chaos',
    tier: 'ci',
    programs: [
      ['node', '--conditions=source', 'proofs/chaos.ts', '--minutes', '2', '--seed', `${seedOf(currentCommit())}`],
    ],
  },
  // CI always tries the page in a browser.
  { name: 'proofs', tier: 'all', proofs: { page: 'ci' } },
  { name: 'systemd', tier: 'all', tests: [{ ...END_TO_END, job: 'one-process', only: ON_ONE_SERVER.systemd }] },
  { name: 'nomad', tier: 'all', tests: [{ ...END_TO_END, job: 'one-process', only: ON_ONE_SERVER.nomad }] },
  {
    name: 'end-to-end-own-users',
    as: 'own-users',
    tests: [
      { ...END_TO_END, only: AS_OTHERS.filter((name) => CORE.includes(name)) },
      { ...END_TO_END, only: AS_OTHERS.filter((name) => !CORE.includes(name)), tier: 'all' },
    ],
  },
  {
    name: 'end-to-end',
    tests: [
      { ...END_TO_END, only: CORE.filter((name) => !(isRoot && AS_OTHERS.includes(name))) },
      { ...END_TO_END, only: IN_CI, tier: 'ci' },
      {
        ...END_TO_END,
        except: [...CORE, ...(isRoot ? AS_OTHERS : []), ...IN_CI, ...Object.values(ON_ONE_SERVER).flat()].map(
          (name) => `tests/e2e/${name}.test.ts`,
        ),
        tier: 'all',
      },
    ],
  },
  {
    name: 'newest-docker',
    tier: 'all',
    variables: { IDUNN_TEST_DOCKER: 'newest' },
    tests: [
      { ...END_TO_END, only: [PROJECT_IN_CI], tier: 'ci' },
      { ...END_TO_END, only: OF_PROJECTS.filter((name) => name !== PROJECT_IN_CI) },
    ],
  },
  // A process compiles and optimises the engine once; a single one would end after all else.
  {
    name: 'simulator',
    tests: [
      {
        folder: SIMULATOR,
        job: 'one-process',
        except: [...NARROW_SWEEPS, ...WIDE_SWEEPS].map((name) => `${SIMULATOR}/${name}.test.ts`),
      },
      { folder: SIMULATOR, job: 'one-process', parts: 2, only: NARROW_SWEEPS, tier: 'ci' },
      { folder: SIMULATOR, job: 'one-process', parts: 3, only: WIDE_SWEEPS, tier: 'all' },
    ],
  },
  {
    name: 'end-to-end-unprivileged',
    tier: 'all',
    as: 'nobody',
    tests: [{ ...END_TO_END, only: [...AS_OTHERS, 'failures'] }],
  },
  // A real Kubernetes control plane and real nodes, from packages that are pinned by digest.
  { name: 'cluster', tier: 'all', tests: [{ folder: 'tests/cluster', job: 'file' }] },
  {
    name: 'simulate',
    tier: 'ci',
    programs: [['node', '--conditions=source', 'packages/simulator/src/main.ts', '--seeds', '300']],
  },
  {
    name: 'postgres',
    tier: 'all',
    tests: [
      { folder: 'tests/postgres', job: 'file', built: true },
      { folder: 'packages', job: 'file', built: true, only: DATABASE_COPIES },
    ],
  },
  // It downloads from conda-forge and npm.
  {
    name: 'tools',
    tier: 'all',
    tests: [
      { folder: 'packages/release', job: 'file', only: ['src/tools/installer'] },
      { folder: 'packages/init', job: 'file', only: ['src/compose/oracle'] },
    ],
  },
  { name: 'router', tier: 'all', tests: [{ folder: 'tests/router', job: 'file', built: true }] },
  {
    name: 'unit',
    tests: withoutSlow([
      ...inEach(BUILT, {
        job: 'directory',
        built: true,
        except: DATABASE_COPIES.map((name) => `packages/${name}.test.ts`),
      }),
      { folder: INIT, job: 'one-process', built: true },
      ...inEach(BUILT_IN_ONE, { job: 'one-process', built: true, except: [INIT] }),
      { folder: 'packages', job: 'directory', except: [...BUILT, ...BUILT_IN_ONE, ...ONE_PROCESS, SIMULATOR] },
      ...inEach(ONE_PROCESS, {
        job: 'one-process',
        except: ['packages/release/src/tools/installer.test.ts', 'packages/init/src/compose/oracle.test.ts'],
      }),
      ...inEach(['examples', 'proofs', 'bench', 'scripts'], { job: 'directory' }),
    ]),
  },
  {
    name: 'slow-unit',
    tier: 'all',
    tests: [
      { folder: 'packages', job: 'file', built: true, only: STORED_DATA, tier: 'ci' },
      { folder: 'packages', job: 'file', built: true, only: SLOW_UNITS.filter(isBuilt) },
      { folder: 'packages', job: 'file', only: SLOW_UNITS.filter((name) => !isBuilt(name)) },
    ],
  },
];

export const SUITES = suitesFor({ isRoot: process.getuid?.() === 0 });

/** These start three Kubernetes nodes. That takes two cores and would make other jobs late, so each runs alone. */
export const STARTS_NODES = /^tests\/cluster\/(?!ladder\.)|^proofs\/cluster-/;

/** They count failed requests, and judge a canary by its speed. Three other jobs on two slow cores would spoil both. */
const NEEDS_IDLE_CORES = /^proofs\/(?:compose|many-websites)\.proof\.ts$/;

/** @param {{ files: readonly string[] }} job Whether it runs alone, although the rest of its suite does not. */
export const needsEveryCore = ({ files }) =>
  files.some((file) => STARTS_NODES.test(file) || NEEDS_IDLE_CORES.test(file));

/** What a machine has once, and the test files that use it: no two jobs with such files run at the same time. */
export const EXCLUSIVE = {
  'the ports that init picks':
    /^tests\/(?:package\/install|e2e\/(?:init|your-service|guides|page-first))|\/cli\/src\/init\/|^proofs\/page\./,
  'the users of the fleet that the guides create': /^tests\/e2e\/(?:guides|previews|your-service)\./,
  'the ports of servers': /^tests\/e2e\/(?:compose|add-server|page-app|page-home)\.|^proofs\/(?:stacks|page)\./,
  'the control groups of sandboxed steps': /^packages\/drivers\/src\/build\/(?:bubblewrap|runner)\//,
  'the bundled command': /^tests\/package\//,
};
