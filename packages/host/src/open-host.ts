import { join } from 'node:path';
import { attendantBuild, attendantProgram } from '@idunn/attendant';
import { inLocalContainer } from '@idunn/config';
import {
  attendWatched,
  connectPrograms,
  logReader,
  programPorts,
  removeFleetGroups,
  type WorkloadDriverOptions,
} from '@idunn/drivers';
import { ok } from '@idunn/kernel';
import {
  createDigestMemo,
  type LocalReleaseOptions,
  releaseDirectory,
  stagesDirectory,
  toolsDirectory,
} from '@idunn/release';
import { loginsOf, placeSnapshot, serverFor } from '@idunn/stores';
import { measureHeadroom } from '@idunn/system';
import { findServersIn } from '@idunn/system/installed-servers';
import { createAdoption } from './adopt/adoption.ts';
import { openBackground } from './background.ts';
import { openBackups } from './backups/backups.ts';
import { createDoctor } from './doctor/checks.ts';
import { dispatchDrivers, dispatchLinuxDrivers } from './drivers/dispatch.ts';
import { companionsOf, linuxProgramDriver, programDriver } from './drivers/programs.ts';
import type { LocalHost, PortableHost } from './host.ts';
import { createKeys } from './keys/keys.ts';
import { openMigration } from './migration/migration.ts';
import { buildTrier } from './migration/try-build.ts';
import type { HostOptions } from './options.ts';
import { watchProjects } from './projects/containers.ts';
import { awaitCopies, sweepCopies } from './projects/copies.ts';
import { openProjectData } from './projects/data.ts';
import { dispatchProjects } from './projects/dispatch.ts';
import { projectDriver } from './projects/driver.ts';
import { tryEngine } from './projects/engine-trial.ts';
import { createProjectBuilds } from './projects/images.ts';
import { withProjectJobs } from './projects/jobs.ts';
import { createProjects } from './projects/projects.ts';
import { projectReading } from './projects/reading.ts';
import { regionContainers } from './projects/region.ts';
import { createRegionHost } from './region/region.ts';
import { serverSnapshots } from './region/server-snapshots.ts';
import { createReleases } from './release/release.ts';
import { openRoutes } from './routes/open-routes.ts';
import type { HostRouter } from './routes/router.ts';
import type { LinuxRuntime } from './runtime/linux.ts';
import type { Runtime, RuntimeContext } from './runtime/port.ts';
import { openStores } from './stores.ts';
import { diskUpkeep } from './upkeep/disks.ts';
import { redisWritesReader } from './upkeep/redis-writes.ts';
import { createUpkeep, removeTargetBuilds } from './upkeep/upkeep.ts';

type Open<R> = (context: RuntimeContext) => Promise<R>;

/** Creates everything that touches this machine. `openRuntime` supplies the drivers that differ by system. */
export function openHost(options: HostOptions, openRuntime: Open<LinuxRuntime>): Promise<LocalHost>;
export function openHost(options: HostOptions, openRuntime: Open<Runtime>): Promise<PortableHost>;
export async function openHost(options: HostOptions, openRuntime: Open<Runtime>): Promise<PortableHost> {
  const { fleet, machine, name, directories, key, keyring, hidden, log, clock, timers, ids } = options;
  const digests = createDigestMemo(clock);
  findServersIn(toolsDirectory(directories.releases));
  const { lease, servers, checks, importOf } = openStores(options);
  const logins = loginsOf(servers);
  const projects = createProjects(options, (...asked) => inBackground(...asked));
  const projectBuilds = createProjectBuilds(options, projects);
  const opened = await openRuntime({
    host: options,
    projects,
    name,
    directories,
    digests,
    lease,
    hidden,
    log,
    stages: stagesDirectory(directories.cache),
    options: {
      ...workloadOptions(options),
      logins,
      compiled: async (request) => tools?.compiled(request) ?? {},
    },
  });
  const runtime = { ...opened, runner: projectBuilds.runner(opened.runner) };
  const { workload, linux } = runtime;
  const dispatch = await dispatchProjects(
    projects,
    options,
    workloadOptions(options),
    (): HostRouter => traffic.router,
  );
  const traffic = await openRoutes(options, runtime, digests, dispatch.isContainer);
  const machineFacts = { ...runtime.machineFacts, barTo: traffic.barTo };
  const asBuild: LocalReleaseOptions['inBackground'] = (signal, work, progress) =>
    inBackground('build', signal, work, { progress });
  const {
    release: built,
    tools,
    provideTools,
    facts,
    mover,
    fetchImage,
  } = createReleases(
    options,
    { ...runtime, machineFacts },
    digests,
    asBuild,
    projectReading(projects, directories.cache),
  );
  const { inBackground, release } = openBackground(options, projectBuilds.releases(built));
  // The last daemon may have died before it had copied an image.
  projectBuilds.tidy();
  sweepCopies(projects, options);
  const rehearse: typeof workload.rehearse = (request, signal, progress) =>
    inBackground('rehearsal', signal, (stop) => workload.rehearse(inLocalContainer(request), stop, progress), {
      progress,
    });
  const { channel, attendant } = connectPrograms(workload, {
    audience: { fleet, machine },
    authorityKey: key.signingKey,
    anchors: (target) => keyring.anchors(target),
    attendant: {
      program: attendantProgram(),
      build: attendantBuild(),
      controlSocket: options.attendantSocket,
      stateFile: join(directories.state, 'attendant.json'),
      logFile: join(directories.logs, 'attendant.log'),
      onSpawn: (pid) => runtime.onHelper?.(pid),
    },
    clock,
    timers,
    ids,
    log,
  });
  const attending = attendWatched(workload, attendant, (text) => log('attendant', text));
  const plainBackups = openBackups(options, lease, servers, inBackground, importOf, linux?.containers);
  const projectData = openProjectData(projects, options, plainBackups, lease, projectBuilds.keepImages);
  const { assemble, driver: backup, backups, restore, withCopy } = plainBackups;
  const migrations = linux && openMigration(options, linux, { backup, lease, release, servers, inBackground });
  const watched = watchProjects(projects, options);
  const drivers = { ...runtime, lease, channel, attendant, traffic };
  const programs = programPorts(drivers);
  const upkeep = createUpkeep(options, { ...drivers, servers });
  const services = dispatchDrivers(
    dispatch.choose(
      programDriver({ ...workload, rehearse }, programs.channel, upkeep),
      projectDriver({ projects, dispatch, watched, data: projectData, files: upkeep }),
    ),
  );
  const linuxPrograms =
    migrations &&
    linuxProgramDriver(migrations, {
      backups,
      withCopy,
      restore,
      exec: { start: (orders) => linux.workload.startExec(orders) },
    });
  const onLinux =
    linuxPrograms &&
    dispatchLinuxDrivers(dispatch.choose(linuxPrograms, { ...projectData.driver(linuxPrograms), exec: watched.exec }));
  const ownWorkload = { ...services.workload, ...companionsOf(workload) };
  const withJobs = withProjectJobs({ ...programs, workload: ownWorkload }, () => dispatch.opened()?.driver);
  return {
    ...withJobs,
    workload: { ...withJobs.workload, capabilities: workload.capabilities },
    channel: services.channel,
    containers: watched.containers,
    release,
    provideTools,
    ...(tools && { contracts: tools.contracts }),
    serverOf: async (state) => serverFor(servers, state)?.productOf(state) ?? ok(null),
    ...(onLinux && {
      backups: { ...backups, ...onLinux.backups, tryOut: onLinux.trials.tryOut },
      withCopy: onLinux.withCopy,
      openBackup: onLinux.trials.open,
      scrubBackup: onLinux.scrubBackup,
      migration: { ...onLinux.migration, runningBy: (tasks) => migrations.runningBy(tasks) },
      restore: onLinux.restore,
      exec: onLinux.exec,
      looks: onLinux.looks,
      changes: projectData.changes,
    }),
    ...(linux && {
      whyNotIsolated: linux.whyNotIsolated,
      tryBuild: buildTrier(options, linux, servers, inBackground),
      route: dispatch.route(traffic.routes),
      redisWrites: redisWritesReader(options, traffic.routes),
      site: traffic.site,
      certificates: traffic.certificates,
      routeSettings: traffic.settings,
      traffic: traffic.port,
      forwarding: traffic.forwarding,
    }),
    logs: logReader(directories.logs, workload, options.whoseLog),
    upkeep: {
      ...upkeep,
      ...services.upkeep,
      ...(linux && checks),
      ...diskUpkeep({ ...options, traffic, projects, containers: linux?.containers, release }),
    },
    async clearExec(run, activation) {
      await watched.clearExec(run);
      await runtime.linux?.workload.clearExec(run, activation);
    },
    endProjectExecs: () => watched.clearExecs(),
    router: { ...traffic.router.driver, start: traffic.router.start },
    fileServer: traffic.fileServer,
    routeOfSite: (target) => traffic.siteRoutes.routeOf(target),
    resumeTraffic: () => traffic.resume(),
    keys: createKeys(keyring),
    facts,
    logins,
    doctor: createDoctor(attendant, linux),
    tryProjects: () => tryEngine(projects),
    attendant,
    runsAs: async (activation) => (await linux?.workload.runsAs(activation)) ?? null,
    adoption: createAdoption(options, backup, { rehearse }),
    hasControlGroups: linux?.workload.endsProvable === true,
    teardown: {
      clearManagers: async () => (await linux?.workload.clearManagers(null)) ?? ok('removed'),
      removeBuilds: (target, builds) => removeTargetBuilds(options, runtime, target, builds),
      stopAttendant: () => attendant.stop(),
      stopTraffic: () => traffic.stop(),
      stopIdleTraffic: () => traffic.stopIfIdle(),
      removeControlGroups() {
        if (linux) removeFleetGroups(name, linux.delegated);
      },
    },
    region: createRegionHost(traffic, {
      mover,
      fetchImage,
      containers: regionContainers(projects, projectBuilds, projectData),
      serverSnapshots: serverSnapshots(options, inBackground),
      assembleBackup: assemble,
    }),
    accepts: (plan) => runtime.accepts?.(plan) ?? ok(null),
    projectImages: projectBuilds.images,
    endLeftoverBuilds: () => linux?.endLeftoverBuilds(),
    placeSnapshot,
    headroomOf: measureHeadroom,
    beginAttending: () => attending.begin(),
    endBackups: () => backup.close(),
    async close() {
      traffic.close();
      dispatch.close();
      watched.close();
      projectData.close();
      await projectBuilds.close();
      await awaitCopies(projects);
      channel.closeAll();
      attendant.letGo();
      await backup.close();
      await lease.close();
      workload.close();
    },
  };
}

export function workloadOptions(options: HostOptions): WorkloadDriverOptions {
  const { fleet, machine, directories, key, keyring, secrets, observerEndpoint, clock } = options;
  return {
    ...secrets,
    fleet,
    machine,
    observerEndpoint,
    clock,
    roots: { runtime: directories.runtime, logs: directories.logs },
    authorityKey: key.signingKey,
    async signerKeyFor(target, keyId) {
      const signer = await keyring.signer(target, keyId);
      return signer.ok ? ok(signer.value.signingKey) : signer;
    },
    artifactFile: (release, artifact, path) => join(releaseDirectory(directories.releases, release), artifact, path),
  };
}
