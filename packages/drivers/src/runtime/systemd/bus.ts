import type { EventEmitter } from 'node:events';
import type { Socket } from 'node:net';
import dbus from '@homebridge/dbus-native';
import type { Timers } from '@idunn/kernel';

export const SYSTEM_BUS = '/run/dbus/system_bus_socket';
/** The default timeout of D-Bus clients. */
const CALL_MS = 25_000;
const SIGNAL = 4;

const MANAGER = {
  destination: 'org.freedesktop.systemd1',
  path: '/org/freedesktop/systemd1',
  interface: 'org.freedesktop.systemd1.Manager',
} as const;
const DAEMON = {
  destination: 'org.freedesktop.DBus',
  path: '/org/freedesktop/DBus',
  interface: 'org.freedesktop.DBus',
};
/** Subscribes only to signals from systemd, and only for service units. */
const MATCHES = [
  `type='signal',sender='${MANAGER.destination}',member='JobRemoved'`,
  `type='signal',sender='${MANAGER.destination}',member='PropertiesChanged',arg0='org.freedesktop.systemd1.Service'`,
];

/** A property of a unit: its name, and its value with the signature of D-Bus. */
export type UnitProperty = readonly [name: string, value: readonly [signature: string, value: unknown]];

interface BusMessage {
  readonly type?: number;
  readonly destination?: string;
  readonly path: string;
  readonly interface: string;
  readonly member: string;
  readonly signature?: string;
  readonly body?: readonly unknown[];
}

/** The library's declarations leave out the function that takes a socket. */
interface BusLibrary {
  createClient(options: { readonly socket: string; readonly authMethods: readonly string[] }): {
    readonly connection: EventEmitter & { readonly stream: Socket };
    invoke(
      message: BusMessage,
      answer: (error: { name: string; message: string } | null, value: unknown) => void,
    ): void;
  };
}

/** An error that systemd or the bus answered, as opposed to no answer. */
export class BusError extends Error {
  readonly code: string;

  constructor(code: string, message: string) {
    super(message);
    this.code = code;
  }

  /** Whether the error came from systemd. While systemd is down, the bus itself replies with an error. */
  get isRefusal(): boolean {
    return !/\.(?:NoReply|ServiceUnknown|NameHasNoOwner|Timeout|TimedOut|Disconnected|Spawn\..*)$/.test(this.code);
  }
}

type Send = (message: BusMessage) => Promise<unknown>;

/** systemd's manager on the system bus. It connects at the first call, and again after a loss. Calls throw. */
export class Bus {
  readonly #socket: string;
  readonly #timers: Timers;
  /** Called with the object path of a changed service, or with `null` if any may have changed. */
  readonly #onChange: (path: string | null) => void;
  readonly #onJob = new Set<(job: string | null, result: string) => void>();
  #link: { readonly ready: Promise<Send>; end(): void } | null = null;

  constructor(socket: string, timers: Timers, onChange: (path: string | null) => void = () => {}) {
    this.#socket = socket;
    this.#timers = timers;
    this.#onChange = onChange;
  }

  call(member: string, signature: string, ...body: readonly unknown[]): Promise<unknown> {
    return this.#send({ ...MANAGER, member, signature, body });
  }

  /** Calls a method that queues a job, and returns the job's result, such as `done`. */
  async job(member: string, signature: string, ...body: readonly unknown[]): Promise<string> {
    // Collect the results of all jobs, because this job may end before its path is known here.
    const results = new Map<string | null, string>();
    let wake = (): void => {};
    const listener = (job: string | null, result: string): void => {
      results.set(job, result);
      wake();
    };
    this.#onJob.add(listener);
    const withdraw = this.#timers.after(CALL_MS, () => listener(null, `${member} did not finish in ${CALL_MS} ms`));
    try {
      const job = String(await this.call(member, signature, ...body));
      while (!results.has(job) && !results.has(null)) {
        const woken = Promise.withResolvers<void>();
        wake = woken.resolve;
        await woken.promise;
      }
      const result = results.get(job);
      if (result === undefined) throw new Error(results.get(null));
      return result;
    } finally {
      withdraw();
      this.#onJob.delete(listener);
    }
  }

  /** All properties of an object, read at one moment. Without a path, the manager's. */
  async properties(path: string = MANAGER.path): Promise<Record<string, unknown>> {
    const asked = { interface: 'org.freedesktop.DBus.Properties', member: 'GetAll', signature: 's', body: [''] };
    const all = (await this.#send({ ...MANAGER, path, ...asked })) as [string, [unknown, [unknown]]][];
    return Object.fromEntries(all.map(([name, [, [value]]]) => [name, value]));
  }

  close(): void {
    this.#link?.end();
  }

  async #send(message: BusMessage): Promise<unknown> {
    this.#link ??= this.#connect();
    return (await this.#link.ready)(message);
  }

  #connect(): { readonly ready: Promise<Send>; end(): void } {
    const client = (dbus as unknown as BusLibrary).createClient({ socket: this.#socket, authMethods: ['EXTERNAL'] });
    const waiting = new Set<(error: Error) => void>();
    let lost: Error | null = null;
    let wasReady = false;
    const lose = (error: Error): void => {
      if (lost !== null) return;
      lost = error;
      this.#link = null;
      client.connection.stream.destroy();
      for (const fail of waiting) fail(error);
      for (const listener of this.#onJob) listener(null, error.message);
      if (wasReady) this.#onChange(null);
    };
    const send: Send = (message) => {
      if (lost !== null) return Promise.reject(lost);
      const { promise, resolve, reject } = Promise.withResolvers<unknown>();
      client.invoke(message, (error, value) =>
        error ? reject(new BusError(error.name, error.message)) : resolve(value),
      );
      const withdraw = this.#timers.after(CALL_MS, () => lose(new Error(`no answer in ${CALL_MS} ms`)));
      waiting.add(reject);
      return promise.finally(() => {
        withdraw();
        waiting.delete(reject);
      });
    };
    client.connection.on('error', lose).on('end', () => lose(new Error('the bus closed the connection')));
    client.connection.on('message', ({ type, destination, member, path, body = [] }: BusMessage) => {
      // Accept only broadcasts, which have passed `MATCHES`. Anybody may address a signal directly to this connection.
      if (type !== SIGNAL || destination !== undefined) return;
      if (member !== 'JobRemoved') this.#onChange(path);
      else for (const listener of this.#onJob) listener(String(body[1]), String(body[3]));
    });
    const matched = MATCHES.map((match) => send({ ...DAEMON, member: 'AddMatch', signature: 's', body: [match] }));
    const ready = Promise.all([...matched, send({ ...MANAGER, member: 'Subscribe' })]).then(() => {
      wasReady = true;
      return send;
    });
    ready.catch(lose);
    return { ready, end: () => lose(new Error('the connection was closed')) };
  }
}
