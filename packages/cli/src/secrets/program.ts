import { ENV_FORMATS } from '@idunn/install/env-file';
import { SECRET_NAME, SECRET_NAME_RULE } from '@idunn/kernel/text';
import { type Command, Option } from 'commander';
import { gitCredentialCommands } from '../credentials/program.ts';
import type { Environment } from '../edge/environment.ts';
import { targetName } from '../program/arguments.ts';
import { orHere } from '../program/here.ts';
import { type Finish, reason, withTransactionOptions } from '../program/options.ts';
import type * as Commands from './secret.ts';

const EXAMPLES = `
Examples:
  idunn secret set shop DATABASE_URL              asks for the value without showing it
  idunn secret set shop tls.key < key.pem
  idunn secret import shop .env
  dokku config:export shop | idunn secret import shop --format dokku
  idunn secret rotate shop SESSION_KEY --generate
  idunn secret git set github.com/acme            one token for all repositories of acme`;

const commands = (): Promise<typeof Commands> => import('./secret.ts');

const generate = new Option('--generate', 'use 32 random bytes in hexadecimal, which nobody is shown').conflicts('raw');
const raw = new Option('--raw', 'keep the line end of a one-line value');

/** Commander would echo an invalid argument in its message, and this one may be a secret value (F30). */
function checkName(command: Command, name: string): void {
  if (command.args.length > 2 || name.includes('=')) {
    command.error('error: a value is never an argument, where other users can see it; give it on standard input');
  }
  if (!SECRET_NAME.test(name)) command.error(`error: the name of a secret ${SECRET_NAME_RULE}`);
}

export function secretCommands(idunn: Command, environment: Environment, finish: Finish): void {
  const secret = idunn
    .command('secret')
    .description('manage the stored secrets of services; values are never printed')
    .addHelpText('after', EXAMPLES);
  secret
    .command('set')
    .description('store a value from standard input or a hidden prompt')
    .argument('<service>', 'a service', targetName)
    .argument('<name>', 'the name of the secret')
    .allowExcessArguments()
    .addOption(generate)
    .addOption(raw)
    .addOption(
      new Option('--previous', 'go back to the previous value, until the new one has passed its watch').conflicts([
        'generate',
        'raw',
      ]),
    )
    .addOption(reason)
    .action(async (target: string, name: string, _options, command: Command) => {
      checkName(command, name);
      finish(await (await commands()).setSecret(environment, target, name, command.optsWithGlobals()));
    });
  secret
    .command('keygen')
    .description('store a new deploy key for an ssh repository, and print its public half')
    .argument('<service>', 'a service', targetName)
    .argument('[name]', 'the name of the secret', 'deploy-key')
    .option('--replace', 'replace a stored secret of this name')
    .addOption(reason)
    .action(async (target: string, name: string, _options, command: Command) => {
      checkName(command, name);
      const { generateDeployKey } = await import('./keygen.ts');
      finish(await generateDeployKey(environment, target, name, command.optsWithGlobals()));
    });
  secret
    .command('import')
    .description('store every variable of an env file')
    .argument('<service>', 'a service', targetName)
    .argument('[file]', 'the env file; - is standard input', '-')
    .addOption(new Option('--format <tool>', 'read the file as this tool does').choices(ENV_FORMATS))
    .option('--allow-empty', 'let an empty value replace a stored one')
    .addOption(reason)
    .action(async (target: string, file: string, _options, command: Command) => {
      const { importSecrets } = await import('./secret-import.ts');
      finish(await importSecrets(environment, target, file, command.optsWithGlobals()));
    });
  secret
    .command('list')
    .description('list the secrets, their sources, and who changed them when')
    .argument('[service]', 'show only this service', targetName)
    .action(async (target: string | undefined, _options, command: Command) => {
      finish(await (await commands()).listSecrets(environment, target, command.optsWithGlobals()));
    });
  withTransactionOptions(
    secret
      .command('rotate')
      .description('replace a value and switch to a process that has it, or replace the machine’s key')
      .addArgument(orHere('[service]', 'a service').argParser(targetName))
      .argument('[name]', 'the name of the secret')
      .allowExcessArguments()
      // --generate excludes --operation-id: a repeat would store another value without restarting again.
      .addOption(new Option(generate.flags, generate.description).conflicts(['raw', 'operationId']))
      .addOption(raw)
      .addOption(new Option('--key', 'encrypt all stored secrets under a new key').conflicts(['generate', 'raw'])),
  ).action(async (target: string | undefined, name: string | undefined, { key }, command: Command) => {
    if (key === true && target === undefined) {
      return finish(await (await commands()).rotateSecretKey(environment, command.optsWithGlobals()));
    }
    if (key === true || target === undefined || name === undefined) {
      return command.error('error: give either a service and a name, or --key');
    }
    checkName(command, name);
    finish(await (await commands()).rotateSecret(environment, target, name, command.optsWithGlobals()));
  });
  secret
    .command('remove')
    .description('delete a stored value')
    .argument('<service>', 'a service', targetName)
    .argument('<name>', 'the name of the secret')
    .addOption(reason)
    .action(async (target: string, name: string, _options, command: Command) => {
      checkName(command, name);
      finish(await (await commands()).removeSecret(environment, target, name, command.optsWithGlobals()));
    });
  gitCredentialCommands(secret, environment, finish);
}
