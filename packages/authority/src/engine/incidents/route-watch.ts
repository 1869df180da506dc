import { certificateIncidents } from '../../decisions/checks/certificates.ts';
import { needsProxyOrFirewall, ROUTE_TROUBLES, routeTroubles } from '../../decisions/checks/route-troubles.ts';
import type { IncidentCode } from '../../model/incident-code.ts';
import { isFurther } from '../../model/replica-name.ts';
import { machineFor } from '../../ports/engine-ports.ts';
import { servedSite } from '../../records/target.ts';
import type { TargetActor } from '../actor/actor.ts';
import type { EngineCore } from '../core.ts';

/** The first check comes after the engine has adopted what runs, but before an earlier incident would close. */
const FIRST_LOOK_MS = 500;
/** The interval for checking all routes. It is needed because a certificate that nears its expiry sends no event. */
const LOOK_AGAIN_MS = 3_600_000;
/** How often a route in the operator's proxy or firewall is read. */
const POLL_MS = 3_000;
/** Number of proxy faults on one route that opens an incident. */
const REPEATED = 3;
const CODES = new Set([
  'exchange-faults-repeated',
  'route-certificate-expiring',
  'route-certificate-unusable',
] as const);

/**
 * Opens the incidents of each route: a certificate that is unusable or expires soon, repeated faults of the proxy, and
 * trouble with the operator's proxy or firewall.
 */
export class RouteWatch {
  readonly #core: EngineCore;
  readonly #actors: () => Iterable<TargetActor>;
  readonly #polls = new Map<string, () => void>();
  #cancelTimer: (() => void) | null = null;

  constructor(core: EngineCore, actors: () => Iterable<TargetActor>) {
    this.#core = core;
    this.#actors = actors;
  }

  start(): void {
    this.#lookIn(FIRST_LOOK_MS);
  }

  /** Checks every route now and schedules the next check. */
  look(): void {
    if (this.#core.stopped) return;
    for (const actor of this.#actors()) this.lookAt(actor);
    this.#lookIn(LOOK_AGAIN_MS);
  }

  lookAt(actor: TargetActor | undefined): void {
    if (actor === undefined || this.#core.stopped || isFurther(actor.target)) return;
    void this.#read(actor).catch((fault: unknown) => this.#core.fault(fault, actor.target));
  }

  stop(): void {
    this.#cancelTimer?.();
    for (const cancel of this.#polls.values()) cancel();
  }

  #lookIn(delayMs: number): void {
    this.#cancelTimer?.();
    this.#cancelTimer = this.#core.ports.timers.after(delayMs, () => this.look());
  }

  #poll(actor: TargetActor, isPolled: boolean): void {
    this.#polls.get(actor.target)?.();
    this.#polls.delete(actor.target);
    if (!isPolled || this.#core.stopped) return;
    this.#polls.set(
      actor.target,
      this.#core.ports.timers.after(POLL_MS, () => this.lookAt(actor)),
    );
  }

  async #read(actor: TargetActor): Promise<void> {
    const { target, record } = actor;
    const { ports, library, incidents, machines } = this.#core;
    const admitted = record === null ? null : (record.value.admitted ?? servedSite(record.value));
    const contract = admitted === null ? null : ((await library.anyPlan(admitted.plan))?.route ?? null);
    const isPolled = contract !== null && needsProxyOrFirewall(contract);
    // The engine calls `lookAt` again when the machine is back.
    if (contract !== null && machines?.of(target)?.isResponsive === false) return;
    const { route } = machineFor(ports, target);
    const served =
      contract === null ? null : await route.read(contract.name).finally(() => this.#poll(actor, isPolled));
    if (this.#core.stopped) return;
    const troubles = contract === null || served === null ? [] : routeTroubles(contract, served);
    const causes = new Map<IncidentCode, string>(troubles.map(({ code, detail }) => [code, detail]));
    // A failed read closes no incident (I10).
    const unsure = new Set([...CODES, ...(isPolled ? ROUTE_TROUBLES.filter((code) => !causes.has(code)) : [])]);
    if (served?.kind === 'unknown') return incidents.report(target, causes, 'route', unsure);
    const { certificates = [], faults = 0 } = served?.kind === 'seen' ? served.value : {};
    for (const { code, detail } of certificateIncidents(certificates, ports.clock.wallMs())) {
      causes.set(code, [causes.get(code), detail].filter((one) => one !== undefined).join(' '));
    }
    if (faults >= REPEATED)
      causes.set('exchange-faults-repeated', `Faults of the router ended ${faults} requests lately.`);
    incidents.report(target, causes, 'route');
  }
}
