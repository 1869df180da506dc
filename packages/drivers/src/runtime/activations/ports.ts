import { createServer } from 'node:net';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';

/** An inclusive range of ports on one address. */
export interface PortRange {
  readonly host: string;
  readonly fromPort: number;
  readonly toPort: number;
}

/**
 * The ports reserved for activations. A test bind is not enough to find a free port, because a program that is still
 * starting has not bound its port yet.
 */
export class Ports {
  readonly #promised = new Map<string, number>();
  readonly #kept: () => Promise<ReadonlyMap<string, number>>;
  #areKeptKnown = false;
  /** Serializes reservations, so that two callers never get the same port. */
  #pick: Promise<unknown> = Promise.resolve();

  /** `kept` returns the reservations of earlier daemons. It is called once, before the first reservation. */
  constructor(kept: () => Promise<ReadonlyMap<string, number>>) {
    this.#kept = kept;
  }

  /**
   * Reserves a free port until `forget`; returns `null` without a range. An activation minted `ahead` never gets the
   * last port, which the next deployment needs.
   */
  promise(
    activation: string,
    range: PortRange | null,
    taken: readonly number[],
    ahead = false,
  ): Promise<Outcome<number | null>> {
    if (range === null) return Promise.resolve(ok(null));
    const picked = this.#pick.then(async () => {
      await this.#learnKept();
      const given = new Set([...taken, ...this.#promised.values()]);
      const port = await pickPort(range, given);
      const further = ahead && port.ok ? await pickPort(range, given.add(port.value)) : port;
      if (!further.ok) return further;
      if (port.ok) this.#promised.set(activation, port.value);
      return port;
    });
    this.#pick = Promise.allSettled([picked]);
    return picked;
  }

  /** Restores an earlier reservation. */
  remember(activation: string, port: number): void {
    this.#promised.set(activation, port);
  }

  /** Frees the activation's port. */
  forget(activation: string): void {
    this.#promised.delete(activation);
  }

  async #learnKept(): Promise<void> {
    if (this.#areKeptKnown) return;
    for (const [activation, port] of await this.#kept()) this.remember(activation, port);
    this.#areKeptKnown = true;
  }
}

/** The first port of the range that is not reserved and can be bound now. */
async function pickPort(range: PortRange, taken: ReadonlySet<number>): Promise<Outcome<number>> {
  for (let port = range.fromPort; port <= range.toPort; port++) {
    if (!taken.has(port) && (await canBind(range.host, port))) return ok(port);
  }
  return refused(refusal('ports-exhausted', `No port of ${range.host}:${range.fromPort}-${range.toPort} is free.`));
}

function canBind(host: string, port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', () => resolve(false));
    server.listen({ host, port, exclusive: true }, () => server.close(() => resolve(true)));
  });
}
