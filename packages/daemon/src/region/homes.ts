import type { IncomingMessage } from 'node:http';
import { pause } from '@idunn/kernel';
import type { Claim, Region } from '@idunn/region';
import type { CallName } from '@idunn/schemas/calls';
import { IDUNN } from './caller.ts';
import type { RegionDeps } from './membership.ts';
import type { Peers } from './peers.ts';

/** How long a command waits for a service that is between two machines. */
const MOVE_WAIT_MS = 15_000;
const LOOK_MS = 50;
const IDS_KEPT = 4_096;
/** No id is longer, so this much of a chunk is kept for an id that continues in the next. */
const ID_LENGTH = 256;

/** The answers that give the client an id, by which its next calls go to the same member. */
const ID_IN_ANSWER: Partial<Record<CallName, RegExp>> = {
  command: /"transaction":"([^"]+)"/,
  submitBatch: /"id":"(batch:[^"]+)"/,
  exec: /"run":"([^"]+)"/,
  transferPackage: /"digest":"([^"]+)"/,
};

/** Finds the other member that runs a service, or that has the records of an id. `null` stands for this machine. */
export class Homes {
  readonly #deps: RegionDeps;
  readonly #region: Region;
  readonly #peers: Peers;
  readonly #ids = new Map<string, string>();

  constructor(deps: RegionDeps, region: Region, peers: Peers) {
    this.#deps = deps;
    this.#region = region;
    this.#peers = peers;
  }

  ofService(service: string): string | null {
    const standing = this.#claimOf(service) && this.#region.home.standing(service);
    return standing?.kind === 'elsewhere' ? standing.machine : null;
  }

  async of(subject: string, signal: AbortSignal): Promise<string | null> {
    return this.ofService(subject) ?? this.#ids.get(subject) ?? (await this.#search(subject, signal));
  }

  /** Lets a move finish, as the router does for requests. */
  async afterMove(services: readonly string[], signal: AbortSignal): Promise<void> {
    const { clock, timers } = this.#deps.context.machine;
    const untilMs = clock.monotonicMs() + MOVE_WAIT_MS;
    const isMoving = (service: string): boolean =>
      this.#claimOf(service) !== undefined &&
      this.#region.home.standing(service).kind !== 'here' &&
      this.ofService(service) === null;
    while (services.some(isMoving) && clock.monotonicMs() < untilMs && !signal.aborted) await pause(timers, LOOK_MS);
  }

  /** Notes the id in a member's answer as it passes. Call it just before the answer is piped. */
  learn(name: CallName, member: string, answer: IncomingMessage): void {
    const pattern = ID_IN_ANSWER[name];
    if (pattern === undefined || answer.statusCode !== 200) return;
    let text = '';
    const look = (chunk: Buffer): void => {
      text = text.slice(-ID_LENGTH) + chunk.toString('latin1');
      const id = pattern.exec(text)?.[1];
      if (id === undefined) return;
      answer.off('data', look);
      this.#note(id, member);
    };
    answer.on('data', look);
  }

  /** This machine's own service hides a service of the region that has the same name. */
  #claimOf(service: string): Claim | undefined {
    const own = this.#deps.context.fleet.last.fleet.bindings.get(service)?.binding;
    if (own !== undefined && own.region === undefined) return undefined;
    return this.#region.claims().find((claim) => claim.service === service && claim.wanted !== 'removed');
  }

  #note(id: string, member: string): void {
    this.#ids.set(id, member);
    for (const oldest of this.#ids.keys()) {
      if (this.#ids.size <= IDS_KEPT) break;
      this.#ids.delete(oldest);
    }
  }

  /** A transaction or batch stays on the member that ran it. Only those of the region's services are found. */
  async #search(id: string, signal: AbortSignal): Promise<string | null> {
    const { engine } = this.#deps;
    const isBatch = id.startsWith('batch:');
    if (!isBatch && !/^tx-[\da-f]{32}$/.test(id)) return null;
    if ((await (isBatch ? engine.batches.read(id) : engine.transaction(id))) !== null) return null;
    const { machine, machines } = this.#region.view();
    const found = Promise.withResolvers<string | null>();
    const asked = machines
      .filter(({ name, state }) => name !== machine && state !== 'ended')
      .map(async ({ name }) => {
        const kept = await this.#peers.call(name, isBatch ? 'getBatch' : 'getTransaction', {
          by: IDUNN,
          of: id,
          signal,
        });
        if (!kept.ok) return;
        const about = 'targets' in kept.value ? kept.value.targets : [kept.value];
        if (about.some(({ target }) => this.#claimOf(target) === undefined)) return;
        this.#note(id, name);
        found.resolve(name);
      });
    return Promise.race([found.promise, Promise.all(asked).then(() => null)]);
  }
}
