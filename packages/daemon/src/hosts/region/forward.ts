import { stat } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { pipeline } from 'node:stream';
import { KEY_HEADER, MEMBER_HEADER, type Status, THIS_MEMBER } from '@idunn/client';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { isEdited } from '@idunn/replication/packages';
import { CALLS, type CallName } from '@idunn/schemas/calls';
import type { FastifyReply, FastifyRequest } from 'fastify';
import { send } from '../../access/api/answer.ts';
import { fieldsOf, forwarded, patternOf, visitors, whoAsks } from '../../access/api/requester.ts';
import type { ForwardedCaller } from './caller.ts';
import { Homes, serviceOfOperation } from './homes.ts';
import type { RegionDeps, RegionMembership } from './membership.ts';
import { type PeerRequest, readFrom } from './peers.ts';
import { subjectsOf } from './subjects.ts';

const NAMES = new Map<string, CallName>(Object.entries(CALLS).map(([name, { route }]) => [route, name as CallName]));

/** The calls that this machine answers from its own view if the service's home does not answer. */
const VIEWS: ReadonlySet<CallName> = new Set(['getStatus', 'listIncidents', 'getHistory', 'getGraph', 'followEvents']);
/** The path of these calls names a machine, which may be another member. */
const OF_MACHINE: ReadonlySet<CallName> = new Set(['getMachineUsage', 'getMachineDisks']);
/** How long such a call waits for the home. A status must come quickly, most of all when a machine has died. */
const VIEW_WITHIN_MS = 5_000;

interface Destination {
  readonly member: string;
  /** The services whose home it is. Empty if the request names an id, or the member itself. */
  readonly services: readonly string[];
}

type Membership = Pick<RegionMembership, 'settings' | 'region' | 'peers' | 'view'>;

/** Sends each API request about a service of the region to its home, with the caller's identity and rights. */
export class Forwarder {
  readonly #deps: RegionDeps;
  readonly #membership: Membership;
  readonly #homes: Homes;
  /** The open requests, each with the check of whether it still follows the right member. */
  readonly #open = new Map<AbortController, () => boolean>();

  constructor(deps: RegionDeps, membership: Membership) {
    this.#deps = deps;
    this.#membership = membership;
    this.#homes = new Homes(deps, membership.region, membership.peers);
    membership.region.watch(() => {
      for (const [over, isCurrent] of this.#open) if (!isCurrent()) over.abort();
    });
  }

  /** The other member that runs a service, with the way to call it. `null` if there is none. */
  homeOf(service: string): { readonly member: string; readonly peers: Membership['peers'] } | null {
    const member = this.#homes.ofService(service);
    return member === null ? null : { member, peers: this.#membership.peers };
  }

  /** Breaks off every forwarded request, so that none keeps the daemon from stopping. */
  cut(): void {
    for (const over of this.#open.keys()) over.abort();
  }

  /** Answers a routed request from another member. Returns false if it is for this machine to answer. */
  async answer(request: FastifyRequest, reply: FastifyReply): Promise<boolean> {
    const name = NAMES.get(patternOf(request));
    if (name === undefined || reply.raw.destroyed) return false;
    const over = new AbortController();
    this.#open.set(over, () => true);
    reply.raw.once('close', () => {
      this.#open.delete(over);
      over.abort();
    });
    const to = await this.#destination(name, request, over.signal);
    if (to === null) return false;
    const { member, services } = to;
    const isView = VIEWS.has(name) && services.length > 0;
    const withdraw = isView ? this.#deps.context.machine.timers.after(VIEW_WITHIN_MS, () => over.abort()) : null;
    const opened =
      (await this.#editedHere(name, request, to)) ??
      (await this.#membership.peers.open(
        member,
        await this.#callerOf(request, to),
        onward(name, request, over.signal),
      ));
    withdraw?.();
    if (!opened.ok) {
      // Maintenance reaches the next home through the bucket.
      if (isView || name === 'setMaintenance') return false;
      // A tenant must not learn of another's service. This machine's own checks refuse such a request.
      if (services.some((one) => visitors.get(request.raw)?.sees?.(one) === false)) return false;
      void send(reply, opened);
      return true;
    }
    if (isOperator(request)) reply.raw.setHeader(MEMBER_HEADER, opened.value.headers[MEMBER_HEADER] ?? member);
    if (isView && name === 'getStatus') {
      void send(reply, this.#withOwnRegion(await readFrom<Status>(member, request.url, opened.value)));
      return true;
    }
    // A log that is followed on a former home would stay silent for ever.
    if (request.method === 'GET' && this.#open.has(over)) {
      this.#open.set(over, () => services.every((one) => this.#homes.ofService(one) === member));
    }
    this.#homes.learn(name, member, opened.value);
    relay(opened.value, request, reply);
    return true;
  }

  /**
   * Notes a permitted command that this machine is about to take. Refuses it if another member was given it, and has
   * not come forward with its receipt.
   */
  async noteCommand(name: CallName, request: FastifyRequest): Promise<Outcome<unknown>> {
    const { operationId } = fieldsOf(request.body);
    if (typeof operationId !== 'string') return ok(null);
    const own = subjectsOf(name, request).filter((one) => this.#homes.mayRunHere(one));
    const noted = await Promise.all(own.map((one) => this.#membership.region.noteOperation(one, operationId)));
    return noted.find((one) => !one.ok) ?? ok(null);
  }

  async #destination(name: CallName, request: FastifyRequest, signal: AbortSignal): Promise<Destination | null> {
    const named = isOperator(request) ? request.headers[MEMBER_HEADER] : undefined;
    if (named === THIS_MEMBER || named === this.#membership.settings.machine) return null;
    if (typeof named === 'string') return { member: named, services: [] };
    if (OF_MACHINE.has(name)) return this.#memberInPath(request);
    // A path refers to the home's disk. If the file exists here, do not forward: the home might restore a different
    // file.
    const { file, operationId } = fieldsOf(request.body);
    if (isOperator(request) && typeof file === 'string' && (await stat(file).catch(() => null))) return null;
    const subjects = subjectsOf(name, request);
    if (typeof operationId === 'string' && subjects.length === 1 && name !== 'submitBatch') {
      const [service = ''] = subjects;
      if ((await serviceOfOperation(this.#deps, operationId)) === service) return null;
      const first = forwarded.has(request.raw) ? null : await this.#homes.ofRepeat(service, operationId, signal);
      if (first !== null) return { member: first, services: [] };
    }
    if (request.method === 'POST') await this.#homes.afterMove(subjects, signal);
    if (forwarded.get(request.raw)?.mayForward === false) return null;
    const [member = null, ...others] = new Set(await Promise.all(subjects.map((one) => this.#homes.of(one, signal))));
    if (member === null || others.length > 0) return null;
    return { member, services: subjects.filter((one) => this.#homes.ofService(one) !== null) };
  }

  #memberInPath({ params, raw }: FastifyRequest): Destination | null {
    // A caller with only some services must not learn the members' names. This machine's own checks refuse it.
    if (forwarded.has(raw) || visitors.get(raw)?.sees !== undefined) return null;
    const member = this.#membership.view().machines.find(({ name }) => name === fieldsOf(params)['name'])?.name;
    return member === undefined || member === this.#membership.settings.machine ? null : { member, services: [] };
  }

  async #callerOf(request: FastifyRequest, { services }: Destination): Promise<ForwardedCaller> {
    const first = forwarded.get(request.raw);
    if (first !== undefined) return { ...first, mayForward: false };
    const { actor, tenant } = await whoAsks(this.#deps, request);
    const rights = visitors.get(request.raw)?.rights ?? 'operator';
    return { actor: `${actor}@${this.#membership.settings.machine}`, tenant, rights, mayForward: services.length > 0 };
  }

  /**
   * Refuses to forward if the binding was edited here. The home deploys its own copy, so the edit would not go live.
   */
  async #editedHere(
    name: CallName,
    request: FastifyRequest,
    { member, services }: Destination,
  ): Promise<Outcome<never> | null> {
    const { context } = this.#deps;
    const { kind } = fieldsOf(request.body);
    if (name !== 'plan' && kind !== 'up' && kind !== 'restart') return null;
    for (const service of services) {
      const file = (await context.fleet.read(service)).fleet.bindings.get(service)?.document.file;
      if (file === undefined || !(await isEdited(context, service))) continue;
      const { machine } = this.#membership.settings;
      const reason = `${file} was edited on ${machine}, but ${service} runs on ${member}, which would ignore the edit.`;
      const remedy = `Make the edit on ${member} and delete this file, or first run: idunn move ${service} ${machine}`;
      return refused(refusal('binding-differs', reason, { remedy }));
    }
    return null;
  }

  /** The region's view says which machine is "this machine". A tenant's status has none. */
  #withOwnRegion(status: Outcome<Status>): Outcome<unknown> {
    return status.ok && status.value.region ? ok({ ...status.value, region: this.#membership.view() }) : status;
  }
}

const isOperator = ({ raw, headers }: FastifyRequest): boolean => !visitors.has(raw) && !(KEY_HEADER in headers);

/** The only headers that are forwarded. A session's cookie therefore stays on its machine. */
const PASSED_HEADERS: ReadonlySet<string> = new Set(['last-event-id', KEY_HEADER]);

function onward(name: CallName, { method, url, headers, body, raw }: FastifyRequest, signal: AbortSignal): PeerRequest {
  const passed = Object.entries(headers).filter(([header]) => PASSED_HEADERS.has(header));
  const head = { path: url, headers: Object.fromEntries(passed) as Record<string, string>, signal };
  if (method === 'GET') return { ...head, method };
  const content = CALLS[name].body === 'bytes' ? { bytes: raw.iterator({ destroyOnReturn: false }) } : { body };
  return { ...head, method: 'POST', ...content };
}

function relay(answer: IncomingMessage, request: FastifyRequest, reply: FastifyReply): void {
  const { connection: _connection, 'keep-alive': _keepAlive, ...headers } = answer.headers;
  void reply.hijack();
  reply.raw.writeHead(answer.statusCode ?? 500, headers).flushHeaders();
  pipeline(answer, reply.raw, () => request.raw.resume());
}
