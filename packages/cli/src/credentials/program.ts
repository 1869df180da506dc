import { type Command, Option } from 'commander';
import type { Environment } from '../edge/environment.ts';
import { type Finish, reason } from '../program/options.ts';

const SCOPE = 'a Git host, or an owner or a group on it, such as github.com/acme';

const commands = () => import('./git.ts');

export function gitCredentialCommands(secret: Command, environment: Environment, finish: Finish): void {
  const git = secret.command('git').description('manage the Git credentials that several services share');
  git
    .command('set')
    .description('store a token for https addresses, from standard input or a hidden prompt')
    .argument('<scope>', SCOPE)
    .allowExcessArguments()
    .option('--user <name>', 'the user name, if the host needs a certain one; services copy it into token_user')
    .addOption(reason)
    .action(async (scope: string, _options, command: Command) => {
      if (command.args.length > 1)
        command.error('error: a token is never an argument, where other users can see it; give it on standard input');
      finish(await (await commands()).setGitToken(environment, scope, command.optsWithGlobals()));
    });
  git
    .command('keygen')
    .description('store a new key for ssh addresses, and print its public half')
    .argument('<scope>', SCOPE)
    .option('--replace', 'replace the key that this scope has')
    .addOption(reason)
    .action(async (scope: string, _options, command: Command) => {
      finish(await (await commands()).makeGitKey(environment, scope, command.optsWithGlobals()));
    });
  git
    .command('list')
    .description('list the credentials, and the services that use each')
    .action(async (_options, command: Command) => {
      finish(await (await commands()).listGitCredentials(environment, command.optsWithGlobals()));
    });
  git
    .command('remove')
    .description('delete the token and the key of a scope, unless they are in use')
    .argument('<scope>', SCOPE)
    .addOption(new Option('--kind <kind>', 'delete only this one').choices(['token', 'key']))
    .addOption(reason)
    .action(async (scope: string, _options, command: Command) => {
      finish(await (await commands()).removeGitCredential(environment, scope, command.optsWithGlobals()));
    });
}
