import type { Command } from 'commander';
import type { Environment } from '../edge/environment.ts';
import type { Finish } from '../program/options.ts';

export function completionCommands(idunn: Command, environment: Environment, finish: Finish): void {
  idunn
    .command('completion')
    .description('print the completion script of a shell')
    .addArgument(idunn.createArgument('<shell>', 'bash, zsh or fish').choices(['bash', 'zsh', 'fish']))
    .action(async (shell: string) => {
      const { completion } = await import('./completion.ts');
      finish(completion(environment, idunn, shell as 'bash' | 'zsh' | 'fish'));
    });
  idunn
    .command('__targets', { hidden: true })
    .description('the services of the fleet, one a line, for completion scripts')
    .action(async (_options, command: Command) => {
      const { listTargets } = await import('./completion.ts');
      finish(await listTargets(environment, command.optsWithGlobals(), false));
    });
  idunn
    .command('__subjects', { hidden: true })
    .description('the profiles and services of the fleet, one a line, for completion scripts')
    .action(async (_options, command: Command) => {
      const { listTargets } = await import('./completion.ts');
      finish(await listTargets(environment, command.optsWithGlobals(), true));
    });
}
