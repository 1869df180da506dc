import { inLocalContainer } from '@idunn/config';
import type { TrialFacts, TrialStartRequest } from '@idunn/drivers';
import type { Outcome } from '@idunn/kernel';
import { type ServerStores, serverFor } from '@idunn/stores';
import type { InBackground } from '@idunn/system';
import type { HostOptions } from '../options.ts';
import type { LinuxDrivers } from '../runtime/port.ts';

/** Starts a sealed build once, on throwaway data and without a network. */
export type TryBuild = (
  request: Omit<TrialStartRequest, 'hidden'>,
  signal: AbortSignal,
) => Promise<Outcome<TrialFacts>>;

export const buildTrier =
  ({ hidden }: HostOptions, { workload }: LinuxDrivers, servers: ServerStores, inBackground: InBackground): TryBuild =>
  (request, signal) =>
    inBackground('rehearsal', signal, (stop) => {
      const { state } = request.plan;
      const start = { ...request, plan: inLocalContainer(request.plan), hidden: hidden() };
      const server = state && serverFor(servers, state);
      if (!server) return workload.tryStart(start, stop);
      return server.onEmptyDatabase(state, stop, (database) => workload.tryStart({ ...start, database }, stop));
    });
