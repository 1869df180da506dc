import type { Command } from 'commander';
import type { Environment } from '../edge/environment.ts';
import { targetName } from '../program/arguments.ts';
import { detach, type Finish, plain, reason, timeout, verbose } from '../program/options.ts';
import type { SourceFlags } from './source.ts';

const HELP = `
The editor is $VISUAL or $EDITOR, such as "code --wait". A flag that names a setting saves it without an editor:
  idunn edit api --repository https://github.com/acme/shop --deploy-on-push
  idunn edit api --watch-paths apps/api packages '!**/*.md'`;

export function editCommand(idunn: Command, environment: Environment, finish: Finish): void {
  const edit = idunn
    .command('edit')
    .description('change a service’s binding in your editor, see the plan, and apply it')
    .argument('<service>', 'a service', targetName)
    .option('--yes', 'apply a valid edit without asking')
    .option('--no-restart', 'only save the change; the next up applies it')
    .option('--repository <address>', 'deploy from this Git address, with the shared credential that is for it')
    .option('--branch <name>', 'with --repository: the branch, instead of the default one')
    .option('--host-key <key>', 'with --repository: the key of its ssh server')
    .option('--deploy-on-push', 'deploy each new commit of the branch')
    .option('--no-deploy-on-push', 'deploy only by hand')
    .option('--watch-paths <patterns...>', 'deploy a push only if it changes these paths; ! first excludes')
    .option('--no-watch-paths', 'deploy a push whatever it changes')
    .addHelpText('after', HELP);
  for (const option of [reason, detach, timeout, plain, verbose]) edit.addOption(option);
  edit.action(async (target: string, { repository, branch, hostKey, deployOnPush, watchPaths }: SourceFlags) => {
    if (repository === undefined && (branch ?? hostKey) !== undefined)
      edit.error('error: --branch and --host-key need --repository');
    if ((repository ?? deployOnPush ?? watchPaths) !== undefined)
      return finish(await (await import('./source.ts')).editSource(environment, target, edit.optsWithGlobals()));
    const { editBinding } = await import('./edit.ts');
    finish(await editBinding(environment, target, edit.optsWithGlobals()));
  });
}
