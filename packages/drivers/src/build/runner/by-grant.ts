import type { BubblewrapGrant, ContainerGrant, DockerfileGrant, HostNativeGrant, RunnerPort } from '@idunn/release';
import type { RunnerOf } from './runner.ts';

/** The runner port over one runner for each kind of grant. A bench that binds no container may leave that one out. */
export function createRunner(
  hostNative: RunnerOf<HostNativeGrant>,
  bubblewrap: RunnerOf<BubblewrapGrant>,
  container?: RunnerOf<ContainerGrant | DockerfileGrant>,
): RunnerPort {
  return {
    // The plan of a stage that is left behind is not known any more. A sandbox's runner also ends what a step on the
    // host left: both know a step by the same mark.
    async endAll(stage) {
      await container?.endAll(stage);
      await bubblewrap.endAll(stage);
    },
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
      }
    },
  };
}
