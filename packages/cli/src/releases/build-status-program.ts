import { type Command, Option } from 'commander';
import type { Environment } from '../edge/environment.ts';
import { buildName, reasonText, targetName, wholeNumber } from '../program/arguments.ts';
import { detach, type Finish, reason, verbose } from '../program/options.ts';
import { withPreconditions } from '../program/preconditions.ts';

/** The subcommands of `idunn release` that show and change the lifecycle state of builds. */
export function buildStatusCommands(release: Command, environment: Environment, finish: Finish): void {
  const status = () => import('./build-status.ts');
  const about = (verb: string, description: string): Command =>
    release.command(verb).description(description).argument('<build>', 'a build, or its first digits', buildName);
  const why = ['--reason <text>', 'why; idunn history and every error about the build show it', reasonText] as const;
  const action =
    (name: 'showBuild' | 'revoke' | 'retire' | 'admit') => async (build: string, _options: unknown, command: Command) =>
      finish(await (await status())[name](environment, build, command.optsWithGlobals()));

  release
    .command('list')
    .description('list the builds of the fleet, or the releases that a service can roll back to')
    .argument('[service]', 'a service', targetName)
    .addOption(verbose)
    .action(async (target: string | undefined, _options, command: Command) => {
      if (target === undefined)
        return finish(await (await status()).listBuilds(environment, command.optsWithGlobals()));
      const { listReleases } = await import('../deploy/rollback.ts');
      finish(await listReleases(environment, target, command.optsWithGlobals()));
    });
  about('show', 'show the state of a build, and which services use it').addOption(verbose).action(action('showBuild'));
  withPreconditions(about('revoke', 'end a build on every service, and keep it from coming back'))
    .requiredOption(...why)
    .addOption(new Option('--stop', 'take down each service that serves it').conflicts('replace'))
    .option('--replace', 'first promote another retained build on each service that serves it')
    .addOption(detach)
    .option('--timeout <seconds>', 'stop following after this many seconds (default: 300)', wholeNumber)
    .action(action('revoke'));
  withPreconditions(about('retire', 'let a build go on running, but deploy it no more'))
    .addOption(reason)
    .action(action('retire'));
  withPreconditions(about('admit', 'allow a retired or revoked build again; nothing starts'))
    .requiredOption(...why)
    .action(action('admit'));
}
