// `idunn machine add SSH-ADDRESS`. The two servers need no ssh to each other, so this command carries the join code.
import { type Answer, answered, type ConnectMachineRequest } from '@idunn/client';
import { outputOf } from '@idunn/kernel/programs';
import { type CommonOptions, type Context, openContext, refuse, show } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { reasonIn } from '../region/members.ts';
import { destinationOf, type SshHost } from '../remote/host.ts';
import type { SshDestination } from '../remote/ssh.ts';
import { printLines } from '../render/print.ts';
import { destinationAt, installOnServer, runForJson } from '../server/further.ts';
import { surveyServer } from '../server/survey.ts';

export interface AddMachineOptions extends Pick<ConnectMachineRequest, 'name' | 'address' | 'reason'> {
  /** Updates a machine that has already joined to the build of this command. */
  readonly update?: true;
  readonly yes?: boolean | undefined;
  readonly archive?: string | undefined;
}

export interface AddedMachine {
  readonly schema: 'idunn.machine-added/v1';
  readonly name: string;
  readonly ssh: string;
  /** Where its agent reaches the daemon. */
  readonly url: string;
}

const START_AGENT = 'connect it to the daemon, which opens a port for that, and start its agent, now and at each boot';

/** Resolves a server's name, which may be an alias in this user's ssh configuration. */
async function realHostOf({ host, configuration }: SshDestination): Promise<string> {
  const shown = await outputOf('ssh', ['-G', ...destinationOf(host, configuration)]).catch(() => '');
  return /^hostname ([\w.:-]+)$/m.exec(shown)?.[1] ?? host.name;
}

/** Adds a server to the fleet. If it has joined already, this restarts its agent, and its services keep running. */
export async function addMachineBySsh(
  { environment, client, server, json }: Context,
  host: SshHost,
  options: AddMachineOptions,
): Promise<Answer<AddedMachine>> {
  const { yes, archive, name, address } = options;
  const say = (line: string): void => (json ? undefined : printLines(environment.out, [line]));
  // Ask the daemon first, so that nothing is installed if it is unreachable or too old.
  const reached = await client.prepareMachines({ services: [] });
  if (!reached.ok) return reached;
  const surveyed = await surveyServer(destinationAt(environment, host));
  if (!surveyed.ok) return surveyed;
  const [update, later] = surveyed.value.hasAgent ? [options.update === true, []] : [true, [START_AGENT]];
  const wanted = { daemon: false, surveyed: surveyed.value, update, later, yes, json, archive };
  const installed = await installOnServer(environment, host, wanted);
  if (!installed.ok) return installed;
  const { destination, survey } = installed.value;
  say('Installing the agent…');
  const agent = await runForJson<{ publicKey: string }>(environment, destination, ['machine', 'install']);
  if (!agent.ok) return agent;
  const ssh = destination.host.url;
  const connection = await client.connectMachine({
    ssh,
    hostName: survey.hostName,
    publicKey: agent.value.publicKey,
    ...(name !== undefined && { name }),
    ...(address && { address }),
    ...(server && { reachedAt: await realHostOf(server.destination) }),
    ...reasonIn(options),
  });
  if (!connection.ok) return connection;
  say(`Connecting ${connection.value.name} to the daemon…`);
  const words = ['machine', 'install', JSON.stringify(connection.value)];
  const joined = await runForJson<{ url: string }>(environment, destination, words);
  if (!joined.ok) return joined;
  return answered({ schema: 'idunn.machine-added/v1', name: connection.value.name, ssh, url: joined.value.url });
}

export async function machineAddServer(
  environment: Environment,
  host: SshHost,
  options: AddMachineOptions & CommonOptions,
): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  return show(opened.value, addMachineBySsh(opened.value, host, { ...options, update: true }), ({ name, url }) => [
    `${name} is connected to ${new URL(url).host}${url.startsWith('wss:') ? ' by TLS' : ''}. Its agent starts at boot.`,
    `Next: ${opened.value.server?.idunn ?? 'idunn'} move SERVICE ${name}`,
  ]);
}
