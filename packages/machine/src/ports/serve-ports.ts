import type { Socket } from 'node:net';
import { type Clock, digestBytes, type Json, type Refusal, refusal, type Timers } from '@idunn/kernel';
import { asAwaited, withCopyProgress } from '@idunn/kernel/helper';
import type { CallDeps, Callee, PortCall, Welcome } from '../connection.ts';
import type { AgentPorts } from './agent-ports.ts';
import { AWAITED, CALLS, type CarriedPorts, PART_BYTES, readsOf } from './calls.ts';
import { serveChanges } from './changes-calls.ts';
import { readStrictly } from './common-shapes.ts';
import type { AgentEvent } from './events.ts';
import { serveExec } from './exec-calls.ts';
import { serveLooks } from './look-calls.ts';
import { createSharedWork, createTurns } from './order.ts';
import { batchProgress } from './progress.ts';
import { createRelayInlet } from './relay.ts';
import { COLLECT_LIMIT } from './release-calls.ts';
import { createReporter } from './reporter.ts';
import type { CallSubject } from './row.ts';
import { serveBackups } from './state-calls.ts';
import { serveStreams } from './streams.ts';
import { serveAccessLog } from './traffic-calls.ts';
import { serveTransfers } from './transfer-calls.ts';

export interface ServeOptions {
  readonly clock: Clock;
  readonly timers: Timers;
  /** Runs before every call. If it returns a refusal, that is the reply and the call does not run. */
  readonly authorize?: (call: CallSubject & { readonly method: string }) => Refusal | null | Promise<Refusal | null>;
  readonly welcomed?: (welcome: Welcome) => void;
}

export interface ServedPorts extends Callee {
  /** Accepts a connection on the socket that programs and the attendant treat as the observer's. */
  readonly acceptPresence: (socket: Socket) => void;
  close(): void;
}

/** The limit on large results that wait for the daemon to fetch them. */
const LONG_ANSWERS_LIMIT = 16;

/**
 * Serializes a value, and replaces lone surrogates, which a signed message cannot contain. They arise when a driver
 * truncates a long line inside a surrogate pair.
 */
const wellFormedJson = (value: object): string =>
  JSON.stringify(value, (_, part) => (typeof part === 'string' ? part.toWellFormed() : part));

/** Carries out the daemon's calls on these ports, and reports their events. It subscribes to them once. */
export function servePorts(ports: AgentPorts, options: ServeOptions): ServedPorts {
  let send: ((event: Json) => void) | null = null;
  const sendEvent = (event: AgentEvent): void => send?.(JSON.parse(wellFormedJson(event)));
  const reporter = createReporter(ports, options, sendEvent);
  const relay = createRelayInlet(options, sendEvent);
  ports.route?.subscribe?.((event) => sendEvent({ kind: 'route', event }));
  const [inTurn, runShared, supportedCalls] = [createTurns(), createSharedWork(), new Set(readsOf(ports))];
  const unfetchedAnswers = new Map<string, Buffer>();
  let longAnswerCount = 0;
  const streams = serveStreams(options.clock);

  /** The calls that do more than forward to the port's method of the same name. */
  const overrides: { readonly [Port in keyof CarriedPorts]?: Partial<CarriedPorts[Port]> } = {
    release: {
      async collectable(keep) {
        const candidates: Awaited<ReturnType<CarriedPorts['release']['collectable']>>[number][] = [];
        // The callback declines every deletion, so this only lists the candidates.
        await ports.release.collect(keep, async (release, sealed) => {
          candidates.push({ release, sealed: sealed && { ...sealed, artifacts: [] } });
          return false;
        });
        return candidates.slice(0, COLLECT_LIMIT);
      },
      collect: (keep, agreed) => ports.release.collect(keep, async (release) => agreed.includes(release)),
    },
    workload: {
      async watch(handle) {
        reporter.follow(handle);
        ports.workload.watch(handle);
      },
      retire: (target, activation) => ports.workload.retire(target, activation).then(() => reporter.forget(activation)),
    },
    channel: {
      async open(handle) {
        const opened = await ports.channel.open(handle);
        if (opened.ok) reporter.follow(handle);
        return opened;
      },
    },
    ...(ports.backups && { backups: serveBackups(ports.backups, streams) }),
    ...(ports.changes && { changes: serveChanges(ports.changes, streams) }),
    ...(ports.exec && { exec: serveExec(ports.exec, streams) }),
    ...(ports.looks && { looks: serveLooks(ports.looks, streams) }),
    ...(ports.transfers && { transfers: serveTransfers(ports.transfers, streams) }),
    ...(ports.traffic && { traffic: { accessLog: serveAccessLog(ports.traffic, streams) } }),
    agent: {
      ...streams.calls,
      roundTrip: async () => undefined,
      async part(id, index) {
        const bytes = unfetchedAnswers.get(id);
        if ((index + 1) * PART_BYTES >= (bytes?.length ?? 0)) unfetchedAnswers.delete(id);
        return bytes?.toString('base64', index * PART_BYTES, (index + 1) * PART_BYTES) ?? null;
      },
      hangUp: async (connections) => relay.hangUp(connections),
    },
  };

  async function carryOut({ method, args }: PortCall, deps: CallDeps): Promise<object> {
    if (method.startsWith(AWAITED))
      return asAwaited(() => carryOut({ method: method.slice(AWAITED.length), args }, deps));
    const row = supportedCalls.has(method) ? CALLS.get(method) : undefined;
    const parsedArgs = row === undefined ? { fault: 'it knows no such call' } : readStrictly(row.args, args);
    if (row === undefined || 'fault' in parsedArgs) {
      const why = 'fault' in parsedArgs ? parsedArgs.fault : '';
      return { refusal: refusal('agent-too-old', `The agent cannot read the request ${method}: ${why}.`) };
    }

    const subject = row.about(...parsedArgs.value);
    const port: object = Object(
      row.name in (overrides[row.port] ?? {}) ? overrides[row.port] : Reflect.get(ports, row.port),
    );
    const apply = async (...more: unknown[]): Promise<unknown> =>
      Reflect.apply(Reflect.get(port, row.name), port, [...parsedArgs.value, ...more]);
    const act = ({ signal, progress }: CallDeps): Promise<unknown> => {
      if (row.long === undefined) return apply();
      const notes = batchProgress(options.timers, (batch) => progress(JSON.parse(wellFormedJson(batch))));
      // Measuring a copy costs a walk over the data, which a deployment's pause must not wait for.
      const onCopy = row.port === 'backups' || row.port === 'restore' ? notes.add : undefined;
      return withCopyProgress(onCopy, () => apply(signal, notes.add)).finally(notes.end);
    };

    return inTurn(row.turn, subject, async () => {
      const refused = (await options.authorize?.({ method, ...subject })) ?? null;
      if (refused !== null) return { refusal: refused };
      const value = await (row.long === 'shared'
        ? runShared(`${method} ${subject.target}`, args, deps, act)
        : act(deps));
      return { value: value ?? null };
    });
  }

  function detached(): void {
    send = null;
    reporter.reset(false);
    streams.reset(false);
  }

  return {
    async answer(call, deps) {
      const text = wellFormedJson(await carryOut(call, deps));
      if (call.method === 'agent.part' || Buffer.byteLength(text) <= PART_BYTES) return JSON.parse(text);

      // The answer is too large to send at once. Keep it, so that the daemon can fetch it with `agent.part`.
      const [id, bytes] = [`${digestBytes(text)} ${++longAnswerCount}`, Buffer.from(text)];
      unfetchedAnswers.set(id, bytes);
      for (const oldest of [...unfetchedAnswers.keys()].slice(0, -LONG_ANSWERS_LIMIT)) unfetchedAnswers.delete(oldest);
      return { id, parts: Math.ceil(bytes.length / PART_BYTES) };
    },
    attached(welcome, toHub) {
      send = toHub;
      reporter.reset(true);
      streams.reset(true);
      relay.hangUp();
      options.welcomed?.(welcome);
    },
    detached,
    acceptPresence: (socket) => relay.accept(socket),
    close() {
      detached();
      relay.hangUp();
    },
  };
}
