// Assembles the runtime of Compose projects. This module is loaded at startup if the machine has a project, and
// otherwise when the first project needs it.

import type { WorkloadDriverOptions } from '@idunn/drivers';
import type { ProjectDriver } from '@idunn/drivers/compose';
import type { HostOptions } from '../options.ts';
import type { HostRouter } from '../routes/router.ts';
import type { SignedChannel } from '../runtime/signed-channel.ts';
import { openProjectChannel, probeWebsite } from './channel.ts';
import type { HostPortRoutes } from './port-routes.ts';
import type { LoadedProjects } from './projects.ts';

export interface ProjectRuntime {
  readonly driver: ProjectDriver;
  readonly channel: SignedChannel;
}

export interface RuntimeParts {
  readonly host: HostOptions;
  readonly options: WorkloadDriverOptions;
  readonly ports: HostPortRoutes;
  readonly router: () => HostRouter;
}

export async function openProjectRuntime(loaded: LoadedProjects, parts: RuntimeParts): Promise<ProjectRuntime> {
  const { host, options, ports, router } = parts;
  const driver = await loaded.driver.openProjectDriver(loaded.context, options, {
    ports,
    async probe(health, website) {
      const { good, said } = await probeWebsite(health, website);
      return good || `does not serve yet: ${said}`;
    },
  });
  // Tell the router when an activation ends. It then holds requests for the next one, as when a process exits.
  driver.notes.onChange(({ activation, phase, running }) => {
    if (phase === 'ended' && (running?.website ?? running?.websites) && router().isUsed())
      void router().driver.markEnded(activation);
  });
  return { driver, channel: openProjectChannel(driver, host) };
}
