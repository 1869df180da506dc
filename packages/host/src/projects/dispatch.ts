// Sends the host's calls about a Compose project to the Compose runtime, and all others to the drivers of programs.
import { existsSync } from 'node:fs';
import type {
  ChannelEvent,
  ChannelPort,
  RoutePort,
  WorkloadEvent,
  WorkloadHandle,
  WorkloadPort,
} from '@idunn/authority';
import { projectOf } from '@idunn/config';
import type { WorkloadDriverOptions } from '@idunn/drivers';
import { absent, type Evidence, ok, seen } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import type { HostOptions } from '../options.ts';
import type { HostRouter } from '../routes/router.ts';
import type { HostUpkeep } from '../upkeep/port.ts';
import { createPortRoutes, PORT_MEMBER } from './port-routes.ts';
import type { Projects } from './projects.ts';
import { backendsOf, type ContainerMembers, withContainers } from './route.ts';
import type { ProjectRuntime } from './runtime.ts';

export interface ProjectDispatch {
  /** Whether a route's member with this activation is a container, which has no process that the router could check. */
  readonly isContainer: (activation: string) => boolean;
  workload<Port extends WorkloadPort>(programs: Port): Port;
  channel(programs: ChannelPort): ChannelPort;
  route<Port extends RoutePort>(routes: Port): Port;
  upkeep(programs: HostUpkeep): HostUpkeep;
  close(): void;
}

/**
 * Merges the evidence about programs with that about projects. Without a list of projects, `programs` is returned
 * unchanged: `absent` must not become an empty list, which would claim that nothing runs (I10).
 */
function mergeEvidence<T>(
  programs: Evidence<readonly T[]>,
  projects: Evidence<readonly T[]> | undefined,
): Evidence<readonly T[]> {
  if (programs.kind === 'unknown' || projects?.kind !== 'seen') return programs;
  return seen([...(programs.kind === 'seen' ? programs.value : []), ...projects.value]);
}

export async function dispatchProjects(
  projects: Projects,
  host: HostOptions,
  options: WorkloadDriverOptions,
  router: () => HostRouter,
): Promise<ProjectDispatch> {
  const ports = createPortRoutes(router);
  const listeners = {
    workload: [] as ((event: WorkloadEvent) => void)[],
    channel: [] as ((event: ChannelEvent) => void)[],
  };
  let runtime: ProjectRuntime | undefined;
  let opening: Promise<ProjectRuntime> | undefined;

  async function open(): Promise<ProjectRuntime> {
    const [loaded, { openProjectRuntime }] = await Promise.all([projects.load(), import('./runtime.ts')]);
    runtime = await openProjectRuntime(loaded, { host, options, ports, router });
    runtime.driver.subscribe((event) => listeners.workload.forEach((listener) => listener(event)));
    runtime.channel.subscribe((event) => listeners.channel.forEach((listener) => listener(event)));
    return runtime;
  }
  const openOnce = (): Promise<ProjectRuntime> => (opening ??= open());
  if (projects.hasAny()) await openOnce();

  const noteOf = (activation: string) => runtime?.driver.notes.of(activation) ?? null;
  /**
   * Whether the activation belongs to a project. A reboot deletes the activation's directory, and then the target
   * decides: if it has become a project, none of its earlier programs has survived the reboot.
   */
  const belongsToProject = (target: string, activation: string): boolean =>
    noteOf(activation) !== null ||
    (runtime !== undefined && projects.has(target) && !existsSync(runtime.driver.activationDirectory(activation)));

  const backendOf: ContainerMembers['backendOf'] = (activation) => {
    const note = noteOf(activation);
    if (note === null) return null;
    return (note.running && backendsOf(note.running)) ?? 'unknown';
  };
  const closePorts = async (target: string) => (projects.has(target) ? ports.remove(target) : ok('none'));

  function workload<Port extends WorkloadPort>(programs: Port): Port {
    const driverFor = (isProject: boolean): WorkloadPort => (isProject && runtime ? runtime.driver : programs);
    const driverOfHandle = ({ driver }: WorkloadHandle) => driverFor(driver === 'opaque');
    const driverOfActivation = (activation: string) => driverFor(noteOf(activation) !== null);
    const dispatched: Partial<WorkloadPort> = {
      mint: async (request) => (projectOf(request.launch) ? (await openOnce()).driver : programs).mint(request),
      start: async (request) => (projectOf(request.launch) ? (await openOnce()).driver : programs).start(request),
      find: (target, activation) => driverFor(belongsToProject(target, activation)).find(target, activation),
      retire: (target, activation) => driverFor(belongsToProject(target, activation)).retire(target, activation),
      running: async (target) => mergeEvidence(await programs.running(target), await runtime?.driver.running(target)),
      launched: async () => mergeEvidence((await programs.launched?.()) ?? absent, await runtime?.driver.launched?.()),
      observe: (handle, release) => driverOfHandle(handle).observe(handle, release),
      confirm: (handle, release) =>
        driverOfHandle(handle).confirm?.(handle, release) ?? programs.observe(handle, release),
      disagreement: async (handle) => (await driverOfHandle(handle).disagreement?.(handle)) ?? { kind: 'absent' },
      stop: (handle, ...rest) => driverOfHandle(handle).stop(handle, ...rest),
      async stopKept(target, ...rest) {
        if (projects.has(target)) return (await openOnce()).driver.stopKept(target, ...rest);
        return { kind: 'gone', proof: 'tree-empty', forced: false };
      },
      startWarnings: async (activation) => noteOf(activation)?.running?.warnings ?? [],
      watch: (handle) => driverOfHandle(handle).watch(handle),
      lastExit: (activation) => driverOfActivation(activation).lastExit(activation),
      wasOutOfMemory: async (activation) =>
        (await driverOfActivation(activation).wasOutOfMemory?.(activation)) === true,
      subscribe(listener) {
        programs.subscribe(listener);
        listeners.workload.push(listener);
      },
    };
    return { ...programs, ...dispatched };
  }

  function channel(programs: ChannelPort): ChannelPort {
    const channelFor = (activation: string): ChannelPort =>
      runtime && noteOf(activation) ? runtime.channel : programs;
    return {
      ...programs,
      open: (handle) => (runtime && handle.driver === 'opaque' ? runtime.channel : programs).open(handle),
      presence: (activation) => channelFor(activation).presence(activation),
      listened: (activation) => channelFor(activation).listened?.(activation) ?? null,
      echo: (activation, ...rest) => channelFor(activation).echo(activation, ...rest),
      relinquish: (activation, ...rest) => channelFor(activation).relinquish(activation, ...rest),
      withdraw: (activation, ...rest) => channelFor(activation).withdraw(activation, ...rest),
      grant: (activation, grant) => channelFor(activation).grant(activation, grant),
      lastReading: async (activation) => (await channelFor(activation).lastReading?.(activation)) ?? null,
      close: (activation) => channelFor(activation).close(activation),
      subscribe(listener) {
        programs.subscribe(listener);
        listeners.channel.push(listener);
      },
    };
  }

  const upkeep = (programs: HostUpkeep): HostUpkeep => ({
    ...programs,
    attended: async (target) => [...(await programs.attended(target)), ...(runtime?.channel.attended(target) ?? [])],
    async audit(target, request, signal) {
      const { activation = '', ...files } = request;
      const note = noteOf(activation);
      if (note === null) return programs.audit(target, request, signal);
      const { website } = note.running ?? {};
      return { ...(await programs.audit(target, files, signal)), ...(website && { backend: website }) };
    },
    async removeFiles(target, files) {
      if (!projects.has(target)) return programs.removeFiles(target, files);
      const [{ driver, context }, running] = [await projects.load(), await openOnce()];
      const removed = await driver.removeFromEngine(context, target);
      const closed = removed.ok ? await ports.remove(target) : removed;
      if (!closed.ok) return closed;
      for (const note of running.driver.notes.all()) {
        if (note.target === target) await running.driver.retire(target, note.activation);
      }
      const erased = await programs.removeFiles(target, files);
      if (erased.ok) await removeTree(driver.projectDirectory(context, target));
      return erased;
    },
  });

  return {
    isContainer: (activation) => activation === PORT_MEMBER || (noteOf(activation)?.phase ?? 'ended') !== 'ended',
    workload,
    channel,
    route: (routes) => withContainers(routes, { backendOf, closePorts }),
    upkeep,
    close() {
      runtime?.channel.closeAll();
      runtime?.driver.close();
    },
  };
}
