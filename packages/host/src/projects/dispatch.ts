// Decides which calls belong to a Compose project, and opens the projects' runtime when the first one needs it.
import { existsSync } from 'node:fs';
import type { ChannelEvent, RoutePort, WorkloadEvent } from '@idunn/authority';
import { projectOf } from '@idunn/config';
import type { WorkloadDriverOptions } from '@idunn/drivers';
import { type Outcome, ok } from '@idunn/kernel';
import type { DriverChoice, PlanPart, Recorded } from '../drivers/port.ts';
import type { HostOptions } from '../options.ts';
import type { HostRouter } from '../routes/router.ts';
import { createPortRoutes, isPortMember } from './port-routes.ts';
import type { Projects } from './projects.ts';
import { backendsOf, type ContainerMembers, withContainers } from './route.ts';
import type { ProjectRuntime } from './runtime.ts';
import { setUpStandIns } from './stand-ins.ts';

export interface ProjectDispatch {
  /** Whether a route's member with this activation is a container, which has no process that the router could check. */
  readonly isContainer: (activation: string) => boolean;
  /** The one place where a host tells a project from any other service. */
  choose<Driver>(programs: Driver, projects: Driver): DriverChoice<Driver>;
  route<Port extends RoutePort>(routes: Port): Port;
  /** `undefined` until a project needs the runtime. No project has an activation before that. */
  opened(): ProjectRuntime | undefined;
  open(): Promise<ProjectRuntime>;
  /** They get the runtime's events, also if it opens later. */
  readonly listeners: {
    readonly workload: ((event: WorkloadEvent) => void)[];
    readonly channel: ((event: ChannelEvent) => void)[];
  };
  /** Removes the routes of a project's other ports. */
  closePorts(target: string): Promise<Outcome<unknown>>;
  close(): void;
}

const isPlannedProject = (planned: PlanPart): boolean =>
  'launch' in planned ? projectOf(planned.launch) !== null : planned.state?.project !== undefined;

export async function dispatchProjects(
  projects: Projects,
  host: HostOptions,
  options: WorkloadDriverOptions,
  router: () => HostRouter,
): Promise<ProjectDispatch> {
  const warn = (text: string): void => host.warn('compose', text);
  const ports = createPortRoutes(router, warn);
  const listeners: ProjectDispatch['listeners'] = { workload: [], channel: [] };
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
  /** Asks the most exact record that the call names. A target can change its kind, and its activations cannot. */
  function isRecordedProject({ driver, activation, target }: Recorded): boolean {
    const hasProject = (): boolean => target !== undefined && projects.has(target);
    if (activation === undefined) return hasProject();
    if (runtime === undefined) return false;
    if (driver !== undefined) return driver === 'opaque';
    // A reboot deletes the activation's directory. If the target has become a project, none of its earlier programs
    // has survived that reboot.
    return noteOf(activation) !== null || (hasProject() && !existsSync(runtime.driver.activationDirectory(activation)));
  }

  const backendOf: ContainerMembers['backendOf'] = (activation) => {
    const note = noteOf(activation);
    if (note === null) return null;
    return (note.running && backendsOf(note.running)) ?? 'unknown';
  };
  const serveCanary: ContainerMembers['serveCanary'] = async (activation) =>
    runtime && noteOf(activation) ? runtime.driver.serveCanary(activation) : null;
  const closePorts = async (target: string) => (projects.has(target) ? ports.remove(target) : ok('none'));

  return {
    isContainer: (activation) => isPortMember(activation) || (noteOf(activation)?.phase ?? 'ended') !== 'ended',
    choose: (programs, ofProjects) => ({
      all: [programs, ofProjects],
      ofPlan: (planned) => (isPlannedProject(planned) ? ofProjects : programs),
      ofRecord: (recorded) => (isRecordedProject(recorded) ? ofProjects : programs),
    }),
    route: (routes) =>
      withContainers(routes, {
        backendOf,
        serveCanary,
        closePorts,
        openWaitingPorts: () => ports.openWaiting(),
        setUpStandIns: () => setUpStandIns(warn),
      }),
    opened: () => runtime,
    open: openOnce,
    listeners,
    closePorts,
    close() {
      runtime?.channel.closeAll();
      runtime?.driver.close();
    },
  };
}
