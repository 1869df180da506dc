// Checks the services that must share a machine.

import { type Claim, isSameRun } from '@idunn/region';
import type { RegionScenario } from '../scenario.ts';
import { type Dated, nameOf } from '../world/ledger.ts';
import type { RegionWorld } from '../world/world.ts';
import type { RegionViolation } from './violation.ts';

/** A client stops before the last copy of its server, and arrives only where its server has started. */
export function* orderInSets(facts: readonly Dated[]): Iterable<RegionViolation> {
  const claims = new Map<string, Claim>();
  const running = new Set<string>();
  /** The programs that have started since their service came to that boot, or last tried to leave it. */
  const started = new Set<string>();
  for (const fact of facts) {
    if (fact.kind === 'claim') claims.set(fact.service, fact.claim);
    if (!('run' in fact && 'service' in fact)) continue;
    const { kind, atMs, run, service } = fact;
    const here = (name: string): string => `${name} on ${nameOf(run)}`;
    if (kind === 'started') for (const set of [running, started]) set.add(here(service));
    if (kind === 'stopped') running.delete(here(service));
    if (kind === 'last-copy') {
      started.delete(here(service));
      const clients = [...claims.values()].filter(({ needs }) => needs.beside?.includes(service));
      for (const client of clients.filter((one) => running.has(here(one.service))))
        yield { of: 'clients-first', atMs, detail: `${here(client.service)} runs during the last copy of ${service}` };
    }
    if (kind !== 'arriving') continue;
    for (const server of claims.get(service)?.needs.beside?.flatMap((name) => claims.get(name) ?? []) ?? []) {
      if (server.wanted === 'down' || server.wanted === 'removed') continue;
      // After a reboot the authority restarts a server by itself, and a link waits for that as outside a region.
      const isStarted = started.has(here(server.service)) || server.source?.how === 'rebooted';
      // A server that has arrived asleep wakes at its client's first connection.
      if (isSameRun(server.home, run) && (isStarted || server.source?.asleep === true)) continue;
      yield { of: 'servers-first', atMs, detail: `${here(service)} arrives before ${server.service}` };
    }
  }
}

/** Lists the services that are not with what they use. The list must become empty after the faults have stopped. */
export function* apart({ store, time }: RegionWorld, { beside = {} }: RegionScenario): Iterable<RegionViolation> {
  const homeOf = (service: string): string | undefined => store.claims.get(service)?.home?.member;
  for (const [service, names] of Object.entries(beside)) {
    const sharers = Object.keys(beside).filter((other) => beside[other]?.some((name) => names.includes(name)));
    for (const other of [...names.filter((name) => store.claims.has(name)), ...sharers]) {
      if (homeOf(other) === homeOf(service)) continue;
      yield { of: 'together', atMs: time.nowMs, detail: `${service} is on ${homeOf(service)}, without ${other}` };
    }
  }
}
