import type { Command } from 'commander';
import type { Environment } from '../edge/environment.ts';
import { machineName } from '../program/arguments.ts';
import { type Finish, reason } from '../program/options.ts';

const HELP = `
The agent on the other machine dials in to the address under [machines] in fleet.toml. This daemon decides everything.
For services that move between machines, see idunn region. To command a server from a laptop, use --host.`;

/** The commands for machines that have an agent and no daemon. */
export function machineCommands(idunn: Command, environment: Environment, finish: Finish): void {
  const machine = idunn
    .command('machine')
    .description('run services on another machine, through an agent that dials in')
    .addHelpText('after', HELP);
  machine
    .command('add')
    .description('invite a machine: print a join code that works once, and the steps to take there')
    .argument('<machine>', 'the name by which bindings choose it', machineName)
    .addOption(reason)
    .action(async (name: string, _options, command: Command) => {
      const { machineAdd } = await import('./machine.ts');
      finish(await machineAdd(environment, name, command.optsWithGlobals()));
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
