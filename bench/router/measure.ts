import { Agent } from 'node:http';
import { setTimeout as pause } from 'node:timers/promises';
import { ask } from '@idunn/router/testing';
import { eventually } from '../../tests/router/lib/rig.ts';
import { http2Baseline, LOADS, type LoadName, median, type Sent } from './loads.ts';
import { cpuUs } from './programs.ts';
import { HOST, type Running } from './proxies.ts';
import { SERVICES, type Service } from './services.ts';

export interface Contender extends Running {
  readonly name: string;
  readonly port: number;
}

export interface Cost {
  readonly cpuUs: number;
  readonly perSecond: number;
  readonly addedLatencyUs: number;
  readonly failed: number;
}

export interface Switching {
  readonly medianMs: number;
  readonly longestMs: number;
  readonly longestHoldMs: number | null;
  readonly requests: number;
  readonly failed: number;
}

const CONNECTIONS = 32;
const SWITCHES = 20;
const SWITCH_EVERY_MS = 400;

/**
 * CPU and rate are medians of rounds of one second; the proxies take turns, so that a machine's changing pace hits all
 * of them. Latency is the median of one second on one connection.
 */
export async function costsOf(all: readonly Contender[], name: LoadName, rounds: number): Promise<(Cost | null)[]> {
  const load = LOADS[name];
  const service = name === 'websocket' ? 'echo' : 'a';
  const samples = new Map<Contender, (Sent & { readonly cpuUs: number })[]>();
  for (const proxy of all) {
    await switchOnce(proxy, service);
    // Warms up.
    if ((await load(proxy.port, 2, CONNECTIONS)) !== null) samples.set(proxy, []);
  }
  for (let round = 0; round < rounds; round++) {
    for (const [proxy, own] of samples) {
      const before = cpuUs(proxy.pid);
      const sent = await load(proxy.port, 1, CONNECTIONS);
      if (sent === null || sent.requests === 0) throw new Error(`${proxy.name} answered nothing under ${name}.`);
      own.push({ ...sent, cpuUs: cpuUs(proxy.pid) - before });
    }
  }
  // A service speaks no TLS: what that costs is part of what a proxy adds.
  const direct = await (name === 'tls' ? LOADS.small : name === 'http2' ? http2Baseline : load)(
    SERVICES[service],
    1,
    1,
  );
  const costs = new Map<Contender, Cost>();
  for (const [proxy, own] of samples) {
    const alone = await load(proxy.port, 1, 1);
    costs.set(proxy, {
      cpuUs: median(own.map((sample) => sample.cpuUs / sample.requests)),
      perSecond: median(own.map(({ requests, seconds }) => requests / seconds)),
      addedLatencyUs: (alone?.medianUs ?? Number.NaN) - (direct?.medianUs ?? Number.NaN),
      failed: own.reduce((sum, { failed }) => sum + failed, 0),
    });
  }
  return all.map((proxy) => costs.get(proxy) ?? null);
}

/** Switches at full rate. A request whose connection ends before its answer has failed: wrk sends none again. */
export async function switchingOf(proxy: Contender): Promise<Switching> {
  await switchOnce(proxy, 'a');
  await LOADS.small(proxy.port, 1, CONNECTIONS);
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
  const times = switches.map(({ tookMs }) => tookMs);
  const holds = switches.flatMap(({ holdMs }) => holdMs ?? []);
  const longestHoldMs = holds.length === 0 ? null : Math.max(...holds);
  return { medianMs: median(times), longestMs: Math.max(...times), longestHoldMs, requests, failed };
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
  const [holdMs, tookMs] = await Promise.all([proxy.switchTo(service), seen]);
  agent.destroy();
  return { tookMs, holdMs };
}
