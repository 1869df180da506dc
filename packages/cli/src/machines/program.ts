import type { ConnectMachineRequest } from '@idunn/client';
import { type Command, InvalidArgumentError, Option } from 'commander';
import type { Environment } from '../edge/environment.ts';
import { machineName, portNumber } from '../program/arguments.ts';
import { type Finish, reason } from '../program/options.ts';
import { hostOf, type SshHost } from '../remote/host.ts';

const HELP = `
The agent on the other machine dials in to the address under [machines] in fleet.toml. This daemon decides everything.
For failover, see idunn region. To command a server from a laptop, use --host.`;

function serverOrName(text: string): SshHost | string {
  const server = /[@:.]/.test(text) ? hostOf(text) : machineName(text);
  if (server !== null) return server;
  throw new InvalidArgumentError('Give USER@SERVER, ssh://[USER@]SERVER[:PORT], or a name of a-z, 0-9 and -.');
}

function daemonAddress(text: string): ConnectMachineRequest['address'] {
  const [, name, host = name, port] = /^(?:([\w.-]+)|\[([\da-f:.]+)\])(?::(\d+))?$/i.exec(text) ?? [];
  if (host === undefined || !URL.canParse(`wss://${text}`))
    throw new InvalidArgumentError('Give HOST or HOST:PORT, with an IPv6 address in brackets.');
  return { host, ...(port !== undefined && { port: portNumber(port) }) };
}

/** The commands for machines that have an agent and no daemon. */
export function machineCommands(idunn: Command, environment: Environment, finish: Finish): void {
  const machine = idunn
    .command('machine')
    .description('run services on another machine, through an agent that dials in')
    .addHelpText('after', HELP);
  machine
    .command('add')
    .description('install the agent on a server by ssh, and connect it; repeat it to update the agent')
    .argument('<machine>', 'USER@SERVER or ssh://…; a plain name only prints a join code', serverOrName)
    .option('--name <name>', 'the machine’s name (default: the server’s host name)', machineName)
    .option('--address <host[:port]>', 'where the server reaches the daemon (default: found by trying)', daemonAddress)
    .option('--archive <file>', 'install this archive (default: one made from this command)')
    .option('--yes', 'install without asking')
    .addOption(reason)
    .action(async (typed: string | SshHost, { name, address, archive }, command: Command) => {
      if (typeof typed !== 'string') {
        const { machineAddServer } = await import('./add-server.ts');
        return finish(await machineAddServer(environment, typed, command.optsWithGlobals()));
      }
      if (name ?? address ?? archive) command.error('error: --name, --address and --archive need USER@SERVER');
      const { machineAdd } = await import('./machine.ts');
      finish(await machineAdd(environment, typed, command.optsWithGlobals()));
    });
  machine
    .command('allow')
    .description('on an added machine, as root: grant what a command without ssh to it has asked for')
    .argument('<key=value...>', 'targets, powers, programs, places, users or grants.SERVICE')
    .addOption(new Option('--agent-key <key>').hideHelp())
    .action(async (words: string[], _options, command: Command) => {
      const { machineAllow } = await import('./on-machine.ts');
      finish(await machineAllow(environment, words, command.optsWithGlobals()));
    });
  machine
    .command('install', { hidden: true })
    .description('the steps of machine add on the new server')
    .argument('[connection]', 'the daemon’s answer')
    .action(async (connection: string | undefined) => {
      finish(await (await import('./on-machine.ts')).machineInstall(environment, connection));
    });
  machine
    .command('agent')
    .description('write the agent’s folder, to copy to the other machine')
    .argument('<directory>', 'a new directory, or an agent’s folder to update')
    .action(async (directory: string, _options, command: Command) => {
      const { machineAgent } = await import('./machine-agent.ts');
      finish(await machineAgent(environment, directory, command.optsWithGlobals()));
    });
  machine
    .command('list')
    .description('show each machine with its state, system, agent and services')
    .action(async (_options, command: Command) => {
      const { machineList } = await import('./machine.ts');
      finish(await machineList(environment, command.optsWithGlobals()));
    });
  machine
    .command('remove')
    .description('end the rights of a machine’s agent at once; the programs there run on')
    .argument('<machine>', 'a machine', machineName)
    .option('--destroyed', 'state that nothing runs there any more, so that its services may start elsewhere')
    .option('--confirm <name>', 'with --destroyed: the machine’s name, instead of typing it')
    .addOption(reason)
    .action(async (name: string, _options, command: Command) => {
      const { machineRemove } = await import('./machine.ts');
      finish(await machineRemove(environment, name, command.optsWithGlobals()));
    });
}
