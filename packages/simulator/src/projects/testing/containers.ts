import type { LaunchRequest } from '@idunn/authority';
import type { Digest } from '@idunn/kernel';
import type { Process } from '../../world/process.ts';
import type { SimulatedProject } from '../../world/project-plan.ts';
import { say } from '../../world/send-presence.ts';
import type { World } from '../../world/world.ts';
import { SimulatedJobs } from './jobs.ts';

/** The `worker` differs in each release, and the `database` in none. Both write for as long as they run. */
const SERVICES = ['database', 'worker'] as const;
type Service = (typeof SERVICES)[number];

const configurationOf = (service: Service, release: Digest): string => (service === 'worker' ? release : service);

interface Container {
  readonly service: Service;
  readonly configuration: string;
  /** The boot in which it was started. `null` once it is stopped: Docker still has it, with its own files. */
  readonly bootId: string | null;
}

/**
 * The containers of a project beside its website. Unlike the real driver, this one repairs nothing that the engine has
 * left undone, and reports it as a violation.
 */
export class SimulatedContainers {
  readonly #world: World;
  readonly #mayOverlap: boolean;
  readonly jobs: SimulatedJobs;
  #containers: readonly Container[] = [];
  /** The last launch whose gate was opened. */
  #owner: Process | null = null;
  /** For each backup, the services that ran on after it was taken. */
  readonly #ranAfter = new Map<string, readonly Service[]>();
  readonly #opened = new Set<string>();
  readonly launches = new Map<string, LaunchRequest>();
  readonly violations: string[] = [];
  /** Each start of a container, and each run of the one-off container as `migrate REF`. */
  readonly starts: string[] = [];
  /** Each container that was made anew, and so lacks the files of an earlier one. */
  readonly created: Service[] = [];
  restores = 0;

  constructor(world: World, { isShareable, trial }: SimulatedProject) {
    this.#mayOverlap = isShareable === true && trial === undefined;
    this.#world = world;
    this.jobs = new SimulatedJobs(world, this.violations);
  }

  get running(): readonly Service[] {
    return this.#living().map(({ service }) => service);
  }

  get stopped(): readonly Service[] {
    return this.#containers.filter((one) => !this.#living().includes(one)).map(({ service }) => service);
  }

  /** The further replicas that run. Each has a container of the website, and no lease. */
  get further(): readonly Process[] {
    return [...this.#world.processes.values()].filter(({ alive, stateful }) => alive && !stateful);
  }

  isOwner(activation: string): boolean {
    return this.#owner?.id === activation && this.#owner.alive;
  }

  get isOwned(): boolean {
    return this.#owner?.alive === true;
  }

  /** A grant with overlap stops what differs, but no website. A launch that has had the lease gets it back. */
  takeOver(process: Process, epoch: number): void {
    if (!process.alive || (process.granted ?? 0) >= epoch) return;
    this.stop(this.launches.get(process.id)?.release);
    this.#owner = process;
    if (process.gate !== 'passed') return;
    process.granted = epoch;
    this.#startMissing(process);
    say(this.#world, process, 'active');
  }

  /** Starts what is missing, once for each launch that has passed its gate. */
  start(process: Process): void {
    const launch = this.launches.get(process.id);
    if (launch === undefined || process.gate !== 'passed' || this.#opened.has(process.id)) return;
    this.#opened.add(process.id);
    this.#owner = process;
    if (launch.runsOneOffs) this.starts.push(`migrate ${process.ref}`);
    const websites = [...this.#world.processes.values()].filter(({ running, stateful }) => running && stateful).length;
    if (!this.#mayOverlap && this.further.some(({ ref }) => ref !== process.ref))
      this.violations.push(`C1: ${process.ref} started beside a replica of another version`);
    if (websites > (this.#mayOverlap ? 2 : 1)) this.violations.push(`C1: ${websites} websites ran at once`);
    this.#startMissing(process);
  }

  /** A stopped container starts again if it is unchanged, and is removed if it differs. */
  #startMissing({ id }: Process): void {
    const launch = this.launches.get(id);
    if (launch === undefined) return;
    for (const service of SERVICES) {
      const configuration = configurationOf(service, launch.release);
      const others = this.#living().filter((one) => one.service === service);
      if (others.some((one) => one.configuration === configuration)) continue;
      if (others.length > 0) this.violations.push(`C1: two generations of ${service} ran at once`);
      if (!this.#containers.some((one) => one.configuration === configuration)) this.created.push(service);
      const staying = this.#containers.filter((one) => one.service !== service || others.includes(one));
      this.#containers = [...staying, { service, configuration, bootId: this.#world.bootOf('local') }];
      this.starts.push(service);
    }
  }

  /** Stops every container, except those that `next` has unchanged. */
  stop(next?: Digest): void {
    if (next === undefined && this.running.length > 0 && this.further.length > 0)
      this.violations.push('the database was stopped under a further replica');
    this.#containers = this.#containers.map((one) =>
      next !== undefined && configurationOf(one.service, next) === one.configuration ? one : { ...one, bootId: null },
    );
    if (!this.running.includes('database')) this.jobs.containerStopped();
  }

  /** The real driver would kill a container that still runs. */
  removeStopped(): void {
    if (this.running.length > 0) this.violations.push(`${this.running.join()} was removed without a stop`);
    this.#containers = [];
  }

  /** The engine restarts, which ends every container. */
  endAll(): void {
    for (const process of this.further) this.#world.end(process, false);
    this.stop();
    if (this.#owner?.alive === true) this.#world.end(this.#owner, false);
  }

  backUp(file: string, overlaps: boolean): void {
    if (!this.running.includes('database')) this.jobs.expectNone('the snapshot was taken');
    if (!overlaps && this.running.includes('worker'))
      this.violations.push('C1: a changed container ran on after the snapshot');
    if (!this.#ranAfter.has(file)) this.#ranAfter.set(file, this.running);
  }

  restore(file: string): void {
    this.restores += 1;
    this.jobs.expectNone('the data was replaced');
    if (this.running.length > 0) this.violations.push(`I1: the data was replaced under ${this.running.join()}`);
    if (this.further.length > 0) this.violations.push('I1: the data was replaced under a further replica');
    const writers = this.#ranAfter.get(file) ?? [];
    if (writers.length > 0) this.violations.push(`P6: a restore dropped what ${writers.join()} wrote`);
  }

  #living(): readonly Container[] {
    return this.#containers.filter(({ bootId }) => bootId === this.#world.bootOf('local'));
  }
}
