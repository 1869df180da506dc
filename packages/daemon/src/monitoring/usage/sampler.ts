import { type EngineApi, type IncidentCode, MachineSilent, type ServingTarget } from '@idunn/authority';
import type { DoctorCheck, MachinePruned, TargetStatus, Usage, UsageFigures } from '@idunn/client';
import type { StateContract } from '@idunn/config';
import type { HostUpkeep } from '@idunn/host';
import { type Clock, type Digest, type Evidence, type Outcome, RoundLoop, type Timers } from '@idunn/kernel';
import type { RedisWrites } from '@idunn/stores';
import type { BuildCaches } from './build-caches.ts';
import type { DiskSurveys } from './disk-surveys.ts';
import { firstJudgement, type Judgement, judge } from './judge.ts';
import type { MachineSampler } from './machine-sampler.ts';
import { availabilityIn } from './outage.ts';
import { type RefusedWrites, type ServerSettings, whyWritesRefused } from './refused-writes.ts';
import {
  figuresOf,
  merged,
  type ProcessReading,
  type RouterReading,
  type Sample,
  trafficBetween,
  usedBetween,
  websiteTrafficBetween,
} from './sample.ts';
import { type UsageRange, type UsageStore, websiteKey } from './store.ts';
import { causesWithWebsites, type SampledWebsites, symptomWithWebsites, websitesAfter } from './websites.ts';

const EVERY_MS = 10_000;
/** Deployments cause at most one further look in this time. */
const HURRY_MS = 1_000;
/** Each service's processes are read once a minute. In a large fleet only some are read in each round. */
const PROCESSES = { everyMs: 55_000, atOnce: 32 };
/** How often the size of a service's data is measured. Measuring takes at most a thousandth of the time. */
const DATA = { everyMs: 300_000, restFactor: 1_000 };
const HOUR_MS = 3_600_000;

export interface MachineMeters {
  readonly load: MachineSampler;
  readonly disks: DiskSurveys;
  readonly buildCaches: BuildCaches;
  readonly prune: (machine: string) => Promise<Outcome<MachinePruned>>;
  readonly doctor: () => Promise<readonly DoctorCheck[]>;
}

export interface SamplerDeps {
  readonly engine: Pick<EngineApi, 'serving' | 'machineOf' | 'incidents' | 'reportCauses'>;
  readonly upkeepOn: (machine: string) => Pick<HostUpkeep, 'usage' | 'dataBytes'>;
  readonly stateOf: (plan: Digest) => Promise<StateContract | null>;
  /** The services of the fleet that a plan needs. */
  readonly providersOf?: (plan: Digest) => Promise<readonly string[]>;
  readonly writeProbe?: {
    /** A server's settings, or `null` if the service is not Redis or Valkey. */
    settingsOf(target: string): ServerSettings | null;
    writesOf(plan: Digest): Promise<Evidence<RedisWrites>>;
  };
  /** Every service that has a binding, also one that is down. */
  readonly bound: () => readonly string[];
  readonly isInMaintenance: (target: string) => boolean;
  /** Whether a restore has the service stopped now, and when the last one ended. */
  readonly restoreOf: (target: string) => Promise<{ readonly isRunning: boolean; readonly endedMs: number }>;
  /** The watch of the service's deployment is dealing with its errors. */
  readonly isWatchActing?: (target: string) => boolean;
  /** The containers of a Compose project, which belong to no activation. */
  readonly projects?: {
    /** Returns `undefined` for a service without such containers. */
    look(target: string, isSettled: boolean): Promise<{ readonly trouble: string | undefined } | undefined>;
    usage(target: string): Promise<readonly Omit<ProcessReading['trees'][number], 'activation'>[]>;
  };
  readonly machines?: MachineMeters;
  readonly store: UsageStore;
  readonly clock: Pick<Clock, 'monotonicMs' | 'wallMs'>;
  readonly timers: Timers;
  readonly onFault: (fault: unknown) => void;
}

interface Sampled {
  judgement: Judgement;
  websites: SampledWebsites;
  /** The counts since this daemon first saw the service, with the newest reading of each level. */
  current: Sample;
  processes?: ProcessReading;
  needs?: { readonly plan: Digest; readonly providers: readonly string[] };
  writes?: RedisWrites;
  refusing?: RefusedWrites | null;
  dataDueMs: number;
  /** The wall time of the last sample. `null` if the service was stopped on purpose then. */
  servedMs: number | null;
}

/** Samples every service that is up, through its host. Each sample feeds the service's judgement and its history. */
export class Sampler {
  readonly #deps: SamplerDeps;
  readonly #services = new Map<string, Sampled>();
  /** The last reading of each machine's router. */
  readonly #routers = new Map<string, RouterReading>();
  /** Work of which only one runs at a time, so that a silent machine or a slow disk delays nothing else. */
  readonly #running = new Set<string>();
  readonly #loop: RoundLoop;
  #hurriedMs = -Infinity;

  constructor(deps: SamplerDeps) {
    this.#deps = deps;
    this.#loop = new RoundLoop(deps.timers, () => {
      // The round does not wait for the sample, so that a silent machine delays no other machine's sample.
      void this.look();
      return EVERY_MS;
    });
  }

  get machines(): MachineMeters | undefined {
    return this.#deps.machines;
  }

  start(): void {
    void this.#loop.run();
    this.machines?.buildCaches.start();
  }

  /** Reads a router that has just started, so that the first requests of its first service count. */
  deployed(target: string): void {
    const { engine, clock } = this.#deps;
    if (this.#routers.has(engine.machineOf(target)) || clock.monotonicMs() - this.#hurriedMs < HURRY_MS) return;
    this.#hurriedMs = clock.monotonicMs();
    void this.look();
  }

  async stop(): Promise<void> {
    void this.#loop.stop();
    this.machines?.disks.stop();
    void this.machines?.buildCaches.stop();
    await this.#deps.store.write();
  }

  async look(): Promise<void> {
    const { engine, store, clock } = this.#deps;
    const serving = this.#follow();
    const due = serving.find(({ target }) => (this.#services.get(target)?.dataDueMs ?? 0) <= clock.monotonicMs());
    const machines = Map.groupBy(serving, ({ target }) => engine.machineOf(target));
    for (const name of this.#deps.bound().map((target) => engine.machineOf(target))) {
      if (this.#routers.has(name) && !machines.has(name)) machines.set(name, []);
    }
    await Promise.all([
      ...[...machines].map(([name, targets]) => this.#alone(`machine ${name}`, () => this.#lookAt(name, targets))),
      this.machines?.load.look(),
      due && this.#alone('data', () => this.#measureData(due)),
      this.#alone('store', () => store.write(clock.wallMs())),
    ]);
  }

  symptomOf(target: string): TargetStatus['symptom'] {
    const service = this.#services.get(target);
    return service && symptomWithWebsites(service);
  }

  remedyOf(target: string, code: string): string | undefined {
    return code === 'writes-refused' ? this.#services.get(target)?.refusing?.remedy : undefined;
  }

  current(): (readonly [target: string, current: Sample])[] {
    return [...this.#services].map(([target, { current }]) => [target, current]);
  }

  /** The same for each website of the services that have several. */
  currentOfWebsites(): (readonly [target: string, website: string, current: Sample])[] {
    return [...this.#services].flatMap(([target, { websites }]) =>
      [...websites].map(([website, { current }]) => [target, website, current] as const),
    );
  }

  /** With `website`, only that website's requests. */
  async history(target: string, range: UsageRange, website?: string): Promise<Usage> {
    const key = website === undefined ? target : websiteKey(target, website);
    const { fromMs, stepMs, samples } = await this.#deps.store.read(key, range, this.#deps.clock.wallMs());
    const points = samples.map((one, at) => ({ at: new Date(fromMs + at * stepMs).toISOString(), ...figuresOf(one) }));
    return { schema: 'idunn.usage/v1', target, stepMs, points, total: figuresOf(samples.reduce(merged)) };
  }

  /** `undefined` for a service that is not up. The size of the data is the newest known, which may be older. */
  async lastHour(target: string): Promise<UsageFigures | undefined> {
    const service = this.#services.get(target);
    if (service === undefined) return undefined;
    const { total } = await this.history(target, { untilMs: this.#deps.clock.wallMs(), rangeMs: HOUR_MS });
    return { ...total, dataBytes: service.current.dataBytes ?? total.dataBytes };
  }

  /** Takes up the services that are up, and drops the others with their incidents. */
  #follow(): readonly ServingTarget[] {
    const { engine, clock } = this.#deps;
    const serving = this.#loop.stopped.aborted ? [] : engine.serving();
    const names = new Set(serving.map(({ target }) => target));
    for (const target of this.#services.keys()) {
      if (names.has(target)) continue;
      this.#services.delete(target);
      if (!this.#loop.stopped.aborted) engine.reportCauses(target, 'health', new Map());
    }
    for (const { target, plan } of serving) {
      if (this.#services.has(target)) continue;
      const open = engine
        .incidents()
        .flatMap(({ subject, code, detail, calmSince }) => (subject === target && !calmSince ? [[code, detail]] : []));
      const judgement = firstJudgement(clock.monotonicMs(), plan, Object.fromEntries(open));
      const service = { judgement, websites: new Map(), current: {}, dataDueMs: 0, servedMs: null };
      this.#services.set(target, service);
      this.#report(target, service);
    }
    return serving;
  }

  async #lookAt(machine: string, targets: readonly ServingTarget[]): Promise<void> {
    const { clock, upkeepOn, isInMaintenance, isWatchActing } = this.#deps;
    const readMs = ({ target }: ServingTarget): number => this.#services.get(target)?.processes?.atMs ?? -Infinity;
    const due = targets
      .filter((one) => clock.monotonicMs() - readMs(one) >= PROCESSES.everyMs)
      .sort((a, b) => readMs(a) - readMs(b) || 0)
      .slice(0, PROCESSES.atOnce);
    const before = this.#routers.get(machine);
    const activations = due.flatMap(({ replicas }) => replicas.map(({ activation }) => activation));
    const read = await upkeepOn(machine)
      .usage?.(activations)
      .catch((fault: unknown) => this.#failed(fault));
    if (read?.router) this.#routers.set(machine, read.router);
    const traffic = before && read?.router ? trafficBetween(before, read.router) : null;
    const byWebsite = before && read?.router ? websiteTrafficBetween(before, read.router) : null;
    const failing = targets.filter(({ target }) => traffic?.get(target)?.errors);
    const restores = new Map(
      await Promise.all(failing.map(async ({ target }) => [target, await this.#deps.restoreOf(target)] as const)),
    );
    const projects = await this.#lookAtProjects(targets, due);
    await Promise.all(targets.map((one) => this.#lookAtService(one).catch((fault: unknown) => this.#failed(fault))));
    const atMs = clock.monotonicMs();
    // A service may have been removed meanwhile, and its history with it.
    const availabilityOf = availabilityIn(this.#follow(), this.#deps.engine.incidents());
    // The visitors of a service that is down get errors. Its history shows them, and nothing judges them.
    const up = new Set(targets.flatMap(({ target }) => (this.#services.has(target) ? target : [])));
    for (const target of this.#deps.bound()) {
      const { ended: _ended, ...counted } = traffic?.get(target) ?? { requests: 0 };
      if (counted.requests && !up.has(target)) this.#deps.store.add(target, clock.wallMs(), counted);
    }
    for (const target of this.#deps.bound()) {
      for (const [website, { ended: _ended, ...counted }] of byWebsite?.get(target) ?? [])
        this.#deps.store.add(websiteKey(target, website), clock.wallMs(), counted);
    }
    for (const one of targets) {
      const { target, plan, replicas } = one;
      const service = this.#services.get(target);
      if (service === undefined) continue;
      const { ended = 0, ...counted } = traffic?.get(target) ?? {};
      const errors = traffic?.get(target)?.errors ?? 0;
      const project = projects.get(target);
      this.#add(target, counted);
      if (due.includes(one)) {
        const trees = read?.trees.filter((tree) => replicas.some(({ activation }) => activation === tree.activation));
        const processes = { atMs, trees: project?.trees.length ? project.trees : (trees ?? []) };
        delete service.current.memoryBytes;
        this.#add(target, usedBetween(service.processes, processes));
        service.processes = processes;
      }
      // The errors of a stop that an operator asked for say nothing about the app.
      const restore = restores.get(target);
      const wasStopped = service.servedMs === null || (restore?.endedMs ?? 0) >= service.servedMs;
      const isExcused = wasStopped || restore?.isRunning === true;
      const answers = isExcused ? { ended: 0, errors: 0 } : { ended, errors };
      service.servedMs = restore?.isRunning ? null : clock.wallMs();
      const isOpen = Object.values(causesWithWebsites(service)).some((detail) => detail !== undefined);
      const availability = availabilityOf([target, ...(service.needs?.providers ?? [])]);
      const found = { availability, trouble: project?.trouble, refusing: service.refusing && service.refusing.detail };
      const reading = { atMs, plan, replicas, ...answers, ...found };
      const isAfresh = isInMaintenance(target) || (!isOpen && isWatchActing?.(target));
      service.judgement = isAfresh ? firstJudgement(atMs, plan) : judge(service.judgement, reading);
      // Without a reading of the router, the websites had no known requests.
      const idle = [...service.websites.keys()].map((name) => [name, { ended: 0 }] as const);
      const websites = byWebsite === null ? new Map(idle) : (byWebsite.get(target) ?? new Map());
      service.websites = websitesAfter(
        service.websites,
        websites,
        reading,
        isAfresh ? 'afresh' : isExcused ? 'excused' : 'judged',
      );
      this.#report(target, service);
    }
  }

  /** Reads which services it needs, and whether a Redis takes writes. A server that is silent proves nothing (I10). */
  async #lookAtService({ target, plan, replicas }: ServingTarget): Promise<void> {
    const { providersOf, writeProbe } = this.#deps;
    const service = this.#services.get(target);
    if (service === undefined) return;
    if (service.needs?.plan !== plan) service.needs = { plan, providers: (await providersOf?.(plan)) ?? [] };
    const settings = writeProbe?.settingsOf(target);
    // Do not probe a process that is gone. Another program may have its port, and must not get the password.
    if (!writeProbe || !settings || replicas.some(({ gone }) => gone)) return;
    const writes = await writeProbe.writesOf(plan);
    if (writes.kind !== 'seen') return;
    service.refusing = whyWritesRefused(settings, writes.value, service.writes);
    service.writes = writes.value;
  }

  async #lookAtProjects(targets: readonly ServingTarget[], due: readonly ServingTarget[]) {
    const { projects } = this.#deps;
    const looks = targets.map(async (one) => {
      const isSettled = one.replicas.every(({ isWell }) => isWell !== null);
      const found = await projects?.look(one.target, isSettled);
      if (found === undefined) return undefined;
      const used = due.includes(one) ? await projects?.usage(one.target) : [];
      const activation = one.replicas[0]?.activation ?? '';
      return [one.target, { ...found, trees: (used ?? []).map((tree) => ({ ...tree, activation })) }] as const;
    });
    const settled = await Promise.all(looks.map((look) => look.catch((fault: unknown) => this.#failed(fault))));
    return new Map(settled.filter((look) => look !== undefined));
  }

  async #measureData({ target, plan }: ServingTarget): Promise<void> {
    const { engine, clock, upkeepOn, stateOf } = this.#deps;
    const [service, begunMs] = [this.#services.get(target), clock.monotonicMs()];
    if (service === undefined) return;
    service.dataDueMs = begunMs + DATA.everyMs;
    const state = await stateOf(plan);
    const dataBytes =
      state && (await upkeepOn(engine.machineOf(target)).dataBytes?.(target, state, this.#loop.stopped));
    service.dataDueMs = begunMs + Math.max(DATA.everyMs, DATA.restFactor * (clock.monotonicMs() - begunMs));
    delete service.current.dataBytes;
    if (typeof dataBytes !== 'number') return;
    this.#follow();
    this.#add(target, { dataBytes });
  }

  #add(target: string, sample: Sample): void {
    const service = this.#services.get(target);
    if (service === undefined || Object.keys(sample).length === 0) return;
    service.current = merged(service.current, sample);
    this.#deps.store.add(target, this.#deps.clock.wallMs(), sample);
  }

  #report(target: string, service: Sampled): void {
    const causes = Object.entries(causesWithWebsites(service)).filter(([, detail]) => detail !== undefined);
    this.#deps.engine.reportCauses(target, 'health', new Map(causes as [IncidentCode, string][]));
  }

  async #alone(name: string, work: () => Promise<void>): Promise<void> {
    if (this.#running.has(name)) return;
    this.#running.add(name);
    await work().catch((fault: unknown) => this.#failed(fault));
    this.#running.delete(name);
  }

  #failed(fault: unknown): undefined {
    if (!(fault instanceof MachineSilent || this.#loop.stopped.aborted)) this.#deps.onFault(fault);
  }
}
