import type { Command } from 'commander';
import type { Environment } from '../edge/environment.ts';
import { hostName, targetName } from '../program/arguments.ts';
import type { Finish } from '../program/options.ts';

const nameOrWildcard = (text: string): string =>
  text.startsWith('*.') ? `*.${hostName(text.slice(2))}` : hostName(text);

export function certificateCommands(idunn: Command, environment: Environment, finish: Finish): void {
  const certificate = idunn.command('certificate').description('list and renew the certificates obtained by ACME');
  certificate
    .command('list')
    .description('show each host name with its expiry, its next order and its last failure')
    .argument('[service]', 'only the names of this service', targetName)
    .action(async (target: string | undefined, _options, command: Command) => {
      const { certificateList } = await import('./certificate.ts');
      finish(await certificateList(environment, target, command.optsWithGlobals()));
    });
  certificate
    .command('renew')
    .description('order a new certificate for a host name now, and wait for it')
    .argument('<name>', 'a host name of a route, or a wildcard such as *.example.org in quotes', nameOrWildcard)
    .option('--dns <provider>', 'set up a wildcard with this DNS provider, and ask for its credentials; off removes it')
    .option('--agree-to-terms', 'use Let’s Encrypt, and agree to its terms, if the fleet has no authority')
    .action(async (name: string, options: { readonly dns?: string }, command: Command) => {
      if (options.dns !== undefined && !name.startsWith('*.'))
        command.error(`error: --dns needs a wildcard, such as '*.${name}'`);
      const { certificateRenew } = await import('./certificate.ts');
      finish(await certificateRenew(environment, name, command.optsWithGlobals()));
    });
}
