import { adoptErrors } from './adopt.ts';
import { agentErrors } from './agent.ts';
import { attendantErrors } from './attendant.ts';
import { authorityErrors } from './authority.ts';
import { backupErrors } from './backup.ts';
import { batchesErrors } from './batches.ts';
import { certificatesErrors } from './certificates.ts';
import { clusterErrors } from './cluster.ts';
import { compiledErrors } from './compiled.ts';
import { composeErrors } from './compose.ts';
import { connectionErrors } from './connection.ts';
import { contractsErrors } from './contracts.ts';
import { daemonErrors } from './daemon.ts';
import { driversErrors } from './drivers.ts';
import type { CatalogueEntry } from './entry.ts';
import { graphErrors } from './graph.ts';
import { kernelErrors } from './kernel.ts';
import { ladderErrors } from './ladder.ts';
import { machinesErrors } from './machines.ts';
import { migrationRunsErrors } from './migration-runs.ts';
import { migrationsErrors } from './migrations.ts';
import { mysqlErrors } from './mysql.ts';
import { newServiceErrors } from './new-service.ts';
import { offsiteErrors } from './offsite.ts';
import { operatingErrors } from './operating.ts';
import { optionalDriversErrors } from './optional-drivers.ts';
import { pageErrors } from './page.ts';
import { policiesErrors } from './policies.ts';
import { postgresErrors } from './postgres.ts';
import { preconditionsErrors } from './preconditions.ts';
import { previewDataErrors } from './preview-data.ts';
import { readinessErrors } from './readiness.ts';
import { regionErrors } from './region.ts';
import { registryErrors } from './registry.ts';
import { releaseErrors } from './release.ts';
import { remoteErrors } from './remote.ts';
import { replicasErrors } from './replicas.ts';
import { revocationErrors } from './revocation.ts';
import { rolloutsErrors } from './rollouts.ts';
import { routerErrors } from './router.ts';
import { secretsErrors } from './secrets.ts';
import { settingsErrors } from './settings.ts';
import { setupErrors } from './setup.ts';
import { sharesErrors } from './shares.ts';
import { siteFlipErrors } from './site-flips.ts';
import { sitePlansErrors } from './site-plans.ts';
import { siteServerErrors } from './site-server.ts';
import { sitesErrors } from './sites.ts';
import { trustErrors } from './trust.ts';
import { upgradeErrors } from './upgrade.ts';
import { windowsErrors } from './windows.ts';
import { workloadErrors } from './workload.ts';

/** The catalogue, grouped by area. */
export const catalogueByRoom = {
  kernel: kernelErrors,
  release: releaseErrors,
  readiness: readinessErrors,
  authority: authorityErrors,
  drivers: driversErrors,
  'optional drivers': optionalDriversErrors,
  backup: { ...backupErrors, ...previewDataErrors },
  offsite: offsiteErrors,
  'static releases': { ...sitePlansErrors, ...sitesErrors, ...siteFlipErrors, ...siteServerErrors },
  migrations: { ...migrationsErrors, ...migrationRunsErrors },
  postgres: postgresErrors,
  mysql: mysqlErrors,
  graph: graphErrors,
  batches: batchesErrors,
  replicas: replicasErrors,
  releases: { ...revocationErrors, ...registryErrors, ...trustErrors, ...contractsErrors, ...compiledErrors },
  operating: operatingErrors,
  rollouts: { ...policiesErrors, ...rolloutsErrors, ...sharesErrors },
  preconditions: preconditionsErrors,
  adopt: adoptErrors,
  upgrade: upgradeErrors,
  secrets: secretsErrors,
  settings: settingsErrors,
  router: routerErrors,
  certificates: certificatesErrors,
  attendant: attendantErrors,
  workload: workloadErrors,
  daemon: daemonErrors,
  page: { ...pageErrors, ...newServiceErrors },
  setup: setupErrors,
  remote: remoteErrors,
  machines: { ...machinesErrors, ...connectionErrors, ...agentErrors, ...windowsErrors },
  clusters: clusterErrors,
  'Compose projects': composeErrors,
  region: regionErrors,
  ladder: ladderErrors,
} as const;

const parts = {
  ...kernelErrors,
  ...releaseErrors,
  ...readinessErrors,
  ...authorityErrors,
  ...driversErrors,
  ...optionalDriversErrors,
  ...windowsErrors,
  ...agentErrors,
  ...connectionErrors,
  ...machinesErrors,
  ...backupErrors,
  ...previewDataErrors,
  ...offsiteErrors,
  ...sitePlansErrors,
  ...sitesErrors,
  ...siteFlipErrors,
  ...siteServerErrors,
  ...migrationsErrors,
  ...migrationRunsErrors,
  ...postgresErrors,
  ...mysqlErrors,
  ...graphErrors,
  ...batchesErrors,
  ...replicasErrors,
  ...revocationErrors,
  ...preconditionsErrors,
  ...rolloutsErrors,
  ...operatingErrors,
  ...policiesErrors,
  ...sharesErrors,
  ...registryErrors,
  ...trustErrors,
  ...contractsErrors,
  ...compiledErrors,
  ...adoptErrors,
  ...upgradeErrors,
  ...secretsErrors,
  ...settingsErrors,
  ...routerErrors,
  ...certificatesErrors,
  ...attendantErrors,
  ...workloadErrors,
  ...daemonErrors,
  ...pageErrors,
  ...newServiceErrors,
  ...setupErrors,
  ...remoteErrors,
  ...clusterErrors,
  ...composeErrors,
  ...regionErrors,
  ...ladderErrors,
};

export type Code = keyof typeof parts;

/** Every error that a user can meet, by its code. */
export const catalogue: Readonly<Record<Code, CatalogueEntry>> = parts;

export const isCode = (text: string): text is Code => Object.hasOwn(catalogue, text);

export type { CatalogueEntry } from './entry.ts';
