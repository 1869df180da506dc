import { type Command, Option } from 'commander';
import type { Environment } from '../edge/environment.ts';
import { hostNames, pathPrefixes, portNumber, stores, targetName, urlPath } from '../program/arguments.ts';
import type { Finish } from '../program/options.ts';
import { imageOptions } from './image-options.ts';

/** The commands that lead from a repository to a recipe. */
export function initCommands(idunn: Command, environment: Environment, finish: Finish): void {
  const initCommand = idunn
    .command('init')
    .description('describe a repository’s service in two files, and explain each guess')
    .argument('[command...]', 'after --: the command that starts the program; Idunn fills in {port} and {state}')
    .option('--repository <directory>', 'the program’s directory in its Git work tree (default: this directory)')
    .option('--target <name>', 'the service’s name in the fleet', targetName)
    .option('--port <port>', 'the port that clients connect to', portNumber)
    .option('--prefix <path>', 'take only the paths under this prefix, on a port that others share', pathPrefixes)
    .option('--strip-prefix', 'the program gets the path without the prefix')
    .option('--domain <name>', 'serve this host name on 443, with a certificate by ACME; may be repeated', hostNames)
    .option(
      '--agree-to-terms',
      'with --domain: use Let’s Encrypt, and agree to its terms, if the fleet has no authority',
    )
    .addOption(new Option('--install', 'has no effect: Idunn installs the language').hideHelp())
    .option('--state <store>', 'a store of persistent data: [ID=]sqlite:FILE or [ID=]files:DIRECTORY', stores)
    .option('--postgres', 'Idunn manages a PostgreSQL database for it (default: if the repository uses one)')
    .option('--no-postgres', 'you manage its database, and give the address with idunn env set')
    .option('--health <path>', 'a path that answers 200 while the program is healthy', urlPath)
    .addOption(
      new Option('--tcp', 'route raw TCP; the program is healthy while it accepts connections').conflicts([
        'domain',
        'health',
        'embedded',
        'prefix',
      ]),
    )
    .addOption(
      new Option('--builder <builder>', 'what builds it; by default the Dockerfile, if an engine answers').choices([
        'dockerfile',
        'stack',
      ]),
    )
    .option(
      '--compose <file>',
      'translate this compose file as it is; repeat it for files that override it',
      (file: string, earlier: readonly string[] | undefined) => [...(earlier ?? []), file],
    )
    .option('--tests', 'run the app’s own tests in each build')
    .option('--embedded', 'the program uses the SDK, @idunn/workload')
    .option('--push', 'name no repository: commits are pushed from a clone with up --from')
    .option('--print', 'print the files instead of writing them')
    .addOption(
      new Option('--overwrite', 'update a recipe and a binding that differ, and keep your own lines').conflicts(
        'print',
      ),
    )
    .action(async (words: string[], _options, command: Command) => {
      if ('image' in command.opts()) {
        return finish(await (await import('./image.ts')).initImage(environment, words, command.optsWithGlobals()));
      }
      const { init } = await import('./init.ts');
      finish(await init(environment, words, command.optsWithGlobals()));
    });
  const ofRepository = ['repository', 'state', 'postgres', 'builder', 'tests', 'embedded', 'push'];
  imageOptions(
    initCommand,
    ofRepository,
    ['--for-up', '--machine <name>'].map((flags) => new Option(flags).hideHelp()),
  );
  idunn
    .command('try')
    .description('trial: build and start the app on empty data, and print one patch for what it needs')
    .option('--repository <directory>', 'the program’s directory in its Git work tree (default: this directory)')
    .option('--apply', 'write the patch, with its grants in the binding, without asking')
    .addOption(new Option('--for-up').hideHelp())
    .action(async (_options, command: Command) => {
      const { tryApp } = await import('../try/try.ts');
      finish(await tryApp(environment, command.optsWithGlobals()));
    });
}
