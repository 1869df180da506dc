import { absent } from '@idunn/kernel';
import type { AgentServers } from '@idunn/machine';
import type { Hosts } from './hosts.ts';

/** The calls about added servers, on any machine. An agent that is too old for them runs no server. */
export function serversOn(hosts: Pick<Hosts, 'agentOf' | 'local'>, machine: string): AgentServers {
  const remote = hosts.agentOf(machine);
  if (remote !== null) return remote.servers ?? { redisWrites: async () => absent, placeSnapshot: async () => {} };
  return {
    redisWrites: async (plan) => hosts.local.redisWrites?.(plan) ?? absent,
    placeSnapshot: (_target, snapshot, place) => hosts.local.placeSnapshot(snapshot, place),
  };
}
