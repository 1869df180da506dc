import type { Command } from 'commander';
import type { Environment } from '../edge/environment.ts';
import { targetName } from '../program/arguments.ts';
import type { Finish } from '../program/options.ts';

export function webhookCommand(idunn: Command, environment: Environment, finish: Finish): void {
  idunn
    .command('webhook')
    .description('show the URL and secret with which a forge announces pushes')
    .argument('<service>', 'a service', targetName)
    .option('--rotate', 'replace the secret; the old one stops working at once')
    .action(async (target: string, _options, command: Command) => {
      const { showWebhook } = await import('./webhook.ts');
      finish(await showWebhook(environment, target, command.optsWithGlobals()));
    });
}
