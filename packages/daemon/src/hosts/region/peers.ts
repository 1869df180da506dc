import type { IncomingMessage } from 'node:http';
import type { Requester } from '@idunn/authority';
import { type ApiRequest, answered, openRequest, readAnswer, requestOf } from '@idunn/client';
import type { RegionTraffic } from '@idunn/host';
import { type Outcome, pause, refusal, refused, type Timers } from '@idunn/kernel';
import { FORMAT_2, type SeenMember } from '@idunn/region';
import type { CallAnswer, CallName, CallRequest } from '@idunn/schemas/calls';
import { CALLER_HEADER, callerText, type ForwardedCaller, IDUNN } from './caller.ts';

/** While a request is open, the member is asked for its version this often, and has as long to answer. */
const PULSE_MS = 10_000;

export type PeerRequest = Omit<ApiRequest, 'socket'>;

interface PeerCall<Name extends CallName> {
  readonly by: Requester;
  /** The parameter of the path. */
  readonly of?: string;
  readonly query?: Readonly<Record<string, string | number | boolean | undefined>>;
  readonly body?: CallRequest<Name>;
  readonly signal?: AbortSignal | undefined;
}

interface PeersDeps extends Pick<RegionTraffic, 'dialDaemon'> {
  readonly members: () => readonly SeenMember[];
  readonly timers: Timers;
}

/** The API of the other members' daemons, reached through their routers' region port. */
export class Peers {
  readonly #deps: PeersDeps;

  constructor(deps: PeersDeps) {
    this.#deps = deps;
  }

  /** Makes a JSON call with the operator's rights. The member answers it itself. */
  async call<Name extends CallName>(
    member: string,
    name: Name,
    given: PeerCall<Name>,
  ): Promise<Outcome<CallAnswer<Name>>> {
    const request = requestOf(member, name, given);
    const opened = await this.open(member, operator(given.by), request);
    return opened.ok ? readFrom(member, request.path, opened.value) : opened;
  }

  /** Sends any request, and resolves when its response begins. The response breaks off if the member falls silent. */
  async open(member: string, caller: ForwardedCaller, request: PeerRequest): Promise<Outcome<IncomingMessage>> {
    const over = new AbortController();
    void this.#untilSilent(member, over.signal).then(() => over.abort());
    const signal = AbortSignal.any([over.signal, request.signal ?? over.signal]);
    const opened = await this.#send(member, caller, { ...request, signal });
    if (opened.ok) opened.value.once('close', () => over.abort());
    else over.abort();
    return opened;
  }

  async #send(name: string, caller: ForwardedCaller, request: PeerRequest): Promise<Outcome<IncomingMessage>> {
    const peer = this.#deps.members().find(({ member }) => member.name === name && member.wanted !== 'left');
    if (peer === undefined) return refused(refusal('member-unknown', `The region has no machine ${name}.`));
    if (peer.beat?.formats.includes(FORMAT_2) === false) {
      const reason = `${name} runs an older Idunn, which takes no commands from other machines.`;
      const remedy = `Run the command on ${name}, or upgrade Idunn there.`;
      return refused(refusal('member-too-old', reason, { remedy }));
    }
    const { address } = peer.member;
    const link = await this.#deps.dialDaemon({ member: name, address }, this.#deps.timers);
    if ('because' in link) {
      const reason = `${name} cannot be reached at ${address}: ${link.because}.`;
      const remedy =
        `Run idunn doctor on ${name}, then repeat the command. ` +
        `If you know that it is off: idunn region ended ${name}`;
      return refused(refusal('member-unreachable', reason, { remedy }));
    }
    const opened = await openRequest({
      ...request,
      socket: { name, connect: async () => answered(link.socket.resume()), whyDown: () => null },
      // Without keep-alive, the daemon would close the connection on a refused upload, and its response could be lost.
      headers: { ...request.headers, connection: 'keep-alive', [CALLER_HEADER]: callerText(caller) },
    });
    const close = (): void => void link.socket.destroy();
    if (opened.ok) opened.value.once('close', close);
    else close();
    return opened.ok ? opened : answerLost(name);
  }

  /** Resolves when a member stops answering. Neither a power cut nor a hung daemon closes the connection. */
  async #untilSilent(member: string, over: AbortSignal): Promise<void> {
    for (;;) {
      await pause(this.#deps.timers, PULSE_MS, over);
      if (over.aborted) return;
      const late = new AbortController();
      const withdraw = this.#deps.timers.after(PULSE_MS, () => late.abort());
      const pulse = await this.#send(member, operator(IDUNN), requestOf(member, 'getVersion', { signal: late.signal }));
      withdraw();
      if (!pulse.ok) return;
      pulse.value.resume();
    }
  }
}

export const operator = ({ actor, tenant }: Requester): ForwardedCaller => ({
  actor,
  tenant,
  rights: 'operator',
  mayForward: false,
});

/** The JSON of a member's response, or the refusal that it carries. */
export async function readFrom<T>(member: string, path: string, response: IncomingMessage): Promise<Outcome<T>> {
  const answer = await readAnswer<T>({ socket: member, path }, response);
  return response.complete ? (answer as Outcome<T>) : answerLost(member);
}

const answerLost = (member: string): Outcome<never> =>
  refused(refusal('member-answer-lost', `${member} did not answer, but may have carried out the request.`));
