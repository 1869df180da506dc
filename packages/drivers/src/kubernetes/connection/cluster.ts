import { type MachineLink, MachineSilent, type MachineStanding } from '@idunn/authority';
import type { ClusterSettings } from '@idunn/config';
import { type Clock, messageOf, pause, type Timers } from '@idunn/kernel';
import { LABEL } from '../names.ts';
import type { KubeKinds, KubeObject, KubePod } from '../objects.ts';
import { ClusterApi, messageIn } from './api.ts';
import { ObjectCache } from './cache.ts';
import { readKubeconfig } from './kubeconfig.ts';
import { ANSWER_MS, ApiTransport, type ClusterCall, type ClusterReply } from './transport.ts';
import { listKind, watchKind } from './watch.ts';

const WATCHED = ['pods', 'replicasets', 'statefulsets', 'services', 'endpointslices'] as const;
export type WatchedKind = (typeof WATCHED)[number];
type Listener = (kind: WatchedKind, object: KubeObject) => void;

const RETRY_MS = { first: 250, longest: 5_000 } as const;
/** An idle watch says nothing, so only a request shows that the server has gone silent. */
const HEARTBEAT_MS = 10_000;
/** These statuses count as no answer: the credential has expired, or the server is overloaded or starting. */
const UNAVAILABLE: ReadonlySet<number> = new Set([401, 429, 502, 503, 504]);

export interface ClusterLinkOptions {
  readonly name: string;
  readonly fleet: string;
  /** The kubeconfig is read at each attempt to connect, so that a renewed one needs no restart. */
  readonly settings: Pick<ClusterSettings, 'kubeconfig' | 'context' | 'namespace'>;
  /** Gets the namespace's uid at each attempt to connect. If it rejects, the cluster stays silent. */
  readonly recognize?: (uid: string) => Promise<void>;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly log: (text: string) => void;
}

/**
 * The connection to one namespace. One list and one watch for each kind feed the caches, so reads cost no call. While
 * the API server is silent, every call and every read throws `MachineSilent` (K4).
 */
export class Cluster implements MachineLink {
  readonly name: string;
  readonly fleet: string;
  readonly api: ClusterApi;
  readonly #options: ClusterLinkOptions;
  readonly #caches = new Map<WatchedKind, ObjectCache<KubeObject>>();
  readonly #listeners = new Set<Listener>();
  readonly #standingListeners = new Set<() => void>();
  readonly #closed = new AbortController();
  #session = new AbortController();
  #transport: ApiTransport | null = null;
  #standing: MachineStanding;

  constructor(options: ClusterLinkOptions) {
    this.#options = options;
    this.name = options.name;
    this.fleet = options.fleet;
    this.api = new ClusterApi(options.settings.namespace, (call) => this.#send(call));
    this.#standing = { kind: 'silent', sinceMs: options.clock.monotonicMs() };
    for (const kind of WATCHED) this.#caches.set(kind, new ObjectCache((object) => this.#tell(kind, object)));
    void this.#stayConnected();
  }

  get isAttached(): boolean {
    return this.#standing.kind === 'attached';
  }

  /** The raw transport, for calls that a pod or kubelet answers. Their failure says nothing about the API server. */
  get transport(): ApiTransport {
    if (this.#transport === null) throw new MachineSilent(this.name, 'cluster');
    return this.#transport;
  }

  standing(): MachineStanding {
    return this.#standing;
  }

  onStanding(listener: () => void): void {
    this.#standingListeners.add(listener);
  }

  async roundTrip(): Promise<void> {
    await this.#send({ path: '/version' });
  }

  cached<K extends WatchedKind>(kind: K): ObjectCache<KubeKinds[K]> {
    if (!this.isAttached) throw new MachineSilent(this.name, 'cluster');
    return this.#caches.get(kind) as unknown as ObjectCache<KubeKinds[K]>;
  }

  /** Includes the pods that are being deleted or have ended. */
  pods(target: string, activation?: string, process?: string): readonly KubePod[] {
    return this.cached('pods').of(target, activation, process);
  }

  /**
   * Reports each changed or deleted object, except for changes while the API server was silent. Returns a function that
   * unsubscribes.
   */
  onChange(listener: Listener): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /**
   * Waits until `holds` returns true, checking now and after each change. Returns `false` after `withinMs`, or once
   * `signal` aborts.
   */
  async until(holds: () => boolean, withinMs: number, signal?: AbortSignal): Promise<boolean> {
    const { promise, resolve, reject } = Promise.withResolvers<boolean>();
    const look = (): void => {
      try {
        if (holds()) resolve(true);
        else if (signal?.aborted === true) resolve(false);
      } catch (fault) {
        reject(fault);
      }
    };
    const withdraw = this.#options.timers.after(withinMs, () => resolve(false));
    this.#listeners.add(look);
    this.#standingListeners.add(look);
    signal?.addEventListener('abort', look);
    look();
    return promise.finally(() => {
      withdraw();
      this.#listeners.delete(look);
      this.#standingListeners.delete(look);
      signal?.removeEventListener('abort', look);
    });
  }

  /** Waits until the caches show a write that the server has confirmed. If they never do, the watch is dead. */
  async shows(holds: () => boolean): Promise<void> {
    if (await this.until(holds, ANSWER_MS)) return;
    this.#session.abort(new Error('A watch did not report a change.'));
    throw new MachineSilent(this.name, 'cluster');
  }

  /** Waits until the cache has reached an object that the server returned. Versions of one kind are rising numbers. */
  caughtUp(kind: WatchedKind, { metadata }: KubeObject): Promise<void> {
    return this.shows(() => BigInt(this.cached(kind).version) >= BigInt(metadata.resourceVersion));
  }

  close(): void {
    this.#closed.abort();
    this.#session.abort(new Error('The connection was closed.'));
  }

  async #send(call: ClusterCall): Promise<ClusterReply> {
    const [session, transport] = [this.#session, this.transport];
    const reply = await transport.send(call).catch(messageOf);
    if (typeof reply !== 'string' && !UNAVAILABLE.has(reply.status)) return reply;
    session.abort(new Error(`${transport.access.server}: ${typeof reply === 'string' ? reply : messageIn(reply)}`));
    throw new MachineSilent(this.name, 'cluster');
  }

  async #stayConnected(): Promise<void> {
    const { clock, timers, log } = this.#options;
    for (let retryMs: number = RETRY_MS.first; !this.#closed.signal.aborted;) {
      const [session, begunMs] = [new AbortController(), clock.monotonicMs()];
      this.#session = session;
      await this.#serve(session.signal).catch((fault: unknown) => session.abort(fault));
      this.#transport = null;
      const because = messageOf(session.signal.reason);
      const before = this.#standing.kind === 'silent' ? this.#standing : null;
      if (because !== before?.because) {
        if (!this.#closed.signal.aborted) log(`${this.name} does not answer: ${because}`);
        this.#setStanding({ kind: 'silent', sinceMs: before?.sinceMs ?? clock.monotonicMs(), because });
      }
      const hasLasted = clock.monotonicMs() - begunMs > HEARTBEAT_MS;
      retryMs = hasLasted ? RETRY_MS.first : Math.min(2 * retryMs, RETRY_MS.longest);
      await pause(timers, retryMs, this.#closed.signal);
    }
  }

  /** One session: it lists everything, and then watches until something fails. */
  async #serve(signal: AbortSignal): Promise<void> {
    const { settings, timers } = this.#options;
    const access = await readKubeconfig(settings, timers);
    signal.throwIfAborted();
    if (!access.ok) throw new Error(access.refusal.reason);
    const transport = new ApiTransport(access.value, timers);
    signal.addEventListener('abort', () => transport.close());
    await this.#recognize(transport, signal);
    this.#transport = transport;
    const shared = { api: this.api, transport, labels: { [LABEL.fleet]: this.fleet }, timers, signal };
    const feeds = [...this.#caches].map(([kind, cache]) => ({ ...shared, kind, cache }));
    for (const feed of feeds) await listKind(feed);
    this.#setStanding({ kind: 'attached', bootId: 'cluster' });
    await Promise.race([...feeds.map(watchKind), this.#heartbeat(signal)]);
  }

  /** Checks the namespace's identity. This must be the first call, because the transport may reach another cluster. */
  async #recognize(transport: ApiTransport, signal: AbortSignal): Promise<void> {
    const api = new ClusterApi(this.api.namespace, (call) => transport.send(call));
    const found = await api.getNamespace().catch(messageOf);
    if (typeof found === 'string') throw new Error(`${transport.access.server}: ${found}`);
    if (!found.ok) throw new Error(found.refusal.reason);
    await this.#options.recognize?.(found.value.metadata.uid);
    signal.throwIfAborted();
  }

  async #heartbeat(signal: AbortSignal): Promise<void> {
    for (;;) {
      await pause(this.#options.timers, HEARTBEAT_MS, signal);
      if (signal.aborted) return;
      await this.roundTrip();
    }
  }

  #setStanding(standing: MachineStanding): void {
    this.#standing = standing;
    for (const listener of this.#standingListeners) listener();
  }

  #tell(kind: WatchedKind, object: KubeObject): void {
    if (this.isAttached) for (const listener of this.#listeners) listener(kind, object);
  }
}
