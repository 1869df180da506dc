import type { RoutePort } from '@idunn/authority';
import { type Clock, type Outcome, ok, pause, seen, type Timers, unknown } from '@idunn/kernel';
import type { Snapshot } from '@idunn/router';
import type { Master, StatRow } from './master.ts';
import { backendOf, type HaproxyContext, serverOf, variablesOf } from './names.ts';
import { isServer, takesRequests } from './reading.ts';
import { serverLine } from './render.ts';

/** How long a hold waits for a member's in-flight requests. Capped at a quarter of the hold's term. */
const SETTLE_MS = 500;
const LOOK_MS = 3;
/** A removed server is deleted after this time, when nothing in HAProxy can refer to it any more. */
const FORGET_AFTER_S = 60;
const COUNTS = ['held', 'failed', 'longest', 'full', 'waiting'] as const;

const total = (rows: readonly StatRow[], ...columns: readonly string[]): number =>
  rows.reduce((sum, row) => columns.reduce((more, column) => more + Number(row[column] ?? 0), sum), 0);
const backendIn = (rows: readonly StatRow[]): readonly StatRow[] => rows.filter((row) => !isServer(row));
const faultsIn = (rows: readonly StatRow[]): number => total(backendIn(rows), 'econ', 'eresp');

/** Holds requests, switches servers and counts the results in HAProxy's running worker, all without a reload. */
export class Switches {
  readonly #context: HaproxyContext;
  readonly #master: Master;
  readonly #time: { readonly clock: Clock; readonly timers: Timers };
  /** By route: when its hold ends by itself. */
  readonly #holds = new Map<string, number>();
  /** By route: the worker that counts the switch, and that worker's error count before the switch. */
  readonly #counted = new Map<string, { readonly worker: number; readonly faults: number }>();

  constructor(context: HaproxyContext, master: Master, time: { readonly clock: Clock; readonly timers: Timers }) {
    this.#context = context;
    this.#master = master;
    this.#time = time;
  }

  /** Another route that is holding requests. A reload would leave them in an old worker, which takes no commands. */
  heldBeside(route: string | null): string | undefined {
    const nowMs = this.#time.clock.monotonicMs();
    return [...this.#holds].find(([other, untilMs]) => other !== route && untilMs > nowMs)?.[0];
  }

  async hold(worker: number, route: string, termMs: number, waitMs: number): Promise<Outcome<number>> {
    const variables = variablesOf(this.#context, route);
    const rows = this.#counted.get(route)?.worker === worker ? null : await this.#stat(worker, route);
    if (rows?.ok === false) return rows;
    if (rows !== null) this.#counted.set(route, { worker, faults: faultsIn(rows.value) });
    const reset = rows === null ? [] : COUNTS.map((count) => `set var ${variables}_${count} int(0)`);
    this.#holds.set(route, this.#time.clock.monotonicMs() + termMs);
    const times = [`set var ${variables}_wait int(${waitMs})`, `set var ${variables}_until date(${termMs},ms)`];
    const reply = await this.#master.tell(worker, ...reset, ...times);
    return reply.ok ? ok(worker) : reply;
  }

  /**
   * Waits for the member to answer its in-flight requests. HAProxy cannot resend a request that a member rejects after
   * it stops writing.
   */
  async settle(worker: number, route: string, termMs: number): Promise<void> {
    const { clock, timers } = this.#time;
    const untilMs = clock.monotonicMs() + Math.min(SETTLE_MS, termMs / 4);
    while (clock.monotonicMs() < untilMs) {
      const rows = await this.#stat(worker, route);
      if (!rows.ok) return;
      const open = total(rows.value.filter(takesRequests), 'scur') + total(backendIn(rows.value), 'qcur');
      const table =
        open === 0 ? null : await this.#master.tell(worker, `show table ${backendOf(this.#context, route)}`);
      if (table?.ok !== true) return;
      const streams = [...table.value.matchAll(/ key=(\S+) .* conn_cur=(\d+)/g)]
        .filter(([, server]) => rows.value.some((row) => row['svname'] === server && takesRequests(row)))
        .reduce((sum, [, , count]) => sum + Number(count), 0);
      if (open <= streams) return;
      await pause(timers, LOOK_MS);
    }
  }

  release(worker: number, route: string): Promise<Outcome<string>> {
    this.#counted.delete(route);
    return this.#master.tell(worker, this.#letGo(route));
  }

  /**
   * Adds the new server, then disables the old one, then ends the hold. Each activation has its own server because
   * pooled connections belong to a server, so none can reach the old member.
   */
  async flip(worker: number, { contract, members }: Snapshot): Promise<Outcome<string>> {
    const backend = backendOf(this.#context, contract.name);
    const rows = await this.#stat(worker, contract.name);
    if (!rows.ok) return rows;
    const come = members.flatMap((member) => [
      `add server ${backend}/${serverLine(contract, member)}`,
      // The server may already exist, and may have been changed by hand.
      ...[`addr ${member.backend.host} port ${member.backend.port}`, 'weight 1', 'state ready'].map(
        (setting) => `set server ${backend}/${serverOf(member)} ${setting}`,
      ),
    ]);
    const go = rows.value
      .filter((row) => isServer(row) && !members.some((member) => serverOf(member) === row['svname']))
      .flatMap(({ svname, status, scur, lastchg }) => {
        if (status !== 'MAINT') return [`set server ${backend}/${svname} state maint`];
        return scur === '0' && Number(lastchg) >= FORGET_AFTER_S ? [`del server ${backend}/${svname}`] : [];
      });
    return this.#master.tell(worker, ...come, ...go, this.#letGo(contract.name));
  }

  async report(route: string): ReturnType<RoutePort['switchReport']> {
    const counted = this.#counted.get(route);
    this.#counted.delete(route);
    if (counted === undefined) return unknown('HAProxy counts only from a hold on');
    const variables = variablesOf(this.#context, route);
    const counts = await this.#master.variables(counted.worker, ...COUNTS.map((count) => `${variables}_${count}`));
    const rows = await this.#stat(counted.worker, route);
    if (!counts.ok || !rows.ok || rows.value.length === 0) return unknown('the worker that counted has ended');
    const [held = 0, failed = 0, longestHoldMs = 0, full = 0] = counts.value.map(Number);
    return seen({
      held,
      failed: failed + faultsIn(rows.value) - counted.faults,
      longestHoldMs,
      ...(full > 0 && { full }),
    });
  }

  #letGo(route: string): string {
    this.#holds.delete(route);
    return `set var ${variablesOf(this.#context, route)}_until int(0)`;
  }

  #stat(worker: number, route: string): Promise<Outcome<readonly StatRow[]>> {
    return this.#master.stat(worker, backendOf(this.#context, route));
  }
}

/**
 * Counts the open requests and streams to the servers that `isMeant` selects, in every worker. With `cut`, also ends
 * them.
 */
export async function openTowards(
  master: Master,
  backend: string,
  isMeant: (server: string) => boolean,
  cut?: 'cut',
): Promise<Outcome<number>> {
  const processes = await master.processes();
  if (!processes.ok) return processes;
  const { current, old } = processes.value;
  let open = 0;
  for (const worker of [current, ...old]) {
    const rows = await master.stat(worker, backend);
    if (!rows.ok) return rows;
    const busy = rows.value.filter(({ svname = '', scur }) => isMeant(svname) && scur !== '0');
    open += total(busy, 'scur');
    if (cut === undefined || busy.length === 0) continue;
    if (worker === current) {
      await master.tell(worker, ...busy.map(({ svname }) => `shutdown sessions server ${backend}/${svname}`));
      continue;
    }
    // An old worker ends sessions only one by one.
    const sessions = await master.tell(worker, 'show sess');
    for (const [, id, be, server = ''] of sessions.ok
      ? sessions.value.matchAll(/^(0x\w+): .* be=(\S+) srv=(\S+)/gm)
      : []) {
      if (be === backend && isMeant(server)) await master.tell(worker, `shutdown session ${id}`);
    }
  }
  return ok(open);
}
