import type { Command } from 'commander';
import type { Environment } from '../edge/environment.ts';
import { targetName } from '../program/arguments.ts';
import type { Finish } from '../program/options.ts';

export function packageCommands(release: Command, environment: Environment, finish: Finish): void {
  release
    .command('push')
    .description('push the build that a service serves to an OCI registry, as a signed package')
    .argument('<service>', 'a service', targetName)
    .argument('<repository>', 'HOST/NAME, or HOST/NAME:TAG')
    .option('--sign-with <file>', 'also sign it with this publisher’s key, which stays on this machine')
    .option('--sbom <file>', 'sign and attach this CycloneDX JSON file')
    .option('--for-tenant <name>', 'let only this tenant deploy it')
    .action(async (target: string, name: string, _options, command: Command) => {
      const { pushRelease } = await import('./transfer.ts');
      finish(await pushRelease(environment, target, name, command.optsWithGlobals()));
    });
  release
    .command('pull')
    .description('fetch a package ahead of its deployment; it deploys nothing')
    .argument('<package>', 'HOST/NAME@DIGEST, or HOST/NAME:TAG')
    .action(async (name: string, _options, command: Command) => {
      const { pullRelease } = await import('./transfer.ts');
      finish(await pullRelease(environment, name, command.optsWithGlobals()));
    });
}
