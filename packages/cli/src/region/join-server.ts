import { type Answer, type Client, createClient, type RegionJoined } from '@idunn/client';
import { type Context, openContext, refuse, show } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import type { SshHost } from '../remote/host.ts';
import { rememberMember } from '../remote/remembered.ts';
import { SshTunnel } from '../remote/tunnel.ts';
import { printLines } from '../render/print.ts';
import { installOnServer } from '../server/further.ts';
import { askToEnter, type JoinOptions, joinedLines, selfOf } from './enter.ts';

interface JoinServerOptions extends JoinOptions {
  readonly yes?: boolean;
  readonly docker?: boolean;
}

/** `idunn region join USER@SERVER`: sets that server up, and joins it to this fleet's region. It can be repeated. */
export async function joinServer(environment: Environment, host: SshHost, options: JoinServerOptions): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  return show(opened.value, setUpAndJoin(opened.value, host, options), (joined) => [
    ...joinedLines(joined),
    'Point your domains at this server too. Each machine passes requests on to the one that runs the service.',
    `Off-site backups and alerts are set for each machine: use --host ${host.url} with offsite init and notify add.`,
    `Next: idunn move SERVICE ${joined.machine}`,
  ]);
}

async function setUpAndJoin(
  context: Context,
  host: SshHost,
  options: JoinServerOptions,
): Promise<Answer<RegionJoined>> {
  const { environment, client, server } = context;
  const invited = await client.askRegion({ action: 'code' });
  if (!invited.ok) return invited;
  const installed = await installOnServer(environment, host, { ...options, daemon: true });
  if (!installed.ok) return installed;
  const { destination } = installed.value;
  const tunnel = new SshTunnel(environment, destination);
  try {
    const theirs = createClient(tunnel);
    const request = { action: 'join', code: invited.value.code, ...selfOf(environment, options) } as const;
    const joined = await askToEnter({ ...context, client: theirs }, request);
    if (!joined.ok) return joined;
    if (server !== undefined) await rememberMember(environment.directory, server.destination, destination);
    printLines(environment.err, (await Promise.all([client, theirs].map(unreachedMembers))).flat());
    return joined;
  } finally {
    tunnel.close();
  }
}

/** Warns of members that cannot be reached. A firewall would otherwise show only after a move, as failed requests. */
async function unreachedMembers(client: Client): Promise<readonly string[]> {
  const view = await client.region();
  if (!view.ok) return [];
  const { machine, machines } = view.value;
  const warnings: string[] = [];
  for (const { name, address, state } of machines) {
    if (name === machine || state !== 'alive' || (await client.on(name).version()).ok) continue;
    const remedy = address.startsWith('127.0.0.1:')
      ? `On ${name}, set region.address in fleet.toml to its private address, and restart the daemon.`
      : 'Open that port, and run idunn doctor.';
    warnings.push(`warning: ${machine} does not reach ${name} at ${address}. ${remedy}`);
  }
  return warnings;
}
