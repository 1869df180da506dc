import { join } from 'node:path';
import { api, asOperator, NO_NOMAD, NOMAD_SERVER, NOMAD_TABLE, startNomad } from '../tests/e2e/lib/nomad.ts';
import { NO_SERVER, type Server } from '../tests/e2e/lib/server.ts';
import { until } from '../tests/e2e/lib/until.ts';
import { setStage } from './lib/drivers/stage.ts';
import { deployUnderLoad } from './lib/drivers/under-load.ts';
import { claim, type Proof } from './lib/proof.ts';
import { withScope } from './lib/stage.ts';

const ROOT = join(import.meta.dirname, '..');

export const proof: Proof = {
  name: 'nomad',
  promise: 'With each activation as an allocation of Nomad, deploying under load fails no request and loses no write.',
  skip: NO_SERVER || NO_NOMAD,
  run: (run) =>
    withScope(async (scope) => {
      const stage = await setStage(scope, {
        server: NOMAD_SERVER,
        prepare: startNomad,
        fleet: NOMAD_TABLE,
        tables: { workload: 'driver = "nomad"' },
      });
      const { server } = stage;
      const { figures, claims } = await deployUnderLoad(scope, stage, run);
      // The last incumbent may still drain.
      const jobs = await until(
        async () => JSON.parse(await asOperator(server, api('jobs'))) as readonly { Status: string }[],
        ({ length }) => length <= 1,
      );
      const parent = await server.sh('ps -o args= -p $(ps -o ppid= -p $(pgrep --newest --uid ghost,ghost-2))');
      return {
        figures,
        claims: [
          ...claims,
          claim('Nomad runs the program, and holds no other job', /nomad executor/.test(parent) && jobs.length === 1),
          ...(run.quick ? [] : [claim('the contract of managers holds', await keepsContract(server, run.note))]),
        ],
      };
    }),
};

async function keepsContract(server: Server, note: (text: string) => void): Promise<boolean> {
  const suite = join(ROOT, 'tests/e2e/lib/nomad-contract.ts');
  const { code, out, err } = await server.run([process.execPath, '--conditions=source', suite]);
  if (code !== 0) note(out + err);
  return code === 0;
}
