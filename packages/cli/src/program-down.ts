import type { Command } from 'commander';
import { targetName } from './arguments.ts';
import type { Environment } from './edge/environment.ts';
import { detach, type Finish, operation, plain, reason, timeout } from './program-options.ts';

/** The commands that end a service or a fleet. */
export function downCommands(idunn: Command, environment: Environment, finish: Finish): void {
  idunn
    .command('down')
    .description('drain and stop a target until the next up; its state is kept')
    .argument('<target>', 'a target', targetName)
    .addOption(operation)
    .addOption(reason)
    .addOption(detach)
    .addOption(timeout)
    .addOption(plain)
    .action(async (target: string, _options, command: Command) => {
      const { down } = await import('./commands/down.ts');
      finish(await down(environment, target, command.optsWithGlobals()));
    });
}
