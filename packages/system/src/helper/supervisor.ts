import type { LinkPort, LinkStanding } from '@idunn/authority';
import { type Code, type Outcome, ok, type Refusal, refusal, refused, type Timers } from '@idunn/kernel';
import { type ControlLink, type HelperLaunch, type HelperProtocol, startHelper } from '@idunn/kernel/helper';
import type { Hung } from './hung.ts';

/** The greeting that every helper sends. */
export interface HelperHello {
  readonly pid: number;
  /** The digest of the installation that it was started from, as passed on its command line. */
  readonly build: string;
}

interface SupervisedProtocol extends HelperProtocol {
  readonly answers: { readonly hello: HelperHello };
}

export interface SupervisorOptions<P extends SupervisedProtocol> {
  readonly link: ControlLink<P>;
  readonly launch: HelperLaunch;
  readonly codes: { readonly unreachable: Code; readonly alreadyRunning: Code };
  /**
   * Asks an outdated helper to exit, so that the installed build can replace it. Omitted for a helper that is never
   * replaced.
   */
  readonly replace?: (hello: P['answers']['hello']) => Promise<'asked' | 'stays'>;
  readonly hung: Hung;
  readonly timers: Timers;
}

const RECONNECT_MS = { first: 5, most: 1_000 };
/**
 * Polling for a helper that another process is starting, or that is exiting: the interval and the number of attempts.
 */
const ELSEWHERE = { everyMs: 20, times: 250 };
/** How many greetings must time out in one attempt before the helper counts as hung. */
const MUTE_TIMES = 5;
/** The longest that `look` waits. */
const LOOK_MS = 2_000;

/** Keeps one helper running: finds or starts it, and restarts it at once whenever it dies. */
export class HelperSupervisor<P extends SupervisedProtocol> implements LinkPort {
  readonly #options: SupervisorOptions<P>;
  #ensuring: Promise<Outcome<P['answers']['hello']>> | null = null;
  #kept = false;
  /** The pid of the last helper that replied or was found hung. */
  #pid: number | null = null;
  #reviving = false;
  /** Why the link is down, after it was lost or an attempt failed. */
  #loss: string | null = null;
  /** Whether the helper never replied during the last attempt. */
  #hangs = false;
  /** An outdated helper is making way for its successor. That is no loss, unless the attempt fails. */
  #isReplacing = false;
  readonly #listeners: (() => void)[] = [];

  constructor(options: SupervisorOptions<P>) {
    this.#options = options;
  }

  /** Connects to the helper, starting it when none runs, and from then on keeps it. Concurrent calls share one try. */
  ensure(): Promise<Outcome<P['answers']['hello']>> {
    this.#kept = true;
    return this.#attempt();
  }

  /** Keeps retrying in the background after a failed `ensure`. */
  goOn(): void {
    void this.#revive();
  }

  /** Like `ensure`, but gives up waiting after a short time while the attempt continues. For status queries. */
  async look(): Promise<Outcome<P['answers']['hello']>> {
    const { timers, codes, launch } = this.#options;
    const late = Promise.withResolvers<Outcome<never>>();
    const withdraw = timers.after(LOOK_MS, () => {
      const because = this.#loss ?? `Idunn is still looking for the ${launch.name}.`;
      late.resolve(refused(refusal(codes.unreachable, because)));
    });
    return Promise.race([this.ensure(), late.promise]).finally(withdraw);
  }

  /** The link went down. */
  lost(): void {
    const { link, launch } = this.#options;
    const gone = `The ${launch.name} has gone.`;
    this.#stands(link.isMute ? this.#hanging(`The ${launch.name} does not answer any more.`) : gone);
    void this.#revive();
  }

  letGo(): void {
    this.#kept = false;
  }

  standing(): LinkStanding {
    if (this.#options.link.hello !== null) return { kind: 'up' };
    if (this.#loss !== null && !this.#isReplacing) return { kind: 'down', because: this.#loss };
    return { kind: this.#ensuring === null ? 'untried' : 'trying' };
  }

  onStanding(listener: () => void): void {
    this.#listeners.push(listener);
  }

  #stands(loss: string | null): void {
    this.#loss = loss;
    for (const tell of this.#listeners) tell();
  }

  /** Adds the pid to the message about a helper that may be hung. */
  #hanging(because: string): string {
    const isNamed = this.#options.link.isMute && this.#pid !== null;
    return isNamed ? `${because} It runs as process ${this.#pid}.` : because;
  }

  #attempt(): Promise<Outcome<P['answers']['hello']>> {
    this.#ensuring ??= this.#reach()
      .then(async (answered) => {
        if (answered.ok) this.#pid = answered.value.pid;
        const reached = answered.ok ? answered : refused(await this.#withHung(answered.refusal));
        this.#stands(reached.ok ? null : reached.refusal.reason);
        return reached;
      })
      .finally(() => {
        this.#ensuring = null;
        if (!this.#kept) this.#options.link.close(); // It was let go while it was looked for.
      });
    return this.#ensuring;
  }

  /** A hung helper blocks its successor. Kills it if that is harmless, and otherwise names its pid for the operator. */
  async #withHung(refusal: Refusal): Promise<Refusal> {
    const { hung } = this.#options;
    const one = this.#hangs ? await hung.find() : null;
    this.#pid = one?.pid ?? this.#pid;
    if (one === null || hung.end === undefined) return { ...refusal, reason: this.#hanging(refusal.reason) };
    hung.end(one);
    return { ...refusal, reason: `${refusal.reason} Process ${one.pid} hung and is ended; another is started.` };
  }

  async #reach(): Promise<Outcome<P['answers']['hello']>> {
    const { link, replace } = this.#options;
    const reached = await this.#reachAny();
    if (!reached.ok || replace === undefined) return reached;
    this.#isReplacing = true;
    try {
      if ((await replace(reached.value)) === 'stays') return reached;
      for (let attempt = 0; attempt < ELSEWHERE.times && link.hello !== null; attempt++) await this.#pause();
      link.close();
      return await this.#reachAny();
    } finally {
      this.#isReplacing = false;
    }
  }

  async #reachAny(): Promise<Outcome<P['answers']['hello']>> {
    const { link, launch, codes, timers } = this.#options;
    this.#hangs = false;
    const running = await link.connect();
    if (running.ok || running.refusal.code !== codes.unreachable) return running;
    // Do not start another while one hangs, because it could not take the socket.
    const started = link.isMute ? null : await startHelper(launch, timers);
    if (started?.ok) return link.connect();
    if (started !== null && started.refusal.code !== codes.alreadyRunning) return started;
    for (let attempt = 0, mute = 0; attempt < ELSEWHERE.times && mute < MUTE_TIMES; attempt++) {
      const elsewhere = await link.connect();
      if (elsewhere.ok || elsewhere.refusal.code !== codes.unreachable) return elsewhere;
      if (link.isMute) mute += 1;
      this.#hangs = mute === MUTE_TIMES;
      await this.#pause();
    }
    return running;
  }

  #pause(ms = ELSEWHERE.everyMs): Promise<void> {
    return new Promise((resolve) => void this.#options.timers.after(ms, resolve));
  }

  /** Retries until the link is up. One attempt is not enough, because the link may go down just as it ends. */
  async #revive(): Promise<void> {
    if (this.#reviving) return;
    this.#reviving = true;
    for (let waitMs = RECONNECT_MS.first; this.#kept; waitMs = Math.min(waitMs * 2, RECONNECT_MS.most)) {
      await this.#attempt();
      if (this.#options.link.hello !== null) break;
      await this.#pause(waitMs);
    }
    this.#reviving = false;
  }
}

/** Adds to the greeting whether the helper runs another build than the installed one. */
export const withOutdated = <H extends HelperHello>(
  reached: Outcome<H>,
  build: string,
): Outcome<H & { readonly outdated: boolean }> =>
  reached.ok ? ok({ ...reached.value, outdated: reached.value.build !== build }) : reached;
