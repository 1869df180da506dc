import { join } from 'node:path';
import { type Outcome, pause, refusal, refused, within } from '@idunn/kernel';
import { containerOfLaunch } from '../../runtime/activations/log-names.ts';
import { forgetOldLogs } from '../../runtime/activations/log-retention.ts';
import type { ComposeContext } from '../context.ts';
import type { InspectedContainer } from '../inspected.ts';
import { liveContainers } from './containers.ts';
import { type ContainerEvent, followEvents } from './events.ts';
import { FollowedContainer } from './followed.ts';
import { forgetNotes } from './notes.ts';
import { ProjectSecrets } from './secrets.ts';

/** How long a reading is reused. An event invalidates it at once, so this matters only if Docker hangs silently. */
const FRESH_MS = 5_000;
const ANSWER_MS = 8_000;
const RECONNECT_MS = 2_000;

type Reading = Outcome<readonly InspectedContainer[]>;

interface Project {
  readonly secrets: ProjectSecrets;
  readonly followed: Map<string, FollowedContainer>;
  reading: { atMs: number; readonly answer: Promise<Reading> } | null;
}

/** Follows the containers of every project that it was asked about, through one stream of Docker's events. */
export class ProjectWatcher {
  readonly #context: ComposeContext;
  readonly #projects = new Map<string, Project>();
  readonly #stop = new AbortController();

  constructor(context: ComposeContext) {
    this.#context = context;
    void this.#listen();
  }

  secretsOf(target: string): ProjectSecrets {
    return this.#projectOf(target).secrets;
  }

  follow(target: string, id: string): FollowedContainer {
    const { followed, secrets } = this.#projectOf(target);
    const container = followed.get(id) ?? new FollowedContainer(this.#context, target, id, secrets);
    followed.set(id, container);
    if (this.#stop.signal.aborted) container.close();
    return container;
  }

  /** The project's containers as they are now. The page asks twice a second, so callers share a reading. */
  containers(target: string): Promise<Reading> {
    const { clock } = this.#context;
    const project = this.#projectOf(target);
    if (project.reading === null || clock.monotonicMs() - project.reading.atMs >= FRESH_MS) {
      // The infinite time keeps a pending reading fresh, so callers share it until Docker has answered.
      const reading = { atMs: Number.POSITIVE_INFINITY, answer: this.#read(target) };
      void reading.answer.then(() => (reading.atMs = clock.monotonicMs()));
      project.reading = reading;
    }
    return project.reading.answer;
  }

  close(): void {
    this.#stop.abort();
    for (const { followed } of this.#projects.values()) for (const container of followed.values()) container.close();
  }

  #projectOf(target: string): Project {
    const project = this.#projects.get(target) ?? {
      secrets: new ProjectSecrets(this.#context, target),
      followed: new Map(),
      reading: null,
    };
    this.#projects.set(target, project);
    return project;
  }

  async #read(target: string): Promise<Reading> {
    const listed = await within(this.#context.timers, ANSWER_MS, liveContainers(this.#context, target));
    if (listed === 'late') {
      const reason = `The engine at ${this.#context.engine.socket} gave no answer in ${ANSWER_MS / 1_000} s.`;
      return refused(refusal('container-engine-unreachable', reason));
    }
    for (const { Id, State } of listed.ok ? listed.value : []) {
      if (State.Status !== 'created') void this.follow(target, Id).resume();
    }
    return listed;
  }

  async #listen(): Promise<void> {
    const { signal } = this.#stop;
    const listener = { connected: () => this.#catchUp(), hear: (event: ContainerEvent) => this.#hear(event) };
    for (; !signal.aborted; await pause(this.#context.timers, RECONNECT_MS, signal)) {
      await followEvents(this.#context, listener, signal);
      for (const project of this.#projects.values()) project.reading = null;
    }
  }

  /** Reads everything again, because containers may have started while no event stream was open. */
  #catchUp(): void {
    for (const [target, project] of this.#projects) {
      for (const container of project.followed.values()) void container.read();
      project.reading = null;
      void this.containers(target);
    }
  }

  #hear(event: ContainerEvent): void {
    const { target, id, action } = event;
    const project = this.#projectOf(target);
    project.reading = null;
    if (action !== 'destroy') return this.follow(target, id).hear(event);
    project.followed.get(id)?.close();
    project.followed.delete(id);
    // Ignore a failure. Either the project has been removed meanwhile, or the next removal tries again.
    this.#forgetRemoved(target).catch(() => {});
  }

  async #forgetRemoved(target: string): Promise<void> {
    const listed = await this.containers(target);
    if (!listed.ok) return;
    const { followed } = this.#projectOf(target);
    const exists = (id: string): boolean =>
      [...listed.value.map(({ Id }) => Id), ...followed.keys()].some((fullId) => fullId.startsWith(id));
    await forgetNotes(this.#context, target, exists);
    const logs = join(this.#context.directories.logs, target);
    await forgetOldLogs(logs, (launch) => exists(containerOfLaunch(launch)?.id ?? ''), 'containers');
  }
}

const watchers = new WeakMap<ComposeContext, ProjectWatcher>();

/** The machine's one watcher. It begins at the first use. */
export function watcherOf(context: ComposeContext): ProjectWatcher {
  const watcher = watchers.get(context) ?? new ProjectWatcher(context);
  watchers.set(context, watcher);
  return watcher;
}
