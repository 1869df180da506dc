import { stat } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { pipeline } from 'node:stream';
import { KEY_HEADER, MEMBER_HEADER, type Status, THIS_MEMBER } from '@idunn/client';
import { CHECKPOINT_HEADER, KEY_ADDED_HEADER } from '@idunn/client/api';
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
/** These calls are no reason to take a static site from its silent home. A plan changes nothing. */
const NEED_NO_HOME: ReadonlySet<CallName> = new Set(['plan', 'planRollback', 'setMaintenance']);
/** The path of these calls names a machine, which may be another member. */
const MACHINE_CALLS: ReadonlySet<CallName> = new Set([
  'getMachineUsage',
  'getMachineDisks',
  'measureMachineDisks',
  'pruneMachine',
]);
/** How long a call of `VIEWS` waits for the home. A status must come quickly, above all when a machine has died. */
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
      for (const [controller, isCurrent] of this.#open) if (!isCurrent()) controller.abort();
    });
  }

  /** The other member that runs a service, with the way to call it. `null` if there is none. */
  homeOf(service: string): { readonly member: string; readonly peers: Membership['peers'] } | null {
    const member = this.#homes.ofService(service);
    return member === null ? null : { member, peers: this.#membership.peers };
  }

  /** Breaks off every forwarded request, so that none keeps the daemon from stopping. */
  cut(): void {
    for (const controller of this.#open.keys()) controller.abort();
  }

  /** Forwards a request to another member, and relays the answer. Returns false if this machine must answer it. */
  async answer(request: FastifyRequest, reply: FastifyReply): Promise<boolean> {
    const name = NAMES.get(patternOf(request));
    if (name === undefined || reply.raw.destroyed) return false;
    const controller = new AbortController();
    this.#open.set(controller, () => true);
    reply.raw.once('close', () => {
      this.#open.delete(controller);
      controller.abort();
    });

    const destination = await this.#destination(name, request, controller.signal);
    if (destination === null) return false;
    const { member, services } = destination;
    const isView = VIEWS.has(name) && services.length > 0;
    const cancelTimeout = isView
      ? this.#deps.context.machine.timers.after(VIEW_WITHIN_MS, () => controller.abort())
      : null;
    const opened =
      (await this.#editedHere(name, request, destination)) ??
      (await this.#membership.peers.open(
        member,
        await this.#callerOf(request, destination),
        toPeerRequest(name, request, controller.signal),
      ));
    cancelTimeout?.();
    if (!opened.ok) {
      // This machine can answer a view itself. It can also set maintenance, which the next home reads from the bucket.
      if (isView || name === 'setMaintenance') return false;
      // A tenant must not learn of another's service. This machine's own checks refuse such a request.
      if (services.some((service) => visitors.get(request.raw)?.sees?.(service) === false)) return false;
      void send(reply, opened);
      return true;
    }

    if (isOperator(request)) reply.raw.setHeader(MEMBER_HEADER, opened.value.headers[MEMBER_HEADER] ?? member);
    if (isView && name === 'getStatus') {
      void send(reply, this.#withOwnRegion(await readFrom<Status>(member, request.url, opened.value)));
      return true;
    }
    // Abort the stream when the service moves, because a log followed on its former home would stay silent for ever.
    if (request.method === 'GET' && this.#open.has(controller)) {
      this.#open.set(controller, () => services.every((service) => this.#homes.ofService(service) === member));
    }
    this.#homes.learn(name, member, opened.value);
    relay(opened.value, request, reply);
    return true;
  }

  /**
   * Notes the id of a permitted command that this machine is about to accept. Refuses the command if another member got
   * it earlier, and has not answered with its receipt.
   */
  async noteCommand(name: CallName, request: FastifyRequest): Promise<Outcome<unknown>> {
    const { operationId } = fieldsOf(request.body);
    if (typeof operationId !== 'string') return ok(null);
    const localServices = subjectsOf(name, request).filter((subject) => this.#homes.mayRunHere(subject));
    const noted = await Promise.all(
      localServices.map((service) => this.#membership.region.noteOperation(service, operationId)),
    );
    return noted.find((outcome) => !outcome.ok) ?? ok(null);
  }

  async #destination(name: CallName, request: FastifyRequest, signal: AbortSignal): Promise<Destination | null> {
    const namedMember = isOperator(request) ? request.headers[MEMBER_HEADER] : undefined;
    if (namedMember === THIS_MEMBER || namedMember === this.#membership.settings.machine) return null;
    if (typeof namedMember === 'string') return { member: namedMember, services: [] };
    if (MACHINE_CALLS.has(name)) return this.#memberInPath(request);
    // A path refers to the home's disk. If the file exists here, do not forward: the home might restore a different
    // file.
    const { file, operationId } = fieldsOf(request.body);
    if (isOperator(request) && typeof file === 'string' && (await stat(file).catch(() => null))) return null;

    const subjects = subjectsOf(name, request);
    if (typeof operationId === 'string' && subjects.length === 1 && name !== 'submitBatch') {
      const [service = ''] = subjects;
      if ((await serviceOfOperation(this.#deps, operationId)) === service) return null;
      const firstRecipient = forwarded.has(request.raw)
        ? null
        : await this.#homes.ofRepeat(service, operationId, signal);
      if (firstRecipient !== null) return { member: firstRecipient, services: [] };
    }

    if (request.method === 'POST' && isOperator(request) && !NEED_NO_HOME.has(name))
      await Promise.all(subjects.map((subject) => this.#homes.takeSilentSite(subject, signal)));
    if (request.method === 'POST') await this.#homes.afterMove(subjects, signal);
    if (forwarded.get(request.raw)?.mayForward === false) return null;
    const [member = null, ...others] = new Set(
      await Promise.all(subjects.map((subject) => this.#homes.of(subject, signal))),
    );
    if (member === null || others.length > 0) return null;
    return { member, services: subjects.filter((subject) => this.#homes.ofService(subject) !== null) };
  }

  #memberInPath({ params, raw }: FastifyRequest): Destination | null {
    // A caller with only some services must not learn the members' names. This machine's own checks refuse it.
    if (forwarded.has(raw) || visitors.get(raw)?.sees !== undefined) return null;
    const member = this.#membership.view().machines.find(({ name }) => name === fieldsOf(params)['name'])?.name;
    return member === undefined || member === this.#membership.settings.machine ? null : { member, services: [] };
  }

  async #callerOf(request: FastifyRequest, { services }: Destination): Promise<ForwardedCaller> {
    const originalCaller = forwarded.get(request.raw);
    if (originalCaller !== undefined) return { ...originalCaller, mayForward: false };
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

  /** Replaces the home's view of the region with ours, because it marks "this machine". A tenant's status has none. */
  #withOwnRegion(status: Outcome<Status>): Outcome<unknown> {
    return status.ok && status.value.region ? ok({ ...status.value, region: this.#membership.view() }) : status;
  }
}

const isOperator = ({ raw, headers }: FastifyRequest): boolean => !visitors.has(raw) && !(KEY_HEADER in headers);

/** The only headers that are forwarded. A session's cookie therefore stays on its machine. */
const PASSED_HEADERS: ReadonlySet<string> = new Set(['last-event-id', CHECKPOINT_HEADER, KEY_HEADER, KEY_ADDED_HEADER]);

function toPeerRequest(
  name: CallName,
  { method, url, headers, body, raw }: FastifyRequest,
  signal: AbortSignal,
): PeerRequest {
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
