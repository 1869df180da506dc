import { type Command, Option } from 'commander';
import type { Environment } from '../edge/environment.ts';
import { checkEnv } from '../init/image-options.ts';
import { collect, targetName } from '../program/arguments.ts';
import { type Finish, withTransactionOptions } from '../program/options.ts';

const EXAMPLES = `
Examples:
  idunn catalogue search blog
  idunn up blog --app ghost --domain blog.example.org`;

const OF_OTHER_SOURCES = 'image compose from ref artifact at takeOver store goLive discard'.split(' ');

/** The option of `up` that adds a service from a catalogue. */
export const appOption = (): Option =>
  new Option('--app <app>', 'add this app of a catalogue; idunn catalogue search lists them').conflicts(
    OF_OTHER_SOURCES,
  );

export function catalogueCommands(idunn: Command, environment: Environment, finish: Finish): void {
  const catalogue = idunn
    .command('catalogue')
    .description('find an app to deploy, and update a service from its template')
    .addHelpText('after', EXAMPLES);
  catalogue
    .command('search')
    .description('list the apps that have all these words, or every app')
    .argument('[words...]', 'parts of a name, a tag or a description')
    .option('--category <name>', 'list only this category')
    .option('--refresh', 'fetch the catalogues now, not once a day')
    .action(async (words: string[], _options, command: Command) => {
      const { searchCatalogue } = await import('./search.ts');
      finish(await searchCatalogue(environment, words, command.optsWithGlobals()));
    });
  catalogue
    .command('login')
    .description('show the address of a service, and the users and passwords that Idunn has generated')
    .argument('<service>', 'a service', targetName)
    .action(async (target: string, _options, command: Command) => {
      const { showLogin } = await import('./login.ts');
      finish(await showLogin(environment, target, command.optsWithGlobals()));
    });
  catalogue
    .command('diff')
    .description('show how the template of a service has changed; change nothing')
    .argument('<service>', 'a service', targetName)
    .option('--merged', 'print the compose file with that change, and with each conflict marked')
    .action(async (target: string, _options, command: Command) => {
      const { showDifference } = await import('./update.ts');
      finish(await showDifference(environment, target, command.optsWithGlobals()));
    });
  withTransactionOptions(
    catalogue
      .command('update')
      .description('show the change of the template, merge it with your edits, and deploy it')
      .argument('<service>', 'a service', targetName)
      .option('--resolved <file>', 'take this compose file, with your edits and without conflicts')
      .option('--env <name=value>', 'set a variable that the new template needs; may be repeated', collect)
      .option('--grant <grant>', 'from now on, allow this on the machine; may be repeated', collect)
      .option('--yes', 'do not ask'),
  ).action(async (target: string, _options, command: Command) => {
    checkEnv(command);
    const { updateFromTemplate } = await import('./update.ts');
    finish(await updateFromTemplate(environment, target, command.optsWithGlobals()));
  });
}
