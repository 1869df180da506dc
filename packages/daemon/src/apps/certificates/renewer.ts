import { MachineSilent } from '@idunn/authority';
import type { AcmeAuthority, RoutedWebsite } from '@idunn/config';
import {
  type IssuedCertificate,
  type NameRecord,
  type OrderFailure,
  type OrderFault,
  wildcardOver,
} from '@idunn/drivers';
import type { CertificatePort } from '@idunn/host';
import { type Clock, messageOf, RoundLoop, type Timers } from '@idunn/kernel';
import { coverageOf } from './coverage.ts';
import { type OrderSchedule, scheduleOf } from './schedule.ts';

/** The longest wait between two checks. Timers are monotonic, and would not notice a jump of the wall clock. */
const LOOK_AGAIN_MS = 600_000;
const AFTER_FAULT_MS = 10_000;

/** A website that may need certificates. A wildcard is treated as one, without an address to listen on. */
export type CertifiedRoute = Pick<RoutedWebsite, 'names' | 'tls' | 'redirect'> & Partial<Pick<RoutedWebsite, 'listen'>>;

export interface KeeperDeps {
  /** Each call throws `MachineSilent` while the machine is silent. */
  readonly acme: Pick<CertificatePort, 'read' | 'order' | 'noteFailure'> & { close?(): void };
  /** The certificate authority, from the last reading of `fleet.toml`. */
  readonly authority: () => AcmeAuthority | null;
  /** The websites of a target's admitted release. */
  readonly websitesOf: (target: string) => Promise<readonly CertifiedRoute[]>;
  /** Makes the router read the files again, and answers whether it did. */
  readonly reload: () => Promise<boolean>;
  /** Reports why a target's certificates cannot be obtained. `null` clears the report. */
  readonly report: (target: string, detail: string | null) => void;
  /** Describes a route's address, for an operator whose DNS record points elsewhere. */
  readonly whereIs: (route: CertifiedRoute) => string | Promise<string>;
  /** The wildcards that may cover this machine's names. */
  readonly wildcards?: {
    look(): Promise<readonly KeptName[]>;
    /** Stores the wildcard's certificate as that of the name, and returns whether it did. */
    copy(wildcard: string, name: string): Promise<boolean>;
  };
  readonly orderEnded?: () => void;
  readonly clock: Pick<Clock, 'wallMs'>;
  readonly timers: Timers;
  readonly log: (text: string) => void;
}

export interface KeptName extends OrderSchedule {
  readonly name: string;
  readonly targets: readonly string[];
  readonly route: CertifiedRoute;
  readonly certificate: IssuedCertificate | null;
  /** An order for this name is running or queued. */
  readonly isOrdering: boolean;
  /** The wildcard that covers this name. The certificate, the schedule and the failure are then the wildcard's. */
  readonly wildcard?: string;
}

/** Keeps a certificate for each name that an admitted route of one machine asks for, with one order at a time. */
export class CertificateKeeper {
  readonly #deps: KeeperDeps;
  /** By target, the websites that use ACME. */
  readonly #routes = new Map<string, readonly CertifiedRoute[]>();
  /** The targets whose route must be read again. The value is true if an operator has just deployed the target. */
  readonly #changed = new Map<string, boolean>();
  /** The names for which an operator's renewal or deployment has requested an order. */
  readonly #asked = new Set<string>();
  /** Failures that could not be written to a full disk. Forgetting them would retry the CA without back-off. */
  readonly #unwritten = new Map<string, OrderFailure>();
  #order: { readonly name: string; readonly ended: Promise<void> } | null = null;
  /** Initially true, because the last daemon may have died between storing a certificate and reloading the proxy. */
  #mustReload = true;
  #turn: Promise<unknown> = Promise.resolve();
  /** A round only queues a call of `look`, which must not overlap with the end of an order. `look` sets the timer. */
  readonly #loop: RoundLoop;

  constructor(deps: KeeperDeps) {
    this.#deps = deps;
    this.#loop = new RoundLoop(deps.timers, () => {
      void this.look().catch(() => undefined);
      return null;
    });
  }

  /** Reloads these targets' admitted routes. An operator's deployment skips the back-off of a failing name. */
  follow(targets: readonly string[], isDeployed: boolean): void {
    for (const target of targets) this.#changed.set(target, isDeployed || this.#changed.get(target) === true);
    void this.#loop.run();
  }

  /** Starts due orders, and returns the state of every name. The name in `renew` is due at once. */
  look(renew?: string): Promise<readonly KeptName[]> {
    return this.#inTurn(() => this.#look(renew));
  }

  async stop(): Promise<void> {
    void this.#loop.stop();
    await this.#turn;
    this.#deps.acme.close?.();
    await this.#order?.ended;
  }

  #inTurn<T>(work: () => Promise<T>): Promise<T> {
    const done = this.#turn.then(work);
    this.#turn = done.catch((fault: unknown) => {
      if (!(fault instanceof MachineSilent)) this.#deps.log(`the certificates could not be read: ${String(fault)}`);
      this.#loop.runIn(AFTER_FAULT_MS);
    });
    return done;
  }

  async #look(renew: string | undefined): Promise<readonly KeptName[]> {
    const { clock, report, reload } = this.#deps;
    await this.#readRoutes();
    const names = new Set([...this.#routes.values()].flat().flatMap((route) => route.names));
    if (renew !== undefined && this.#order?.name !== renew) this.#asked.add(renew);
    for (const name of this.#asked) if (!names.has(name)) this.#asked.delete(name);
    this.#loop.runIn(null);
    if (names.size === 0) return [];

    const wildcards = (await this.#deps.wildcards?.look()) ?? [];
    const states: KeptName[] = [];
    for (const name of [...names].toSorted()) states.push(await this.#cover(await this.#read(name), wildcards));
    if (this.#mustReload) this.#mustReload = !(await reload());

    for (const target of this.#routes.keys()) {
      const failing = states.filter(({ targets, isIncident }) => isIncident && targets.includes(target));
      report(target, failing.length === 0 ? null : failing.map(incidentText).join(' '));
    }

    const due = states.filter(({ isOrdering, wildcard }) => isOrdering && wildcard === undefined);
    // A name without a valid certificate goes first, and otherwise the name that has been due longest.
    const next = due.find(({ isValid }) => !isValid) ?? due.toSorted((a, b) => a.atMs - b.atMs)[0];
    if (next !== undefined && this.#order === null && !this.#loop.stopped.aborted) this.#begin(next);

    const waits = states.flatMap(({ atMs, isOrdering }) => (isOrdering ? [] : [atMs - clock.wallMs()]));
    this.#loop.runIn(Math.max(1, Math.min(this.#mustReload ? AFTER_FAULT_MS : LOOK_AGAIN_MS, ...waits)));
    return states;
  }

  async #readRoutes(): Promise<void> {
    for (const [target, isDeployed] of this.#changed) {
      this.#changed.delete(target);
      const websites = await this.#deps.websitesOf(target).catch((fault: unknown) => {
        this.#changed.set(target, isDeployed);
        throw fault;
      });
      const certified = websites.filter(({ tls }) => tls?.acme === true);
      if (certified.length === 0) {
        if (this.#routes.delete(target)) this.#deps.report(target, null);
        continue;
      }
      this.#routes.set(target, certified);
      for (const name of isDeployed ? certified.flatMap(({ names }) => names) : []) {
        if (this.#order?.name !== name && (await this.#read(name)).isIncident) this.#asked.add(name);
      }
    }
  }

  async #read(name: string): Promise<KeptName> {
    const { acme, authority, clock } = this.#deps;
    const { certificate, failure, openOrder } = await acme
      .read(name)
      .catch((fault: unknown) => this.#unreadable(fault));
    const hasName = ({ names }: CertifiedRoute): boolean => names.includes(name);
    const routes = [...this.#routes].filter(([, websites]) => websites.some(hasName));
    const named = routes.flatMap(([, websites]) => websites.filter(hasName));
    const route = named.find(({ redirect }) => redirect !== null) ?? named[0];
    if (route === undefined) throw new TypeError(`no route has the name ${name}`);
    const facts = {
      certificate,
      openOrder,
      failure: this.#unwritten.get(name) ?? failure,
      directory: authority()?.directory ?? '',
      hasRedirect: route.redirect !== null,
      isAsked: this.#asked.has(name),
    };
    const nowMs = clock.wallMs();
    const schedule = scheduleOf(facts, nowMs);
    // Drop a requested renewal that the CA's Retry-After forbids.
    if (schedule.atMs > nowMs) this.#asked.delete(name);
    const isOrdering = this.#order?.name === name || schedule.atMs <= nowMs;
    return { ...schedule, name, targets: routes.map(([target]) => target).toSorted(), route, certificate, isOrdering };
  }

  /** Copies the covering wildcard's certificate to a name. If the copy fails, the name orders its own certificate. */
  async #cover(state: KeptName, wildcards: readonly KeptName[]): Promise<KeptName> {
    const { name, targets, route } = state;
    const wildcard = wildcards.find((candidate) => candidate.name === wildcardOver(name));
    if (wildcard === undefined || this.#order?.name === name) return state;
    const coverage = coverageOf(wildcard, state.certificate, this.#deps.clock.wallMs());
    if (coverage === 'own' || (coverage === 'copy' && !(await this.#copy(wildcard.name, name)))) return state;
    this.#asked.delete(name);
    // The wildcard has one incident for all of its names.
    return { ...wildcard, name, targets, route, wildcard: wildcard.name, isIncident: false };
  }

  async #copy(wildcard: string, name: string): Promise<boolean> {
    this.#mustReload = true;
    try {
      return (await this.#deps.wildcards?.copy(wildcard, name)) === true;
    } catch (fault) {
      if (fault instanceof MachineSilent) throw fault;
      this.#deps.log(`${name} did not get the certificate of ${wildcard}: ${String(fault)}`);
      return false;
    }
  }

  /** An unreadable certificate may be valid, so none is ordered (I10). Other names are unaffected. */
  #unreadable(fault: unknown): NameRecord {
    if (fault instanceof MachineSilent) throw fault;
    const atMs = this.#deps.clock.wallMs();
    const directory = this.#deps.authority()?.directory ?? '';
    const reason = `Its files cannot be read: ${messageOf(fault)}.`;
    const failure = { code: 'certificate-not-stored', reason, directory, atMs, count: 1 } as const;
    return { certificate: null, openOrder: null, failure: { ...failure, notBeforeMs: atMs + AFTER_FAULT_MS } };
  }

  #begin(state: KeptName): void {
    const { acme, authority } = this.#deps;
    const { name, challenges } = state;
    const issuer = authority();
    this.#asked.delete(name);
    const answer =
      issuer === null ? Promise.resolve(NO_AUTHORITY) : acme.order({ authority: issuer, name, challenges });
    const ended = answer.catch(resultFromFault).then((result) =>
      // Serialized with `look`, which could otherwise see the old files and no running order.
      this.#inTurn(async () => {
        this.#order = null;
        if (result.kind === 'fault') await this.#failed(state, result, issuer?.directory ?? '');
        if (result.kind === 'issued') this.#issued(name);
        if (result.kind === 'silent') this.#mustReload = true;
        void this.#loop.run();
        this.#deps.orderEnded?.();
      }),
    );
    this.#order = { name, ended };
  }

  #issued(name: string): void {
    this.#unwritten.delete(name);
    this.#mustReload = true;
    this.#deps.log(`a certificate for ${name} was issued`);
  }

  async #failed(
    { name, route, failure: previousFailure }: KeptName,
    fault: OrderFault,
    directory: string,
  ): Promise<void> {
    const { acme, clock, whereIs, log } = this.#deps;
    const { code, notBeforeMs } = fault;
    const reason = code === 'certificate-name-unproven' ? `${fault.reason} ${await whereIs(route)}` : fault.reason;
    const failure = {
      code,
      reason,
      notBeforeMs,
      directory,
      atMs: clock.wallMs(),
      count: (previousFailure?.count ?? 0) + 1,
    };
    log(`the order for ${name} failed: ${reason}`);
    await acme.noteFailure(name, failure).then(
      () => this.#unwritten.delete(name),
      () => this.#unwritten.set(name, failure),
    );
  }
}

/** An order on a silent machine may go on there. The next reading shows how it ended. */
function resultFromFault(fault: unknown) {
  if (fault instanceof MachineSilent) return { kind: 'silent' } as const;
  const reason = messageOf(fault);
  return { kind: 'fault', code: 'certificate-refused', reason, notBeforeMs: null } as const;
}

const NO_AUTHORITY = {
  kind: 'fault',
  code: 'acme-not-configured',
  reason: 'fleet.toml has no [acme] any more.',
  notBeforeMs: null,
} as const;

export function incidentText({ name, certificate, failure }: KeptName): string {
  const until = certificate === null ? null : new Date(certificate.expiresAtMs).toISOString();
  const summary =
    until === null ? `${name} has no certificate` : `The certificate of ${name} (until ${until}) is not renewed`;
  return `${summary}: ${failure?.reason}`;
}
