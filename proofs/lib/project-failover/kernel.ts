// What the kernel says about the servers' processes. None of it comes from Idunn.
import { readdirSync, readFileSync } from 'node:fs';
import type { Host } from '../../../tests/e2e/lib/region.ts';

const LOOK_MS = { processes: 250, freezer: 10 };
const TICK_MS = 10;
const STORES = /^(?:postgres|redis-server)\n/;

/** A process, and even its server, may end at any time. */
function orElse<T>(read: () => T, otherwise: T): T {
  try {
    return read();
  } catch {
    return otherwise;
  }
}

const read = (host: Host, path: string): string => orElse(() => readFileSync(host.path(path), 'utf8'), '');
const list = (host: Host, path: string): string[] => orElse(() => readdirSync(host.path(path)), []);

/** The control group of one of the project's database servers, or `null` if the host runs none. */
function groupOfStore(host: Host): string | null {
  const pid = list(host, '/proc').find((name) => /^\d/.test(name) && STORES.test(read(host, `/proc/${name}/comm`)));
  const group = pid && /^0::.*\/payload(\/.*)$/m.exec(read(host, `/proc/${pid}/cgroup`))?.[1];
  return group ? `/sys/fs/cgroup${group}` : null;
}

/** The processor time of Idunn's daemon and helpers on a host, without the router's. */
export function idunnCpuMs(host: Host, routerPid: number): number {
  const groups = ['/sys/fs/cgroup', '/sys/fs/cgroup/system.slice'].flatMap((parent) =>
    list(host, parent).flatMap((name) => (name.startsWith('idunn') ? `${parent}/${name}` : [])),
  );
  const usages = groups.map((group) => Number(/usage_usec (\d+)/.exec(read(host, `${group}/cpu.stat`))?.[1]));
  const [user, system] = read(host, `/proc/${routerPid}/stat`).replace(/.*\) /, '').split(' ').slice(11);
  return (
    usages.reduce((sum, microseconds) => sum + microseconds / 1_000, 0) - (Number(user) + Number(system)) * TICK_MS
  );
}

/** Watches which hosts run the project's databases, and when those are frozen. */
export class StoreWatch {
  /** The looks that found databases running on two hosts. */
  twoWriters = 0;
  readonly hostsSeen = new Set<string>();
  readonly freezes: { readonly endedMs: number; readonly lengthMs: number }[] = [];
  /** Called once, as the next freeze begins. */
  onFreeze: (() => void) | null = null;
  readonly #timers: readonly NodeJS.Timeout[];
  #running: readonly { readonly host: Host; readonly group: string }[] = [];
  #frozenSinceMs: number | null = null;

  constructor(hosts: readonly Host[]) {
    this.#timers = [
      setInterval(() => this.#findStores(hosts), LOOK_MS.processes),
      setInterval(() => this.#readFreezer(), LOOK_MS.freezer),
    ];
  }

  stop(): void {
    for (const timer of this.#timers) clearInterval(timer);
  }

  longestFreezeSince(sinceMs: number): number {
    return Math.max(0, ...this.freezes.flatMap(({ endedMs, lengthMs }) => (endedMs >= sinceMs ? lengthMs : [])));
  }

  #findStores(hosts: readonly Host[]): void {
    this.#running = hosts.flatMap((host) => {
      const group = groupOfStore(host);
      return group === null ? [] : { host, group };
    });
    for (const { host } of this.#running) this.hostsSeen.add(host.name);
    if (this.#running.length > 1) this.twoWriters++;
  }

  #readFreezer(): void {
    const isFrozen = this.#running.some(({ host, group }) => read(host, `${group}/cgroup.events`).includes('frozen 1'));
    if (isFrozen && this.#frozenSinceMs === null) {
      this.#frozenSinceMs = Date.now();
      this.onFreeze?.();
      this.onFreeze = null;
    } else if (!isFrozen && this.#frozenSinceMs !== null) {
      this.freezes.push({ endedMs: Date.now(), lengthMs: Date.now() - this.#frozenSinceMs });
      this.#frozenSinceMs = null;
    }
  }
}
