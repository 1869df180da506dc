import type { IncomingMessage } from 'node:http';
import { createInterface } from 'node:readline';
import { decodeJson, within } from '@idunn/kernel';
import type { Region } from '@idunn/region';
import type { CallName } from '@idunn/schemas/calls';
import { fieldsOf } from '../../access/api/requester.ts';
import { readRecord } from '../../core/records.ts';
import { IDUNN } from './caller.ts';
import type { RegionDeps } from './membership.ts';
import type { Peers } from './peers.ts';
import { isShared } from './restrictions/own.ts';
import { until } from './until.ts';

/** How long a command waits for a service that is between two machines. */
const MOVE_WAIT_MS = 15_000;
/** A member that is down delays a command by this much at most. */
const REPEAT_SEARCH_MS = 3_000;
/** How long a command waits for a static site whose home is silent: until it may be taken, and for its arrival. */
const TAKE_WAIT_MS = 45_000;
const IDS_KEPT = 4_096;

/** For each call, the field of its answer that holds an id. Later calls with that id must go to the same member. */
const ID_FIELDS: Partial<Record<CallName, string>> = {
  command: 'transaction',
  submitBatch: 'id',
  exec: 'run',
  transferPackage: 'digest',
};

export const serviceOfOperation = async ({ context }: RegionDeps, operationId: string): Promise<string | null> =>
  (await readRecord(context.store, 'operation', operationId))?.target ?? null;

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
    const standing = this.#isShared(service) ? this.#region.home.standing(service) : null;
    return standing?.kind === 'elsewhere' ? standing.machine : null;
  }

  /** Whether this is a service of the region, or is about to become one, that no other member runs. */
  mayRunHere(service: string): boolean {
    const isBound = this.#deps.context.fleet.last.fleet.bindings.get(service)?.binding.region !== undefined;
    return isBound && this.#region.home.standing(service).kind !== 'elsewhere';
  }

  async of(subject: string, signal: AbortSignal): Promise<string | null> {
    return this.ofService(subject) ?? this.#ids.get(subject) ?? (await this.#search(subject, signal));
  }

  /**
   * Finds the other member that has already accepted this command, if it answers in time. A repeat must go there,
   * because a receipt does not move with its service (I12).
   */
  async ofRepeat(service: string, operationId: string, signal: AbortSignal): Promise<string | null> {
    if (!this.#isShared(service)) return null;
    const body = { action: 'find-operation', operationId } as const;
    const search = this.#firstMember(async (member) => {
      const answer = await this.#peers.call(member, 'askRegion', { by: IDUNN, body, signal });
      return answer.ok && fieldsOf(answer.value)['subject'] === service;
    });
    return (await within(this.#deps.context.machine.timers, REPEAT_SEARCH_MS, search)) === 'late' ? null : search;
  }

  /** Waits, for a limited time, until none of the services is between two machines. The router does so for requests. */
  afterMove(services: readonly string[], signal: AbortSignal): Promise<void> {
    const isMoving = (one: string): boolean =>
      this.#isShared(one) && this.#region.home.standing(one).kind !== 'here' && this.ofService(one) === null;
    return until(this.#deps.context.machine, MOVE_WAIT_MS, () => signal.aborted || !services.some(isMoving));
  }

  /** Brings a static site to this machine if its home is silent, so that an operator can change it without a proof. */
  async takeSilentSite(service: string, signal: AbortSignal): Promise<void> {
    const claim = this.#region.claims().find((one) => one.service === service);
    const home = claim?.needs.isSite && claim.wanted !== 'held' ? this.ofService(service) : null;
    const isSilent = (): boolean =>
      this.ofService(service) === home &&
      this.#region.view().machines.some(({ name, state }) => name === home && state === 'silent');
    if (home === null || !isSilent() || this.#region.view().bucket.problem !== null) return;
    this.#region.askForSite(service);
    await until(this.#deps.context.machine, TAKE_WAIT_MS, () => signal.aborted || !isSilent());
  }

  /**
   * Reads the id from a forwarded answer, and remembers which member gave it. Call it just before piping the answer.
   */
  learn(name: CallName, member: string, answer: IncomingMessage): void {
    const field = ID_FIELDS[name];
    if (field === undefined || answer.statusCode !== 200) return;
    const lines = createInterface(answer).on('error', () => undefined);
    lines.on('line', (line) => {
      const json = decodeJson(line);
      const id = 'value' in json && fieldsOf(json.value)[field];
      if (typeof id !== 'string') return;
      lines.removeAllListeners('line');
      this.#note(id, member);
    });
  }

  #isShared(service: string): boolean {
    return this.#region.claims().some((claim) => claim.service === service && isShared(this.#deps.context, claim));
  }

  #note(id: string, member: string): void {
    this.#ids.set(id, member);
    for (const oldest of this.#ids.keys()) {
      if (this.#ids.size <= IDS_KEPT) break;
      this.#ids.delete(oldest);
    }
  }

  /**
   * Asks the other members for a transaction or batch, whose records stay on the member that ran it. It is found only
   * if it is about services of the region.
   */
  async #search(id: string, signal: AbortSignal): Promise<string | null> {
    const { engine } = this.#deps;
    const isBatch = id.startsWith('batch:');
    if (!isBatch && !/^tx-[\da-f]{32}$/.test(id)) return null;
    if ((await (isBatch ? engine.batches.read(id) : engine.transaction(id))) !== null) return null;
    const member = await this.#firstMember(async (name) => {
      const kept = await this.#peers.call(name, isBatch ? 'getBatch' : 'getTransaction', { by: IDUNN, of: id, signal });
      if (!kept.ok) return false;
      const entries = 'targets' in kept.value ? kept.value.targets : [kept.value];
      return entries.every(({ target }) => this.#isShared(target));
    });
    if (member !== null) this.#note(id, member);
    return member;
  }

  /** Asks all other members at once, and waits only for the first that says yes. */
  #firstMember(has: (member: string) => Promise<boolean>): Promise<string | null> {
    const { machine, machines } = this.#region.view();
    const firstYes = Promise.withResolvers<string>();
    const calls = machines
      .filter(({ name, state }) => name !== machine && state !== 'ended')
      .map(async ({ name }) => (await has(name)) && firstYes.resolve(name));
    return Promise.race([firstYes.promise, Promise.all(calls).then(() => null)]);
  }
}
