import type { Command } from 'commander';
import type { Environment } from '../edge/environment.ts';
import { targetName } from '../program/arguments.ts';
import { type Finish, reason } from '../program/options.ts';

export function maintenanceCommands(idunn: Command, environment: Environment, finish: Finish): void {
  const maintenance = idunn
    .command('maintenance')
    .description('show visitors a maintenance page, or the service again');
  for (const [verb, what] of [
    ['on', 'answer every request with 503 and a page; the service runs on, and can be deployed'],
    ['off', 'pass requests to the service again'],
  ] as const) {
    maintenance
      .command(verb)
      .description(what)
      .argument('<service>', 'a service', targetName)
      .addOption(reason)
      .action(async (target: string, _options, command: Command) => {
        const { setMaintenance } = await import('./maintenance.ts');
        finish(await setMaintenance(environment, target, verb === 'on', command.optsWithGlobals()));
      });
  }
}
