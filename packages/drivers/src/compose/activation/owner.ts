// Starts a Compose project once its activation has the lease, and then keeps it running.
import { projectOf } from '@idunn/config';
import { messageOf, type Outcome, ok, pause, type Refusal, refusal, refused } from '@idunn/kernel';
import { z } from 'zod';
import { whyOutdated } from '../move/way-back.ts';
import { livePlacement, type ProjectPlacement } from '../names.ts';
import type { WebsiteOverlap } from '../overlap/generations.ts';
import type { StartOrders } from '../ports.ts';
import { reindexAtStart } from '../postgres/at-start.ts';
import { containersOf, type ProjectContainer } from '../run/engine-api.ts';
import { ContainerFeed } from '../run/feed.ts';
import { adoptUploads, followEdits, lacksOrigins } from '../run/file-edits.ts';
import { routesElsewhere } from '../run/gateway.ts';
import { listenersOf } from '../run/listeners.ts';
import { prepareProject } from '../run/prepare.ts';
import { startFollowing } from '../run/start.ts';
import { describeExit } from '../run/starting.ts';
import { readLedger, updateLedger } from '../run/stored.ts';
import { hostOf } from '../run/website.ts';
import { steadyInTrial } from '../trial/memo.ts';
import { renewLog } from '../watch/log-file.ts';
import { clearLeftovers, clearWebsites } from './clear.ts';
import type { ActivationContext } from './context.ts';
import { vitalContainers } from './exits.ts';
import { FrontPages } from './front-page.ts';
import { attendFurtherWebsites } from './further-websites.ts';
import { logOf } from './log.ts';
import { type ActivationNote, notedAddresses, type RunningProject, websiteContainersOf } from './notes.ts';
import { Restarts } from './restarts.ts';

const UNREACHABLE_MS = 1_000;
/** How often a leaving activation is polled. Docker's events report each exit, so this is only a safeguard. */
const LEAVING_LOOK_MS = 30_000;
/** How long the connections to a published port wait for its container to listen. */
const PORT_WAIT = { limitMs: 45_000, lookMs: 50 } as const;
/** The time limit for reading the model of a project that runs. */
const PREPARE_MS = 60_000;
const endSchema = z.object({ exitCode: z.int().nullable(), wasOutOfMemory: z.boolean() });

export class ActivationOwner {
  /** What the start waits for. */
  awaited = 'its containers are being created';
  readonly #context: ActivationContext;
  readonly #note: ActivationNote;
  readonly #placement: ProjectPlacement;
  readonly #feed: ContainerFeed;
  readonly #ended = new AbortController();
  readonly #work: Promise<void>;
  #restarts: Restarts | null = null;
  #containers: readonly ProjectContainer[] = [];

  /** Resumes at the note's phase, because the note may come from an earlier daemon. */
  constructor(context: ActivationContext, note: ActivationNote) {
    this.#context = context;
    this.#note = note;
    this.#placement = livePlacement(context.compose, note.target, note.state);
    this.#feed = new ContainerFeed(context.compose, this.#placement.name);
    const running = note.phase === 'starting' ? undefined : note.running;
    if (running !== undefined) {
      const containers = note.phase === 'leaving' ? vitalContainers(running) : running.containers;
      this.#restarts = new Restarts(context.compose, this.#placement, { ...running, containers }, this.#feed);
    }
    this.#work = this.#run(running)
      .catch((fault: unknown) => this.#fail(refusal('compose-container-failed', messageOf(fault))))
      .catch((fault: unknown) => context.compose.warn(messageOf(fault), note.target))
      .finally(() => this.#feed[Symbol.dispose]());
  }

  /** Stops this owner's work. Resolves once it no longer changes any container. */
  letGo(): Promise<void> {
    this.#ended.abort();
    return this.#work;
  }

  /** Reads the containers now, and ends the activation if they have ended. */
  async check(): Promise<Outcome<unknown>> {
    if (this.#restarts === null) return ok('starting');
    const listed = await containersOf(this.#context.compose, this.#placement.name);
    return listed.ok ? ok(await this.#endIfGone(this.#restarts, listed.value)) : listed;
  }

  async #run(running: RunningProject | undefined): Promise<void> {
    const { compose, notes } = this.#context;
    const { signal } = this.#ended;
    const started = running ? ok(running) : await this.#start();
    if (signal.aborted) return;
    if (!started.ok) return this.#fail(started.refusal);
    const restarts = (this.#restarts ??= new Restarts(compose, this.#placement, started.value, this.#feed));
    if (this.#note.phase === 'leaving') return this.#follow(restarts, async () => LEAVING_LOOK_MS);
    await notes.change(this.#note.activation, ['starting'], { phase: 'running', running: started.value });
    const opening = Promise.all(this.#portsOf(started.value).map((port) => this.#open(port)));
    const warn = (fault: unknown): void => compose.warn(messageOf(fault), this.#note.target);
    const saving = this.#keepEdits(warn).catch(warn);
    const attending = this.#attendWebsites(started.value);
    await this.#follow(restarts, (containers) => restarts.tend(containers));
    await Promise.all([opening, saving, attending]);
  }

  async #keepEdits(onFault: (fault: unknown) => void): Promise<void> {
    if (await lacksOrigins(this.#placement)) {
      // A stop does not abort this, because it deletes the files next.
      const limit = AbortSignal.timeout(PREPARE_MS);
      const project = await prepareProject(this.#context.compose, this.#note, this.#placement, limit);
      if (project.ok) await adoptUploads(this.#placement, project.value.uploads);
      else onFault(project.refusal.reason);
    }
    await followEdits(this.#placement, this.#ended.signal, onFault);
  }

  async #attendWebsites(running: RunningProject): Promise<void> {
    const [{ compose, notes }, note] = [this.#context, this.#note];
    const end = async (because: string): Promise<void> => {
      if (this.#ended.signal.aborted) return;
      this.#ended.abort();
      await this.#log(because);
      await notes.change(note.activation, ['running'], { phase: 'ended' });
    };
    const live = { note, running, containers: () => this.#containers, log: (text: string) => this.#log(text), end };
    await attendFurtherWebsites(this.#context, live, this.#ended.signal).catch((fault: unknown) =>
      compose.warn(messageOf(fault), note.target),
    );
  }

  /** Watches the containers until the activation ends. `tend` returns the time until the next check. */
  async #follow(restarts: Restarts, tend: Restarts['tend']): Promise<void> {
    const { signal } = this.#ended;
    await this.#feed.opened;
    while (!signal.aborted) {
      const listed = await this.#feed.containers(0);
      this.#containers = listed.ok ? listed.value : [];
      if (signal.aborted || (listed.ok && (await this.#endIfGone(restarts, listed.value)))) break;
      await this.#feed.changeWithin(listed.ok ? await tend(listed.value) : UNREACHABLE_MS, signal);
    }
  }

  async #start(): Promise<Outcome<RunningProject>> {
    const { compose, probe, ports, notes } = this.#context;
    const { target, release, launch, health, runsOneOffs = false, isBehindData = false } = this.#note;
    const isDeployment = runsOneOffs || isBehindData;
    const [{ signal }, feed] = [this.#ended, this.#feed];
    const project = await prepareProject(compose, this.#note, this.#placement, signal);
    if (!project.ok) return project;
    const outdated = projectOf(launch)?.takeOver ? await whyOutdated(compose, this.#placement) : null;
    if (outdated !== null) return refused(outdated);

    const cleared = await clearLeftovers(this.#context, project.value);
    if (!cleared.ok) return cleared;

    const ledger = await readLedger(this.#placement);
    const pages = new FrontPages({ probe, clock: compose.clock }, health, ledger, isDeployment);
    const dataWarnings: string[] = [];
    const serverStart = {
      project: project.value,
      isDeployment,
      retriesFailed: this.#note.retriesRepairs === true,
      warn: (text: string) => void dataWarnings.push(text),
    };
    const orders: StartOrders = {
      runsOneOffs,
      isDeployment,
      // Compare with the rehearsal only in a deployment, because only a deployment has an old version to go back to.
      steadyOnCopy: isDeployment ? await steadyInTrial(compose, target, release) : [],
      prepareData: (starting) => reindexAtStart(compose, { ...serverStart, starting }, signal),
      isServing: (address, website) => pages.of(website).isServing(address),
      isBadGateway: (address, website) => pages.of(website).isBadGateway(address),
      progress: ({ text }) => void (this.awaited = text),
    };
    const overlap: WebsiteOverlap = {
      own: websiteContainersOf(this.#note),
      other: notes
        .all()
        .flatMap((note) => (note.target === target && note.phase === 'leaving' ? websiteContainersOf(note) : [])),
      isShared: this.#note.state.project?.sharedWriters === true,
    };

    const started = await startFollowing(compose, { project: project.value, orders, feed, signal, overlap });
    if (!started.ok) return started;
    // Ignore a failure to renew the log, because a full disk must not prevent the return to the old version.
    for (const id of overlap.own) await renewLog(compose, target, id).catch(() => null);

    const { services, containers, websites, warnings } = started.value;
    const served = websites.flatMap(({ website, isUp }) => (isUp ? website : []));
    await updateLedger(this.#placement, (known) => pages.noteIn(known, served));
    const hosts = (projectOf(launch)?.ports ?? []).flatMap(({ service }) => {
      const host = hostOf(project.value, containers, service);
      // A container in the machine's network listens on the port itself, so it needs no route.
      return host === null || host === '127.0.0.1' ? [] : [[service, host] as const];
    });

    const running: RunningProject = {
      services,
      containers: containers.map(({ id, service }) => ({ id, service })),
      ...notedAddresses(websites),
      hosts: Object.fromEntries(hosts),
      warnings: [...dataWarnings, ...warnings, ...pages.warnings(target).map(project.value.redact)],
    };
    const routed = await ports.prepare(target, this.#portsOf(running));
    return routed.ok ? ok(running) : refused(routed.refusal);
  }

  #portsOf({ hosts }: RunningProject) {
    return (projectOf(this.#note.launch)?.ports ?? []).flatMap((port) => {
      const host = hosts[port.service];
      return host === undefined ? [] : [{ ...port, host }];
    });
  }

  /** Opens a published port once its container listens on it, or once the wait has run out. */
  async #open(port: Parameters<ActivationContext['ports']['open']>[1]): Promise<void> {
    const [{ compose, ports }, { signal }, { target }] = [this.#context, this.#ended, this.#note];
    const listed = await containersOf(compose, this.#placement.name);
    const container = listed.ok ? listed.value.find(({ service }) => service === port.service) : undefined;
    const untilMs = container?.isRunning ? container.startedAtMs + PORT_WAIT.limitMs : 0;
    while (!signal.aborted && compose.clock.wallMs() < untilMs) {
      if (
        (await listenersOf(container?.pid ?? 0)).some((listener) => listener.port === port.port && !listener.isLoopback)
      )
        break;
      await pause(compose.timers, PORT_WAIT.lookMs, signal);
    }
    const served = { ...port, routesElsewhere: await routesElsewhere(container?.pid ?? 0) };
    const opened = signal.aborted ? null : await ports.open(target, served);
    if (opened?.ok === false) compose.warn(`Port ${port.listen.port} is not served: ${opened.refusal.reason}`, target);
  }

  async #endIfGone(restarts: Restarts, containers: readonly ProjectContainer[]): Promise<boolean> {
    // While one of its websites runs, a leaving activation needs its stop, which waits for the open requests.
    const serving = this.#note.phase === 'leaving' ? websiteContainersOf(this.#note) : [];
    if (containers.some(({ id, isRunning }) => isRunning && serving.includes(id))) return false;
    const ending = await restarts.judge(containers);
    if (ending === null || this.#ended.signal.aborted) return false;
    this.#ended.abort();
    const { service, container } = ending;
    const end = { exitCode: container?.exitCode ?? null, wasOutOfMemory: container?.wasOutOfMemory === true };
    await this.#log(`The container ${service} ${container === undefined ? 'was removed' : describeExit(container)}.`);
    // Remove the containers now. The successor's start has spared them, and an ended activation gets no later stop.
    if (this.#note.phase === 'leaving') await clearWebsites(this.#context, this.#note, 0);
    await this.#context.notes.change(this.#note.activation, ['running', 'leaving'], { phase: 'ended', end });
    return true;
  }

  async #fail({ code, reason, remedy, detail }: Refusal): Promise<void> {
    const end = endSchema.safeParse(detail).data;
    const failure = code === 'compose-container-failed' ? reason : `${reason} ${remedy}`;
    await this.#log(failure);
    const changes = { phase: 'failed', failure, ...(end && { end }) } as const;
    await this.#context.notes.change(this.#note.activation, ['starting', 'running'], changes);
  }

  #log(text: string): Promise<void> {
    return logOf(this.#context.compose, this.#note)(text);
  }
}
