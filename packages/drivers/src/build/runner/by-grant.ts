import type { BubblewrapGrant, ContainerGrant, DockerfileGrant, HostNativeGrant } from '@idunn/config';
import type { RunnerPort } from '@idunn/release';
import type { RunnerOf } from './runner.ts';

/** Combines one runner per kind of grant into the runner port. A setup that binds no container may omit that runner. */
export function createRunner(
  hostNative: RunnerOf<HostNativeGrant>,
  bubblewrap: RunnerOf<BubblewrapGrant>,
  container?: RunnerOf<ContainerGrant | DockerfileGrant>,
): RunnerPort {
  return {
    // A leftover stage's plan is unknown, so ask all runners. The sandbox runner also ends leftovers of host steps,
    // because both use the same mark.
    async endAll(stage) {
      await container?.endAll(stage);
      await bubblewrap.endAll(stage);
    },
    forget: async (target) => container?.forget?.(target),
    run({ grant, ...request }, signal, line) {
      switch (grant.kind) {
        case 'host-native':
          return hostNative.run({ ...request, grant }, signal, line);
        case 'bubblewrap':
          return bubblewrap.run({ ...request, grant }, signal, line);
        case 'container':
        case 'dockerfile':
          if (container === undefined) throw new TypeError('no runner for containers was given');
          return container.run({ ...request, grant }, signal, line);
        case 'compose':
          throw new TypeError('the host runs the step of a project');
      }
    },
  };
}
