import type { RouteMember, RouteState } from '@idunn/authority';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { addressText, type Snapshot } from '@idunn/router';
import { routeStateOf } from '../proxies/records.ts';
import { certificatesOf } from './certificates.ts';
import type { Master, StatRow } from './master.ts';
import { backendOf, fileOf, type HaproxyContext, launchOf, serverOf, shortDigest, variablesOf } from './names.ts';
import { fileStanding } from './own-files.ts';

export const isServer = (row: StatRow): boolean => row['svname'] !== 'BACKEND';
export const takesRequests = (row: StatRow): boolean =>
  isServer(row) && !/^(?:MAINT|DRAIN|DOWN)/.test(row['status'] ?? '') && row['weight'] !== '0';

/** What the current worker serves. Only the contract comes from the record, after HAProxy has confirmed its digest. */
export async function readRoute(
  context: HaproxyContext,
  master: Master,
  served: Snapshot,
): Promise<Outcome<RouteState>> {
  const { contract } = served;
  const processes = await master.processes();
  if (!processes.ok) return processes;
  const { current } = processes.value;
  const loaded = await master.variables(current, `${variablesOf(context, contract.name)}_contract`);
  if (!loaded.ok) return loaded;
  if (loaded.value[0] !== shortDigest(contract)) {
    const reason = `HAProxy has not loaded route ${contract.name} as ${fileOf(context, 'cfg')} should have it.`;
    return refused(refusal('haproxy-not-reloaded', reason));
  }

  const rows = await master.stat(current, backendOf(context, contract.name));
  if (!rows.ok) return rows;
  const certificates = await certificatesOf(context, master, current, [contract]);
  if (!certificates.ok) return certificates;

  const serving = rows.value.filter(takesRequests);
  const members = serving.flatMap(({ svname = '', addr = '' }): RouteMember[] => {
    const launch = launchOf(svname);
    const [, host = '', port] = /^\[?(.*?)\]?:(\d+)$/.exec(addr) ?? [];
    // Leave out a server that has a member's name but another address.
    const recorded = served.members.find((member) => serverOf(member) === svname);
    if (launch === null || (recorded !== undefined && addressText(recorded.backend) !== addr)) return [];
    return [{ ...launch, backend: { host, port: Number(port) } }];
  });

  const amiss = driftOf(context, served, serving, rows.value);
  const states = certificates.value.map(({ state }) => state);
  return ok({ ...routeStateOf(served, states), members, ...(amiss === null ? {} : { amiss }) });
}

/** How HAProxy or its file differs from the recorded route; `null` if they agree. */
function driftOf(
  context: HaproxyContext,
  served: Snapshot,
  serving: readonly StatRow[],
  allRows: readonly StatRow[],
): NonNullable<RouteState['amiss']> | null {
  const list = (servers: readonly (readonly [string, string])[]): string =>
    servers.map(([name, address]) => `${name.split(':')[0]} at ${address}`).join(', ') || 'nobody';
  const actual = list(serving.map(({ svname = '', addr = '' }) => [svname, addr]));
  const expected = list(served.members.map((member) => [serverOf(member), addressText(member.backend)]));
  if (actual !== expected) {
    // If HAProxy knows every member, the difference counts as a manual change. Otherwise HAProxy lags behind the
    // record.
    const hasAllMembers = served.members.every((member) => allRows.some(({ svname }) => svname === serverOf(member)));
    const because = `HAProxy sends requests to ${actual}, not to ${expected}`;
    return hasAllMembers
      ? { kind: 'edited', because: `${because}; idunn restart sets it right` }
      : { kind: 'lagging', because };
  }
  const fileState = fileStanding(context);
  if (fileState === 'own') return null;
  return { kind: 'edited', because: `${fileOf(context, 'cfg')} was ${fileState === 'edited' ? 'edited' : 'deleted'}` };
}
