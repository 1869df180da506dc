// @ts-check
// The test files of packages that take more than about five seconds. Together they take twice as long as all the
// others, so the quick tier leaves them out. The quick tier keeps those of the lease, the gate and the record store,
// the sweep of a deployment's crash points, and the mutants.

/** @type {(names: Readonly<Record<string, string>>) => string[]} */
const pathsOf = (names) =>
  Object.entries(names).flatMap(([folder, some]) => some.split(/\s+/).map((name) => `${folder}/${name}`));

/** Below `packages/simulator`. CI always runs these, because any change to a decision can break them. */
export const NARROW_SWEEPS = pathsOf({
  src: `adopt altered companions continuity down fake-store hold jobs migrations relations restore
    revocations revocations-beside
    restore-group rival rollback rollout-sweeps rollouts-replicas scaling set-aside sleep state-gone stranded
    restored-elsewhere arriving-asleep continuity-crashes continuity-holds splits`,
  'src/data-version': 'data-version with-code',
  'src/overlap': 'uploads',
  'src/projects': 'moves projects',
  'src/region': 'forgetting frozen growth rounds seeds server sets-asleep sites sleep storeless sweep',
  'src/sites': 'region sites',
  'src/trust': 'trust',
});

/** Below `packages`. CI always runs them, because any change to a record can break them. */
export const STORED_DATA = ['data', 'app', 'restic'].map((name) => `daemon/src/core/golden-${name}`);

/** Below `packages`. CI runs them in its slice, and first where a file beside them has changed. */
export const SLOW_UNITS = pathsOf({
  'attendant/src': 'rehearser',
  'daemon/src/data/backups': 'fleet-restore',
  'daemon/src/data/offsite/restic': 'repository',
  'daemon/src/hosts/region': 'package-secrets packages rekey standby',
  'drivers/src/build/bubblewrap': 'runner egress/egress',
  'drivers/src/build/git': `folders hostile-origins hostile-trees large private-origins pushes reader source
    submodules way`,
  'drivers/src/build/runner': 'authorized collecting kept-stage planning sealing second-build sharing step-cache tools',
  'drivers/src/runtime': 'attendant/attendant observer-link/observer-link',
  'drivers/src/runtime/process': 'started',
  'drivers/src/runtime/rehearsal/migrate': 'driver',
  'drivers/src/runtime/rehearsal/start': 'large-state rehearsal',
  'ladder/src': 'bundle/bundle data/postgres',
  'observer/src': 'program',
  'release/src/audit': 'audit',
  'replication/src': 'copies/copies copies/database-log copies/deaths copies/upkeep file-copies/file-copies',
  'replication/src/block-copies': 'block-copies',
  'replication/src/copies': 'contract',
  'stores/src': 'adopt/return-stores copy/copy postgres/undo/undo copy/trial/trial',
  'stores/src/backups': 'findings restore round-trip parts/backup-in-parts paths/paths',
  'stores/src/exact': 'deltas deltas-random changes/changes changes/recovery',
});
