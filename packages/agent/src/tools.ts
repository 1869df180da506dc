// What an agent offers for the languages and servers that Idunn installs.
import type { PortableHost } from '@idunn/host';
import { absent } from '@idunn/kernel';
import type { AgentPorts } from '@idunn/machine';

export const toolPorts = (host: PortableHost, machine: string): Required<Pick<AgentPorts, 'tools' | 'servers'>> => ({
  tools: {
    provide(order, signal, progress) {
      // The installation may have to wait for another one. This progress note makes the daemon extend its deadline.
      const onInstall = (): void => progress({ step: 'tools', text: `installing on ${machine}` });
      return host.provideTools({ ...order, progress, onInstall }, signal);
    },
  },
  servers: {
    redisWrites: async (plan) => host.redisWrites?.(plan) ?? absent,
    placeSnapshot: (_target, snapshot, place) => host.placeSnapshot(snapshot, place),
  },
});
