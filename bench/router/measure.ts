import { Agent } from 'node:http';
import { setTimeout as pause } from 'node:timers/promises';
import { ask } from '@idunn/router/testing';
import { eventually } from '../../tests/router/lib/rig.ts';
import type { Figure } from '../lib/benchmark.ts';
import { http2Baseline, LOADS, type Load, type LoadName, type Sent } from './loads.ts';
import { cpuUs } from './programs.ts';
import { HOST, type Running } from './proxies.ts';
import { SERVICES, type Service } from './services.ts';

export interface Contender extends Running {
  readonly name: string;
  readonly port: number;
  /** It runs on Node, whose compiler needs some seconds of each load. */
  readonly warmsUp: boolean;
}

const CONNECTIONS = 32;
const WARM_UP_SECONDS = 3;
const SWITCHES = 20;
const SWITCH_EVERY_MS = 300;

/** The loads whose rate and latency are measured too, each with its like straight to a service. */
const DIRECT: Partial<Record<LoadName, Load>> = { small: LOADS.small, http2: http2Baseline };

type Round = Sent & { readonly cpuUs: number };

/** The proxies take turns in rounds of one second, so that a machine's changing pace hits all of them. */
async function roundsOf(all: readonly Contender[], name: LoadName, rounds: number): Promise<Map<Contender, Round[]>> {
  const load = LOADS[name];
  const measured = new Map<Contender, Round[]>();
  for (const proxy of all.filter(({ switchTo }) => switchTo !== null || name === 'http2')) {
    if (proxy.switchTo !== null) await switchOnce(proxy, name === 'websocket' ? 'echo' : 'a');
    if (proxy.warmsUp) await load(proxy.port, WARM_UP_SECONDS, CONNECTIONS);
    measured.set(proxy, []);
  }
  for (let round = 0; round < rounds; round++) {
    for (const [proxy, own] of measured) {
      const before = cpuUs(proxy.pid);
      const sent = await load(proxy.port, 1, CONNECTIONS);
      if (sent === null) measured.delete(proxy);
      else if (sent.requests === 0) throw new Error(`${proxy.name} answered nothing under ${name}.`);
      else own.push({ ...sent, cpuUs: cpuUs(proxy.pid) - before });
    }
  }
  return measured;
}

export async function costsOf(all: readonly Contender[], load: LoadName, rounds: number): Promise<readonly Figure[]> {
  const figures: Figure[] = [];
  const measured = await roundsOf(all, load, rounds);
  const direct = await DIRECT[load]?.(SERVICES.a, 1, 1);
  for (const [{ name: of, port }, own] of measured) {
    const add = (name: string, unit: string, samples: readonly number[]): void =>
      void figures.push({ name: `${load}: ${name}`, of, unit, samples });
    add(
      'CPU for a request',
      'µs',
      own.map((round) => round.cpuUs / round.requests),
    );
    const failed = own.reduce((sum, round) => sum + round.failed, 0);
    if (failed > 0) add('failed', 'requests', [failed]);
    if (direct === undefined || direct === null) continue;
    add(
      'rate (more is better)',
      'requests a second',
      own.map(({ requests, seconds }) => requests / seconds),
    );
    add('added latency', 'µs', [((await LOADS[load](port, 1, 1))?.medianUs ?? Number.NaN) - direct.medianUs]);
  }
  return figures;
}

/** Switches at full rate. A request whose connection ends before its answer has failed: wrk sends none again. */
export async function switchingOf(proxy: Contender): Promise<readonly Figure[]> {
  await switchOnce(proxy, 'a');
  const loadMs = SWITCHES * SWITCH_EVERY_MS + 2_000;
  const loadEndMs = performance.now() + loadMs;
  const load = LOADS.small(proxy.port, loadMs / 1_000, CONNECTIONS);
  await pause(SWITCH_EVERY_MS);
  const switches = [];
  for (let at = 0; at < SWITCHES; at++) {
    const [one] = await Promise.all([switchOnce(proxy, at % 2 === 0 ? 'b' : 'a'), pause(SWITCH_EVERY_MS)]);
    switches.push(one);
  }
  if (performance.now() > loadEndMs) throw new Error(`The switches of ${proxy.name} outlasted their load.`);
  const { requests, failed } = await load;
  const of = proxy.name;
  return [
    { name: 'switch: until the new service answers', of, unit: 'ms', samples: switches.map(({ tookMs }) => tookMs) },
    { name: 'switch: sent meanwhile', of, unit: 'requests', samples: [requests] },
    { name: 'switch: failed', of, unit: 'requests', samples: [failed] },
    { name: 'switch: longest hold', of, unit: 'ms', samples: switches.flatMap(({ holdMs }) => holdMs ?? []) },
  ].filter(({ samples }) => samples.length > 0);
}

/** From the order to the first answer of the new service to a client that was connected before. */
async function switchOnce(proxy: Contender, service: Service): Promise<{ tookMs: number; holdMs: number | null }> {
  const agent = new Agent({ keepAlive: true });
  const answers = (): Promise<boolean> =>
    ask(proxy.port, { agent, headers: { host: HOST } }).then(
      ({ body }) => body.startsWith(service),
      () => false,
    );
  await answers();
  const begunMs = performance.now();
  const seen = eventually(`${proxy.name} serves ${service}`, answers).then(() => performance.now() - begunMs);
  const [holdMs, tookMs] = await Promise.all([proxy.switchTo?.(service) ?? null, seen]);
  agent.destroy();
  return { tookMs, holdMs };
}
