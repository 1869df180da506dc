// Starts and watches the extra containers of one activation: those of a further replica, or its canary.
import { messageOf, type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import { type ContainerOwner, extraSuffix, livePlacement, serviceIn } from '../names.ts';
import type { RunnableProject, StartOrders } from '../ports.ts';
import { containersOf, type ProjectContainer } from '../run/engine-api.ts';
import { startExtra } from '../run/extra.ts';
import { ContainerFeed } from '../run/feed.ts';
import { prepareProject } from '../run/prepare.ts';
import { describeExit } from '../run/starting.ts';
import { readLedger } from '../run/stored.ts';
import { clearExtra } from './clear.ts';
import type { ActivationContext } from './context.ts';
import { FrontPages } from './front-page.ts';
import { logOf } from './log.ts';
import { type ActivationNote, type ContainerEnd, notedAddresses, type RunningProject } from './notes.ts';

const UNREACHABLE_MS = 1_000;
/** How often the containers are polled. Docker's events report each exit, so this is only a safeguard. */
const LOOK_MS = 30_000;

export interface ExtraChoice {
  readonly services: readonly string[];
  /** The ids of containers that are as the new ones would be, and are taken over. They may be stopped. */
  readonly inherited: readonly string[];
}

/** What differs between a further replica and a canary. */
export interface ExtraRole {
  readonly owner: ContainerOwner;
  /** What an earlier daemon has started. */
  readonly running: RunningProject | undefined;
  /** Waits until the start may begin. */
  choose(project: RunnableProject, signal: AbortSignal): Promise<Outcome<ExtraChoice>>;
  /** Records the start. */
  started(running: RunningProject): Promise<void>;
  /** Runs while the containers do. */
  attend?(running: RunningProject, containers: () => readonly ProjectContainer[], signal: AbortSignal): Promise<void>;
  /** Records that the start has failed. With `end`, a container has ended after the start. */
  failed(failure: string, end?: ContainerEnd): Promise<void>;
}

/** No container is restarted here. The engine restarts a replica that has lost one, and aborts a canary. */
export class ExtraOwner {
  /** What the start waits for. */
  awaited = 'its containers are being created';
  readonly #context: ActivationContext;
  readonly #note: ActivationNote;
  readonly #role: ExtraRole;
  readonly #placement: ReturnType<typeof livePlacement>;
  readonly #feed: ContainerFeed;
  readonly #ended = new AbortController();
  readonly #work: Promise<void>;
  #running: RunningProject | undefined;
  #inherited: readonly string[];

  constructor(context: ActivationContext, note: ActivationNote, role: ExtraRole) {
    [this.#context, this.#note, this.#role, this.#running] = [context, note, role, role.running];
    this.#inherited = role.running?.containers.map(({ id }) => id) ?? [];
    this.#placement = livePlacement(context.compose, note.target, note.state);
    this.#feed = new ContainerFeed(context.compose, this.#placement.name, this.#isOwn);
    this.#work = this.#run()
      .catch((fault: unknown) => this.#fail(refusal('compose-container-failed', messageOf(fault))))
      .catch((fault: unknown) => context.compose.warn(messageOf(fault), note.target))
      .finally(() => this.#feed[Symbol.dispose]());
  }

  /** Stops this owner's work. Resolves once it no longer changes any container. */
  letGo(): Promise<void> {
    this.#ended.abort();
    return this.#work;
  }

  /** Reads the containers now, and records it if one has ended. */
  async check(): Promise<Outcome<unknown>> {
    const running = this.#running;
    if (running === undefined) return ok('starting');
    const listed = await containersOf(this.#context.compose, this.#placement.name, this.#isOwn);
    return listed.ok ? ok(await this.#endIfGone(running, listed.value)) : listed;
  }

  get #suffix(): string {
    return extraSuffix(this.#role.owner, this.#note.activation);
  }

  readonly #isOwn = ({ id, labels }: ProjectContainer): boolean =>
    this.#inherited.includes(id) || serviceIn(labels).suffix === this.#suffix;

  async #run(): Promise<void> {
    const { signal } = this.#ended;
    const started = this.#running ? ok(this.#running) : await this.#start();
    if (signal.aborted) return;
    if (!started.ok) return this.#fail(started.refusal);
    if (this.#running === undefined) await this.#role.started(started.value);
    this.#running = started.value;

    let containers: readonly ProjectContainer[] = [];
    const attending = this.#role.attend?.(started.value, () => containers, signal);
    await this.#feed.opened;
    while (!signal.aborted) {
      const listed = await this.#feed.containers(0);
      containers = listed.ok ? listed.value : [];
      if (listed.ok) await this.#endIfGone(started.value, listed.value);
      await this.#feed.changeWithin(listed.ok ? LOOK_MS : UNREACHABLE_MS, signal);
    }
    await attending;
  }

  async #start(): Promise<Outcome<RunningProject>> {
    const [{ compose, probe }, { signal }] = [this.#context, this.#ended];
    const { target, health, runsOneOffs = false } = this.#note;
    const project = await prepareProject(compose, this.#note, this.#placement, signal);
    if (!project.ok) return project;
    const chosen = await this.#role.choose(project.value, signal);
    if (!chosen.ok) return chosen;
    this.#inherited = chosen.value.inherited;
    const isLeftOver = ({ id, isRunning, labels }: ProjectContainer): boolean =>
      !isRunning && serviceIn(labels).owner === this.#role.owner && !this.#inherited.includes(id);
    const cleared = await clearExtra(this.#context, target, 0, { isChosen: isLeftOver, isOutdated: isLeftOver });
    if (!cleared.ok) return cleared;

    // Each start counts as a deployment, so a website must work here unless it fails in the first replica too.
    const pages = new FrontPages({ probe, clock: compose.clock }, health, await readLedger(this.#placement), true);
    const orders: StartOrders = {
      runsOneOffs,
      isDeployment: true,
      isCanary: this.#role.owner === 'canary',
      isServing: (address, website) => pages.of(website).isServing(address),
      progress: ({ text }) => void (this.awaited = text),
    };
    // A canary lacks its service's name, or calls between containers would bypass its share.
    const names = { services: chosen.value.services, suffix: this.#suffix, isNamed: !orders.isCanary };
    const started = await startExtra(compose, { ...names, project: project.value, orders, feed: this.#feed, signal });
    if (!started.ok) return started;
    const { services, containers, websites, warnings } = started.value;
    const alive = containers.filter(({ isRunning }) => isRunning).map(({ id, service }) => ({ id, service }));
    const serving = websites.filter(({ website }) => alive.some(({ service }) => service === website.service));
    if (serving.every(({ address }) => address === null))
      return refused(refusal('compose-container-failed', warnings.join(' ') || 'No website came up.'));
    return ok({ services, containers: alive, ...notedAddresses(serving), hosts: {}, warnings });
  }

  async #endIfGone({ containers: own }: RunningProject, found: readonly ProjectContainer[]): Promise<void> {
    const gone = own.find(({ id }) => !found.some((container) => container.id === id && container.isRunning));
    if (gone === undefined || this.#ended.signal.aborted) return;
    this.#ended.abort();
    const container = found.find(({ id }) => id === gone.id);
    const failure = `The container ${gone.service} ${container ? describeExit(container) : 'was removed'}.`;
    await logOf(this.#context.compose, this.#note)(failure);
    const end = { exitCode: container?.exitCode ?? null, wasOutOfMemory: container?.wasOutOfMemory === true };
    await this.#role.failed(failure, end);
  }

  async #fail({ code, reason, remedy }: Refusal): Promise<void> {
    const failure = code === 'compose-container-failed' ? reason : `${reason} ${remedy}`;
    await logOf(this.#context.compose, this.#note)(failure);
    await this.#role.failed(failure);
  }
}
