// A region forwards calls to a service's home, but no files. So a transfer needs its own connection to that member.
import { type Answer, answered, createClient, declined } from '@idunn/client';
import { shellLine } from '@idunn/install/shell';
import { type Context, openContext, useServer } from '../context.ts';
import { printLines } from '../render/print.ts';
import { hostOf } from './host.ts';
import { CONNECT_SECONDS } from './other-member.ts';
import { withoutHostOption } from './reach.ts';
import { rememberedMembers } from './remembered.ts';
import { SshTunnel } from './tunnel.ts';

/** Sends the rest of a laptop's command to the member that runs `target`, if that is not the server it has reached. */
export async function reachHome(context: Context, target: string): Promise<Answer<Context>> {
  const { server, client, environment, json } = context;
  if (server === undefined) return answered(context);
  const view = await client.region();
  if (!view.ok) return answered(context);
  const home = view.value.services.find(({ service }) => service === target)?.home ?? null;
  if (home === null || home === view.value.machine) return answered(context);

  const { destination } = server;
  const members = await rememberedMembers(environment.directory, destination);
  for (const host of members.flatMap((url) => hostOf(url) ?? [])) {
    const tunnel = new SshTunnel(environment, { ...destination, host, fleet: null, connectSeconds: CONNECT_SECONDS });
    const memberView = await createClient(tunnel).region();
    if (memberView.ok && memberView.value.machine === home && memberView.value.name === view.value.name) {
      if (!json) printLines(environment.err, [`On ${home}:`]);
      server.close();
      useServer(environment, tunnel);
      return openContext(environment, { json });
    }
    tunnel.close();
  }

  const address = `${destination.host.user ?? 'root'}@${home}`;
  const line = shellLine(['idunn', '--host', address, ...withoutHostOption(environment.argv)]);
  return declined(
    'service-elsewhere',
    `${target} runs on ${home}, and the file needs an ssh connection to that server; nothing was done`,
    `Name the ssh address of ${home}: ${line}`,
  );
}
