import { certificateIncidents } from '../decisions/checks/certificates.ts';
import type { IncidentCode } from '../model/incident-code.ts';
import type { TargetActor } from './actor.ts';
import type { EngineCore } from './core.ts';

/** First everything that runs is taken up; what an earlier engine opened is looked at before it would close. */
const FIRST_LOOK_MS = 500;
/** Files are told of when they change; that an end has come near is found by looking. */
const LOOK_AGAIN_MS = 3_600_000;
/** Faults of the proxy on one route that a person should know of. */
const REPEATED = 3;
const CODES = new Set([
  'exchange-faults-repeated',
  'route-certificate-expiring',
  'route-certificate-unusable',
] as const);

/**
 * What is amiss with each route: certificates that cannot be served or end soon, and requests that the proxy ends by
 * faults of its own, again and again.
 */
export class RouteWatch {
  readonly #core: EngineCore;
  readonly #actors: () => Iterable<TargetActor>;
  #cancelTimer: (() => void) | null = null;

  constructor(core: EngineCore, actors: () => Iterable<TargetActor>) {
    this.#core = core;
    this.#actors = actors;
  }

  start(): void {
    this.#lookIn(FIRST_LOOK_MS);
  }

  /** Looks at every route now, and again before long. */
  look(): void {
    if (this.#core.stopped) return;
    for (const actor of this.#actors()) this.lookAt(actor);
    this.#lookIn(LOOK_AGAIN_MS);
  }

  lookAt(actor: TargetActor | undefined): void {
    if (actor === undefined || this.#core.stopped) return;
    void this.#read(actor).catch((fault: unknown) => this.#core.fault(fault, actor.target));
  }

  stop(): void {
    this.#cancelTimer?.();
  }

  #lookIn(delayMs: number): void {
    this.#cancelTimer?.();
    this.#cancelTimer = this.#core.ports.timers.after(delayMs, () => this.look());
  }

  async #read({ target, record }: TargetActor): Promise<void> {
    const { ports, library, incidents } = this.#core;
    const admitted = record?.value.admitted ?? null;
    const contract = admitted === null ? null : ((await library.plan(admitted.plan))?.route ?? null);
    const served = contract === null ? null : await ports.route.read(contract.name);
    if (this.#core.stopped) return;
    // What could not be read closes nothing (I10).
    if (served?.kind === 'unknown') return incidents.report(target, new Map(), 'route', CODES);
    const { certificates = [], faults = 0 } = served?.kind === 'seen' ? served.value : {};
    const causes = new Map<IncidentCode, string>();
    for (const { code, detail } of certificateIncidents(certificates, ports.clock.wallMs())) {
      causes.set(code, [causes.get(code), detail].filter((one) => one !== undefined).join(' '));
    }
    if (faults >= REPEATED)
      causes.set('exchange-faults-repeated', `Faults of the router ended ${faults} requests lately.`);
    incidents.report(target, causes, 'route');
  }
}
