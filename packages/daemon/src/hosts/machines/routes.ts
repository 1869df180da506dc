// The calls behind `idunn machine add SSH-ADDRESS`, and behind the question for a machine's grants.
import { refusal, refused, Turns } from '@idunn/kernel';
import type { FastifyInstance } from 'fastify';
import type { ApiParts } from '../../access/api/deps.ts';
import { serving } from '../../access/api/serve.ts';
import { prepareMachines } from './prepare.ts';

export function machineSetupRoutes(server: FastifyInstance, parts: ApiParts): void {
  const { drafting, machines } = parts;
  const [serve, turns] = [serving(server, parts), new Turns()];
  const missing = refused(refusal('request-invalid', 'This daemon takes no other machines.'));
  serve('connectMachine', {}, async ({ body, by }) => {
    if (drafting === undefined || machines === undefined) return missing;
    const { connectMachine } = await import('./connect.ts');
    const own = await drafting.drivers.hosts.local.certificates.addresses();
    // Connect one machine at a time. Otherwise the first two could each create the listener's certificate.
    return turns.take('connect', async () => connectMachine(drafting.context, { ...machines, own }, body, await by()));
  });
  serve('prepareMachines', {}, async ({ body }) =>
    drafting === undefined ? missing : prepareMachines(drafting.context, drafting.drivers.hosts, body),
  );
}
