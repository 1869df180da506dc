import { NO_PODMAN } from '../tests/e2e/lib/podman.ts';
import { NO_SERVER } from '../tests/e2e/lib/server.ts';
import { until } from '../tests/e2e/lib/until.ts';
import { inContainers } from './lib/drivers/containers.ts';
import { setStage } from './lib/drivers/stage.ts';
import { deployUnderLoad } from './lib/drivers/under-load.ts';
import { claim, type Proof } from './lib/proof.ts';
import { withScope } from './lib/stage.ts';

export const proof: Proof = {
  name: 'podman',
  promise: 'With each activation in a container of Podman, deploying under load fails no request and loses no write.',
  skip: NO_SERVER || NO_PODMAN,
  run: (run) =>
    withScope(async (scope) => {
      const { drivers, environment } = await inContainers(scope);
      const stage = await setStage(scope, drivers);
      const { figures, claims } = await deployUnderLoad(scope, stage, run);
      // The last incumbent may still drain.
      const left = await until(
        () => stage.server.sh('podman ps --all --format "{{.State}} {{.Names}}"', { environment }),
        (text) => text.split('\n').length <= 2,
      );
      return {
        figures,
        claims: [...claims, claim('Podman holds one container, which runs', /^(?:Up|running).* idunn-/.test(left))],
      };
    }),
};
