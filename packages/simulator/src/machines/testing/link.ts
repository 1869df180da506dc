import { type MachineLink, MachineSilent, type MachineStanding } from '@idunn/authority';
import type { NetworkCut } from '../../scenario.ts';
import type { World } from '../../world/world.ts';

export const RAVEN = 'raven';
/** How long an agent takes to attach to a daemon that it can reach. */
const ATTACH_MS = 50;

/** The network to the other machine, and what its owner did. It outlives every engine. */
export class RavenNetwork {
  readonly #world: World;
  readonly #planned: Set<NetworkCut>;
  /** By cut: the points that were passed since its time. */
  readonly #passed = new Map<NetworkCut, number>();
  /** Each point that was passed: one before and one after each call. */
  readonly points: { readonly atMs: number; readonly name: string }[] = [];
  /** Calls that were made while the link said that the machine is silent. */
  inVain = 0;
  isCut = false;
  isInvited = false;
  removed: { readonly destroyed: boolean } | null = null;
  session: CutLink | null = null;

  constructor(world: World, cuts: readonly NetworkCut[]) {
    this.#world = world;
    this.#planned = new Set(cuts.filter(({ point }) => point !== undefined));
    for (const cut of cuts) if (cut.point === undefined) world.time.after(cut.atMs, () => this.cut(cut));
  }

  point(name: string): void {
    const atMs = this.#world.time.nowMs;
    this.points.push({ atMs, name });
    for (const cut of this.#planned) {
      if (atMs < EPOCH_MS + cut.atMs) continue;
      this.#passed.set(cut, (this.#passed.get(cut) ?? 0) + 1);
      if (this.#passed.get(cut) === cut.point) this.cut(cut);
    }
  }

  cut({ forMs, noticedAfterMs, meanwhile }: Omit<NetworkCut, 'atMs'>): void {
    const { time, ledger } = this.#world;
    this.session?.freeze();
    this.isCut = true;
    ledger.note({ kind: 'link', machine: RAVEN, up: false });
    const lose = (): void => void (this.isCut && this.session?.lose());
    if (noticedAfterMs === 0) lose();
    else time.after(noticedAfterMs, lose);
    if (meanwhile !== undefined) time.after(forMs / 2, () => this.disrupts(meanwhile));
    time.after(forMs, () => {
      this.isCut = false;
      ledger.note({ kind: 'link', machine: RAVEN, up: true });
      this.session?.heal();
    });
  }

  disrupts: (what: NonNullable<NetworkCut['meanwhile']>) => void = () => undefined;

  remove(destroyed: boolean): void {
    this.removed = { destroyed };
    this.session?.lose();
  }
}

/** Virtual time begins here. */
export const EPOCH_MS = 1_000;

/**
 * One engine's connection. While the network is cut, calls, answers and events wait, as in TCP. Once the cut is
 * noticed they are lost, every call throws, and the agent comes back in a new session.
 */
export class CutLink implements MachineLink {
  readonly #world: World;
  readonly #network: RavenNetwork;
  /** A timer that fires only while its engine runs. */
  readonly #after: (ms: number, fire: () => void) => void;
  readonly #listeners: (() => void)[] = [];
  readonly #open = new Set<(silent: MachineSilent) => void>();
  #held: (() => void)[] = [];
  #bootId: string | null = null;
  #sinceMs: number;
  #losses = 0;
  /** Called when the machine stops answering, when a session is lost, and when it answers again. */
  on = { frozen: (): void => undefined, lost: (): void => undefined, heard: (): void => undefined };

  constructor(world: World, network: RavenNetwork, after: (ms: number, fire: () => void) => void) {
    this.#world = world;
    this.#network = network;
    this.#after = after;
    this.#sinceMs = world.time.monotonicMs;
    network.session = this;
    this.heal();
  }

  get isFlowing(): boolean {
    return this.#bootId !== null && !this.#network.isCut;
  }

  standing(): MachineStanding {
    const { removed } = this.#network;
    if (removed !== null) return { kind: 'removed', ...removed };
    return this.#bootId === null
      ? { kind: 'silent', sinceMs: this.#sinceMs, ...(this.#network.isInvited && { invited: true }) }
      : { kind: 'attached', bootId: this.#bootId };
  }

  onStanding(listener: () => void): void {
    this.#listeners.push(listener);
  }

  roundTrip(): Promise<void> {
    return this.call(null, () => undefined);
  }

  /** A call with a name has a point before and after it. */
  call<T>(name: string | null, work: () => T | Promise<T>): Promise<T> {
    if (name !== null && this.isFlowing) this.#network.point(`before ${name}`);
    if (this.#bootId === null) {
      this.#network.inVain += 1;
      return Promise.reject(new MachineSilent(RAVEN));
    }
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    const losses = this.#losses;
    const answer = (tell: () => void): void => {
      if (name !== null && this.isFlowing) this.#network.point(`after ${name}`);
      if (losses === this.#losses) this.send(() => void (this.#open.delete(reject) && tell()));
    };
    this.#open.add(reject);
    this.send(() => {
      new Promise<T>((done) => done(work())).then(
        (value) => answer(() => resolve(value)),
        (fault: unknown) => answer(() => reject(fault)),
      );
    });
    return promise;
  }

  /** In either direction. */
  send(deliver: () => void): void {
    if (this.isFlowing) deliver();
    else if (this.#bootId !== null) this.#held.push(deliver);
  }

  freeze(): void {
    if (this.isFlowing) this.on.frozen();
  }

  lose(): void {
    this.freeze();
    const wasAttached = this.#bootId !== null;
    if (wasAttached) this.#sinceMs = this.#world.time.monotonicMs;
    this.#bootId = null;
    this.#losses += 1;
    this.#held = [];
    this.on.lost();
    const open = [...this.#open];
    this.#open.clear();
    const tell = (): void => {
      for (const listener of this.#listeners) listener();
    };
    if (this.#network.removed !== null) tell();
    this.#after(0, () => {
      if (wasAttached) tell();
      for (const reject of open) reject(new MachineSilent(RAVEN));
    });
  }

  heal(): void {
    this.#after(this.#bootId === null ? ATTACH_MS : 0, () => {
      if (this.#network.isCut || this.#network.removed !== null) return;
      const isNew = this.#bootId === null;
      this.#bootId ??= this.#world.bootOf(RAVEN);
      if (isNew) for (const listener of this.#listeners) listener();
      for (const deliver of this.#held.splice(0)) this.send(deliver);
      this.on.heard();
    });
  }
}
