// Starts a project's missing containers in Compose's order, and watches them until the project is up or has failed.

import { type ProjectWebsite, projectWebsites } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { ComposeContext } from '../context.ts';
import type { PlacedAttachment } from '../links/attachments.ts';
import { recordingFirstStart } from '../move/first-start.ts';
import type { RunnableProject, StartOrders, StartReport } from '../ports.ts';
import { startServices } from './create.ts';
import { versionDigest } from './digests.ts';
import type { ProjectContainer } from './engine-api.ts';
import type { ContainerFeed } from './feed.ts';
import { needOf, nextWave, type ServiceProgress } from './judge.ts';
import { outlineOf, type ServiceOutline } from './outline.ts';
import { DEFAULT_GRACE_MS } from './services.ts';
import { startFailure } from './start-failure.ts';
import { type ServiceFinding, StartingContainer } from './starting.ts';
import { namingWebsites, StartingWebsite } from './starting-website.ts';
import { removeContainers, stopContainer } from './stop.ts';
import { type DataLedger, updateLedger, withOneOffs } from './stored.ts';
import { WaitingStart } from './waiting.ts';

/** The bounds of the polling interval. It is a fiftieth of the time since the last container was started. */
const POLL_MS = { shortest: 15, longest: 250 } as const;
/** How long a reading of the containers is reused if no event has come since. */
const READ_AGAIN_MS = 1_000;
/** No start takes longer, whatever the caller's deadline. */
const START_LIMIT_MS = 6 * 3_600_000;
/** The states of a service during a start, from the worst to the best. */
const PROGRESS_ORDER: readonly ServiceProgress[] = ['failed', 'unstarted', 'started', 'healthy', 'completed'];

const skippedWarning = (names: readonly string[]): string =>
  `Idunn did not run ${names.join(', ')}, because a later commit has migrated the data. ` +
  'One-off containers run again, with the current settings, when you deploy a new commit.';

export interface StartedProject extends StartReport {
  readonly services: readonly ServiceOutline[];
  readonly containers: readonly ProjectContainer[];
  /** The first website comes first. A further one may not be up, if the start went on without it. */
  readonly websites: readonly Pick<StartingWebsite, 'website' | 'address' | 'isUp'>[];
  /** About the containers that have failed or were left out, although the start went on. */
  readonly warnings: readonly string[];
}

export interface Beginning {
  readonly project: RunnableProject;
  readonly orders: StartOrders;
  readonly feed: ContainerFeed;
  readonly ledger: DataLedger;
  readonly attachments: readonly PlacedAttachment[];
  /** The services whose containers run already. */
  readonly kept: ReadonlySet<string>;
  /** The ids of another version's containers, which serve meanwhile and are no part of this start. */
  readonly spared: readonly string[];
  readonly signal: AbortSignal;
}

export class Startup {
  readonly #context: ComposeContext;
  readonly #given: Beginning;
  readonly #services: readonly ServiceOutline[];
  readonly #skipped: ReadonlySet<string>;
  readonly #launched = new Set<string>();
  readonly #starting = new Map<string, StartingContainer>();
  readonly #findings = new Map<string, ServiceFinding>();
  readonly #waiting: WaitingStart;
  readonly #websites: readonly StartingWebsite[];
  /** The services whose container of the other version still serves. */
  #serving: ReadonlySet<string> = new Set();

  constructor(context: ComposeContext, given: Beginning) {
    const { project, orders, ledger, kept } = given;
    this.#context = context;
    this.#given = given;
    this.#services = outlineOf(project);
    this.#websites = projectWebsites(project.launch)
      .filter(({ service }) => this.#services.some(({ name }) => name === service))
      .map((website) => new StartingWebsite(context, given, website, this.#isWebsiteRequired(website)));
    const seen = {
      services: this.#services,
      websites: this.#websites,
      findings: this.#findings,
      starting: this.#starting,
    };
    this.#waiting = new WaitingStart(context, { project, orders, ledger, ...seen });
    // A deployment that changes only the route, or a schedule, gives them nothing new to do.
    const runsOneOffs = orders.runsOneOffs && ledger.oneOffsRanFor !== versionDigest(project);
    const isSkipped = ({ name, isOneOff, isLender, policy, program }: ServiceOutline): boolean => {
      const hasCompleted = policy.when !== 'always' && ledger.oneOffs.some((oneOff) => oneOff.program === program);
      return !runsOneOffs && !isLender && !kept.has(name) && (isOneOff || hasCompleted);
    };
    this.#skipped = new Set(this.#services.filter(isSkipped).map(({ name }) => name));
  }

  async run(): Promise<Outcome<StartedProject>> {
    const [{ clock }, { feed, signal }] = [this.#context, this.#given];
    const untilMs = clock.monotonicMs() + START_LIMIT_MS;
    let launchedAtMs = clock.monotonicMs();
    for (let ageMs = 0; !signal.aborted && clock.monotonicMs() < untilMs;) {
      const containers = await feed.containers(ageMs);
      if (!containers.ok) return containers;
      const spared = containers.value.filter(({ id }) => this.#given.spared.includes(id));
      this.#serving = new Set(spared.flatMap(({ service, isRunning }) => (isRunning ? service : [])));
      const looked = await this.#look(containers.value.filter((container) => !spared.includes(container)));
      if (!looked.ok) return looked;
      const failed = this.#services.find(
        (service) => this.#standingOf(service.name) === 'failed' && this.#isRequired(service),
      );
      if (failed !== undefined) return this.#failure(this.#causeOf(failed));

      const wave = nextWave(this.#services, (name) => this.#standingOf(name));
      // After a launch, the next round must read the containers afresh.
      ageMs = wave.length > 0 ? 0 : READ_AGAIN_MS;
      if (wave.length > 0) {
        const started = await this.#launchBeside(spared, wave);
        if (!started.ok) return started;
        launchedAtMs = clock.monotonicMs();
        continue;
      }
      const awaited = this.#awaited();
      if (awaited === undefined) return ok(await this.#conclude(looked.value));
      const outlook = await this.#waiting.outlook({
        waitedMs: clock.monotonicMs() - launchedAtMs,
        awaitsOneOff: this.#services.some((service) => service.isOneOff && this.#isAwaited(service)),
      });
      if (outlook === 'hopeless')
        return this.#failure(this.#waiting.lost[0] ?? awaited, 'The website does not come up, and ');
      this.#waiting.report(awaited, outlook);
      const pauseMs = Math.min(POLL_MS.longest, Math.max(POLL_MS.shortest, (clock.monotonicMs() - launchedAtMs) / 50));
      await feed.changeWithin(pauseMs, signal);
    }
    const awaited = this.#awaited();
    if (awaited !== undefined) return this.#failure(this.#causeOf(awaited), 'The time is up, and ');
    return refused(refusal('compose-container-failed', 'The start was interrupted.'));
  }

  /** Starts services beside the other version's containers. Removes those that have died, or Compose restarts them. */
  async #launchBeside(spared: readonly ProjectContainer[], names: readonly string[]): Promise<Outcome<unknown>> {
    const [serving, dead] = [spared.filter(({ isRunning }) => isRunning), spared.filter(({ isRunning }) => !isRunning)];
    const removed = await removeContainers(this.#context, this.#given.project.placement, dead, 0);
    return removed.ok ? this.#launch(names, serving) : removed;
  }

  /**
   * Starts these services. If that fails during a restart, they are tried one by one. The restart then leaves out each
   * container that Docker cannot start, as when a device is gone after a reboot (I9). The first website must start.
   */
  async #launch(names: readonly string[], spared: readonly ProjectContainer[]): Promise<Outcome<unknown>> {
    const { project, orders, signal } = this.#given;
    const started = await recordingFirstStart(this.#context, project.placement, signal, () =>
      startServices(this.#context, this.#given, names, spared),
    );
    if (started.ok) for (const name of names) this.#launched.add(name);
    const isRestart = !orders.isDeployment && !project.placement.isCopy;
    if (started.ok || started.refusal.code !== 'compose-container-failed' || !isRestart || signal.aborted)
      return started;

    const [name = '', ...others] = names;
    if (others.length > 0) {
      const first = await this.#launch([name], spared);
      return first.ok ? this.#launch(others, spared) : first;
    }
    if (this.#requiredWebsites(name).length > 0) return started;
    this.#findings.set(name, { standing: 'failed', text: `did not start. ${started.refusal.reason}` });
    return ok(null);
  }

  #standingOf(name: string): ServiceProgress {
    return this.#skipped.has(name) ? 'completed' : (this.#findings.get(name)?.standing ?? 'unstarted');
  }

  /** The unstarted services that cannot start unless this service becomes healthy or completes. */
  #waitingFor({ name }: ServiceOutline): readonly ServiceOutline[] {
    const { model } = this.#given.project;
    return this.#services.filter(({ name: other, conditions: { [name]: condition = 'service_started' } }) => {
      const isOptional = model.services[other]?.depends_on?.[name]?.required === false;
      return condition !== 'service_started' && !isOptional && this.#standingOf(other) === 'unstarted';
    });
  }

  /**
   * Nothing serves without the first website. A deployment must also not break a further one, unless that or its
   * container failed before. A restart lets the other websites serve (I9).
   */
  #isWebsiteRequired({ name, service }: ProjectWebsite): boolean {
    const { orders, project, ledger } = this.#given;
    if (name === undefined) return true;
    const hasFailed = ledger.failing?.includes(service) || ledger.failingWebsites?.includes(name);
    if (hasFailed || orders.tolerated?.includes(service)) return false;
    return orders.isDeployment === true || project.placement.isCopy;
  }

  #requiredWebsites(service: string): readonly StartingWebsite[] {
    return this.#websites.filter(({ website, isRequired }) => isRequired && website.service === service);
  }

  /**
   * Whether the service's failure fails the start. A deployment must not break a service that worked. A service that
   * failed before, or fails at the first start, is usually tolerated, because plain Compose would serve the site too. A
   * restart serves whatever it can (I9).
   */
  #isRequired(service: ServiceOutline): boolean {
    const { orders, project, ledger } = this.#given;
    const { container } = this.#findings.get(service.name) ?? {};
    const websites = this.#requiredWebsites(service.name);
    if (websites.some(({ isOnLoopback }) => container?.isRunning !== true || isOnLoopback)) return true;
    if (orders.tolerated?.includes(service.name) || !(orders.isDeployment || project.placement.isCopy)) return false;
    if (service.isOneOff && container?.isRunning === false) return true;
    return this.#waitingFor(service).length > 0 || ledger.failing?.includes(service.name) === false;
  }

  /** Whether to keep waiting for a service. One that failed before is awaited only if required, or a website. */
  #isAwaited(service: ServiceOutline): boolean {
    const { standing, text = null } = this.#findings.get(service.name) ?? {};
    if (standing === undefined || text === null) return false;
    const websites = this.#requiredWebsites(service.name);
    if (standing === 'failed') return websites.some(({ isUp }) => !isUp);
    if (websites.length > 0) return true;
    return this.#isRequired(service) || this.#given.ledger.failing?.includes(service.name) !== true;
  }

  /** The first service that the start still waits for. */
  #awaited(): ServiceOutline | undefined {
    const isBlocking = ({ name }: ServiceOutline): boolean =>
      ['started', 'healthy'].includes(this.#standingOf(name)) && this.#holdsUp(name);
    return this.#services.find((service) => this.#isAwaited(service)) ?? this.#services.find(isBlocking);
  }

  /** Whether an unstarted service depends on this one. */
  #holdsUp(name: string): boolean {
    return this.#services.some(
      (dependant) => Object.hasOwn(dependant.conditions, name) && this.#standingOf(dependant.name) === 'unstarted',
    );
  }

  /** Updates the finding of each kept or launched service. A service gets the finding of its worst container. */
  async #look(containers: readonly ProjectContainer[]): Promise<Outcome<readonly ProjectContainer[]>> {
    const { kept, ledger, orders, project, signal } = this.#given;
    for (const service of this.#services.filter(({ name }) => kept.has(name) || this.#launched.has(name))) {
      const findings: ServiceFinding[] = [];
      for (const container of containers.filter((one) => one.service === service.name)) {
        const starting =
          this.#starting.get(container.id) ?? new StartingContainer(this.#context, project.placement, service, signal);
        this.#starting.set(container.id, starting);
        this.#findings.set(service.name, { standing: 'started', text: null, container });
        const looked = await starting.look(container, {
          others: this.#othersOf(service, containers),
          wasSteadyOnCopy: orders.steadyOnCopy?.includes(service.name) === true,
          isRequired: this.#isRequired(service),
          hasCompletedBefore: ledger.oneOffs.some((oneOff) => oneOff.service === service.name),
        });
        if (!looked.ok) return looked;
        findings.push({ ...looked.value, container });
        await this.#rejoin(service, container, containers);
      }

      const rank = ({ standing, text }: ServiceFinding): number =>
        2 * PROGRESS_ORDER.indexOf(standing) + Number(text === null);
      const [worst = { standing: 'failed', text: 'has no container' } as const] = findings.toSorted(
        (one, other) => rank(one) - rank(other),
      );
      this.#findings.set(service.name, worst);
    }
    await this.#lookAtWebsites(containers);
    return ok(containers);
  }

  /** A container that is restarted has new namespaces, so one that joined the old ones must start again too. */
  async #rejoin(
    { joins }: ServiceOutline,
    container: ProjectContainer,
    containers: readonly ProjectContainer[],
  ): Promise<void> {
    const isLeftBehind = containers.some(
      (other) => joins.includes(other.service) && other.isRunning && other.startedAtMs > container.startedAtMs,
    );
    if (isLeftBehind && container.isRunning) await stopContainer(this.#context, container, DEFAULT_GRACE_MS);
  }

  /** The state of the containers that a service may need. Two containers that both crash must not excuse each other. */
  #othersOf(service: ServiceOutline, containers: readonly ProjectContainer[]): 'none' | 'up' | 'coming' {
    const others = containers.filter((other) => {
      const need = needOf(this.#services, service, other.service);
      const isCrashing = this.#starting.get(other.id)?.isCrashing === true;
      return this.#launched.has(other.service) && (need === 'likely' || (need === 'possible' && !isCrashing));
    });
    if (others.length === 0) return 'none';
    return others.some((other) => this.#starting.get(other.id)?.isComingUp(other) ?? other.isRunning) ? 'coming' : 'up';
  }

  /** Finds the service to blame. An app often fails because its database has, and only the database's log says why. */
  #causeOf(service: ServiceOutline): ServiceOutline {
    const isCause = ({ name }: ServiceOutline): boolean => {
      const { standing, container } = this.#findings.get(name) ?? {};
      const isUnexpected =
        this.#given.ledger.failing?.includes(name) !== true && !this.#given.orders.tolerated?.includes(name);
      return (
        isUnexpected &&
        standing === 'failed' &&
        container?.isRunning === false &&
        needOf(this.#services, service, name) === 'likely'
      );
    };
    return this.#services.find(isCause) ?? service;
  }

  /** Probes the websites, and adds what the start still waits for to the findings of their services. */
  async #lookAtWebsites(containers: readonly ProjectContainer[]): Promise<void> {
    // Probe the websites last. A proxy may hang while its app is down, which would delay that app's start.
    const isEarly = this.#services.some(
      (service) => this.#standingOf(service.name) === 'unstarted' || (!service.isWebsite && this.#isAwaited(service)),
    );
    // For the same reason, report an exit before a probe, and probe the first website after the others.
    if (!isEarly) this.#waiting.reportNewExits();
    for (const starting of this.#websites.toReversed()) {
      const { website } = starting;
      const finding = this.#findings.get(website.service);
      if (finding === undefined) continue;
      const { container } = finding;
      const located = await starting.locate(container, containers);
      if (container?.isRunning !== true || !starting.isAwaited(container, this.#serving.has(website.service))) continue;
      if (isEarly) starting.failing = null;
      else await starting.probe();
      if (starting.fault === null || (isEarly && !starting.isOnLoopback)) continue;
      this.#findings.set(website.service, { ...finding, ...located, text: namingWebsites(starting.fault, [website]) });
    }
  }

  async #conclude(containers: readonly ProjectContainer[]): Promise<StartedProject> {
    const { project, feed, orders } = this.#given;
    const { placement, target, redact } = project;
    const failing = this.#services.filter(({ name }) => ['failed', 'started'].includes(this.#standingOf(name)));
    const completed = this.#services.filter(({ name, isOneOff, policy }) => {
      const { standing, container } = this.#findings.get(name) ?? {};
      return (
        !isOneOff && policy.when !== 'always' && standing === 'completed' && feed.endedByItself(container?.id ?? '')
      );
    });
    const warnings = [...this.#findings].flatMap(([name, { standing, text }]) =>
      standing === 'failed' ? redact(`The container ${name} ${text}. The project runs without it.`) : [],
    );
    for (const { website, fault, isUp } of this.#websites) {
      if (isUp || fault === null) continue;
      warnings.push(redact(`The website ${website.name} is not up yet: its container ${website.service} ${fault}.`));
    }
    if (orders.isDeployment && !orders.runsOneOffs && this.#skipped.size > 0)
      warnings.push(skippedWarning([...this.#skipped]));

    // The ledger describes the first replica's containers.
    if (!placement.isCopy && project.suffix === undefined) {
      for (const warning of warnings) this.#context.warn(warning, target);
      // A service that still runs is not a one-off, even if it once exited by itself.
      const running = this.#services.filter(
        (service) => this.#launched.has(service.name) && !completed.includes(service),
      );
      const version = versionDigest(project);
      const haveRun = orders.runsOneOffs && !failing.some(({ isOneOff }) => isOneOff);
      await updateLedger(placement, ({ oneOffsRanFor, ...ledger }) => ({
        ...((haveRun || oneOffsRanFor === version) && { oneOffsRanFor: version }),
        ...withOneOffs(
          {
            ...ledger,
            oneOffs: ledger.oneOffs.filter((oneOff) => !running.some(({ program }) => program === oneOff.program)),
          },
          completed.map(({ name, program }) => ({ service: name, program })),
        ),
        failing: failing.map(({ name }) => name),
      }));
    }

    const steady = [...this.#launched].filter((name) =>
      containers.every(({ service, id }) => service !== name || this.#starting.get(id)?.isSteady === true),
    );
    return { services: this.#services, containers, websites: this.#websites, warnings, steady };
  }

  #failure(service: ServiceOutline, preface = ''): Promise<Outcome<never>> {
    const finding = this.#findings.get(service.name);
    const required = this.#requiredWebsites(service.name).map(({ website }) => website);
    return startFailure(this.#context, this.#given.project, { service, finding, required }, preface);
  }
}
