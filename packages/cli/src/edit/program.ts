import type { Command } from 'commander';
import type { Environment } from '../edge/environment.ts';
import { targetName } from '../program/arguments.ts';
import { detach, type Finish, plain, reason, timeout, verbose } from '../program/options.ts';

export function editCommand(idunn: Command, environment: Environment, finish: Finish): void {
  const edit = idunn
    .command('edit')
    .description('change a service’s binding in your editor, see the plan, and apply it')
    .argument('<service>', 'a service', targetName)
    .option('--yes', 'apply a valid edit without asking')
    .option('--no-restart', 'only save the change; the next up applies it')
    .addHelpText('after', '\nThe editor is $VISUAL or $EDITOR, such as "code --wait".');
  for (const option of [reason, detach, timeout, plain, verbose]) edit.addOption(option);
  edit.action(async (target: string) => {
    const { editBinding } = await import('./edit.ts');
    finish(await editBinding(environment, target, edit.optsWithGlobals()));
  });
}
