// Decides whether a start may go on although the website's `/` fails. Without a declared health path, `/` is only
// Idunn's guess. Some apps fail there until somebody has set them up, and Compose serves them all the same.

import { type HealthContract, healthOfWebsite, type ProjectWebsite } from '@idunn/config';
import type { Clock } from '@idunn/kernel';
import type { DataLedger } from '../run/stored.ts';
import type { ActivationHost } from './context.ts';
import type { NotedAddress } from './notes.ts';

/** How long a failing `/` is retried, because an app may also fail while its database starts. */
const PATIENCE_MS = 10_000;
/** The status of an error in the app itself. A proxy that cannot reach its app answers 502, 503 or 504. */
const OWN_ERROR = 500;
/** An app that is starting may answer 503 itself. A proxy needs about 3 s to find out that an address is gone. */
const BAD_GATEWAY = { statuses: [502, 504], timeoutMs: 5_000 } as const;

export interface FrontPageHistory {
  /** Whether `/` failed at the last start; `null` before the first. */
  readonly hasFailed: boolean | null;
  /** A deployment must not break a `/` that worked. A restart may go on with a failing `/` (I9). */
  readonly isDeployment: boolean;
}

/** A website's probe during one start of the live project. */
export class FrontPage {
  /** What the probe said, if the start went on although `/` fails. */
  failure: string | null = null;
  readonly #host: { readonly probe: ActivationHost['probe']; readonly clock: Pick<Clock, 'monotonicMs'> };
  readonly #health: HealthContract;
  readonly #history: FrontPageHistory;
  #failingSinceMs: number | null = null;

  constructor(
    host: { readonly probe: ActivationHost['probe']; readonly clock: Pick<Clock, 'monotonicMs'> },
    health: HealthContract,
    history: FrontPageHistory,
  ) {
    this.#host = host;
    this.#health = health;
    this.#history = history;
  }

  async isServing(address: NotedAddress): Promise<true | string> {
    const { probe, clock } = this.#host;
    const answer = await probe(this.#health, address);
    const erring = answer === true ? null : this.#acceptingOwnError();
    if (answer === true || erring === null || (await probe(erring, address)) !== true) {
      [this.failure, this.#failingSinceMs] = [null, null];
      return answer;
    }
    this.#failingSinceMs ??= clock.monotonicMs();
    if (this.#history.hasFailed !== true && clock.monotonicMs() - this.#failingSinceMs < PATIENCE_MS) return answer;
    this.failure = answer;
    return true;
  }

  async isBadGateway(address: NotedAddress): Promise<boolean> {
    const [health, { statuses, timeoutMs }] = [this.#health, BAD_GATEWAY];
    if (health.kind !== 'attended' || health.probe.kind !== 'http') return false;
    const probe = { ...health.probe, statuses: [...statuses], body: null };
    return (await this.#host.probe({ ...health, probe, timeoutMs }, address)) === true;
  }

  /** The health check that also accepts status 500, or `null` if `/` must work. */
  #acceptingOwnError(): HealthContract | null {
    const [health, { hasFailed, isDeployment }] = [this.#health, this.#history];
    if (health.path !== null || health.kind !== 'attended' || health.probe.kind !== 'http') return null;
    if (isDeployment && hasFailed === false) return null;
    return { ...health, probe: { ...health.probe, statuses: [OWN_ERROR] } };
  }
}

/** The probes of all websites during one start of the live project. */
export class FrontPages {
  readonly #pages = new Map<string | undefined, FrontPage>();
  readonly #create: (website: ProjectWebsite) => FrontPage;

  constructor(
    host: ConstructorParameters<typeof FrontPage>[0],
    health: HealthContract,
    { hasFrontPageFailed, frontPagesFailed }: DataLedger,
    isDeployment: boolean,
  ) {
    this.#create = (website) => {
      const hasFailed = website.name === undefined ? hasFrontPageFailed : (frontPagesFailed?.[website.name] ?? null);
      return new FrontPage(host, healthOfWebsite(health, website), { hasFailed, isDeployment });
    };
  }

  of(website: ProjectWebsite): FrontPage {
    const page = this.#pages.get(website.name) ?? this.#create(website);
    this.#pages.set(website.name, page);
    return page;
  }

  /** Notes for the next start whose `/` has failed. `served` are the websites that came up. */
  noteIn(ledger: DataLedger, served: readonly ProjectWebsite[]): DataLedger {
    const hasFailed = (name: string | undefined): boolean => (this.#pages.get(name)?.failure ?? null) !== null;
    const further = served.flatMap(({ name }) => (name === undefined ? [] : [[name, hasFailed(name)] as const]));
    return {
      ...ledger,
      hasFrontPageFailed: hasFailed(undefined),
      ...(further.length > 0 && { frontPagesFailed: { ...ledger.frontPagesFailed, ...Object.fromEntries(further) } }),
    };
  }

  /** Not redacted. */
  warnings(target: string): readonly string[] {
    return [...this.#pages].flatMap(([name, { failure }]) =>
      failure === null ? [] : warningOf(target, name, failure),
    );
  }
}

function warningOf(target: string, name: string | undefined, failure: string): string {
  const [website, setting] =
    name === undefined
      ? ['website', `with idunn up ${target} --health /PATH`]
      : [`website ${name}`, `as compose.websites.${name}.health with idunn edit ${target}`];
  return (
    `The ${website} runs, but its page / fails: ${failure}. See idunn logs ${target}. ` +
    `If the app must be set up first, use idunn exec ${target} -- COMMAND. If / is no page of it, name one ${setting}`
  );
}
