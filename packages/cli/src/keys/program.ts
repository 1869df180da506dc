import type { Command } from 'commander';
import type { Environment } from '../edge/environment.ts';
import { commitName, digestName, momentName, targetName, wholeNumber } from '../program/arguments.ts';
import { type Finish, withTransactionOptions } from '../program/options.ts';

export function authorizeCommand(idunn: Command, environment: Environment, finish: Finish): void {
  idunn
    .command('authorize')
    .description('sign an authorization to deploy a commit to a service')
    .argument('<service>', 'a service', targetName)
    .option('--commit <id>', 'the full id of the commit', commitName)
    .option('--build <digest>', 'authorize only the build with this digest', digestName)
    .option('--key <file>', 'the authorizer’s key file; by default ~/.config/idunn/authorizer')
    .option('--from <when>', 'the authorization is valid from this time', momentName)
    .option('--until <when>', 'the authorization expires at this time', momentName, '7d')
    .option('--sequence <n>', 'the sequence number (default: the next one)', wholeNumber)
    .option('--for <fleet>', 'sign for this fleet without its daemon, and print the envelope', targetName)
    .option('--envelope <file>', 'submit an authorization that was signed elsewhere')
    .option('--list', 'list the authorizations and their signers')
    .action(async (target: string, _options, command: Command) => {
      const { authorize } = await import('./authorize.ts');
      finish(await authorize(environment, target, command.optsWithGlobals()));
    });
}

export function keyCommands(idunn: Command, environment: Environment, finish: Finish): void {
  const key = idunn.command('key').description('manage the fleet’s keys; only public keys are printed');
  key
    .command('list')
    .description('list the keys and their purposes')
    .action(async (_options, command: Command) => {
      const { listKeys } = await import('./key.ts');
      finish(await listKeys(environment, command.optsWithGlobals()));
    });
  key
    .command('show')
    .description('show one public key')
    .argument('<name>', 'a name from key list, or the path of a key file')
    .action(async (name: string, _options, command: Command) => {
      const { showKey } = await import('./key.ts');
      finish(await showKey(environment, name, command.optsWithGlobals()));
    });
  key
    .command('create')
    .description('create a service’s signing key before its first deployment')
    .argument('<service>', 'a service', targetName)
    .action(async (target: string, _options, command: Command) => {
      const { createKey } = await import('./key.ts');
      finish(await createKey(environment, target, command.optsWithGlobals()));
    });
  for (const [role, does] of [
    ['authorizer', 'authorizes releases'],
    ['publisher', 'signs packages'],
  ] as const) {
    key
      .command(role)
      .description(`create a personal key that ${does}`)
      .argument('[file]', `the private key file (default: ~/.config/idunn/${role})`)
      .option('--until <when>', 'the key expires at this time', momentName, '730d')
      .action(async (file: string | undefined, _options, command: Command) => {
        const { createPersonalKey } = await import('./key.ts');
        finish(await createPersonalKey(environment, role, file, command.optsWithGlobals()));
      });
  }
  withTransactionOptions(
    key
      .command('rotate')
      .description('replace a service’s signing key and redeploy the running commit')
      .argument('<service>', 'a service', targetName),
  ).action(async (target: string, _options, command: Command) => {
    const { rotateKey } = await import('./key.ts');
    finish(await rotateKey(environment, target, command.optsWithGlobals()));
  });
}
