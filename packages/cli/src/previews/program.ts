import { type Command, InvalidArgumentError } from 'commander';
import type { Environment } from '../edge/environment.ts';
import { targetName } from '../program/arguments.ts';
import { OR_HERE, targetHere } from '../program/here.ts';
import { detach, type Finish, plain, reason, verbose } from '../program/options.ts';
import type * as Commands from './preview.ts';

const EXAMPLES = `
Examples:
  idunn preview up                          the branch that is checked out here
  idunn preview up fix/login --service shop
  idunn preview up --pull 12 --commit SHA   one commit of a fork

The service's binding must allow previews: docs/guides/previews.md.`;

const CHANGES = {
  up: 'deploy a branch at its own URL; a preview that exists keeps its data',
  reset: 'give a preview new data',
  down: 'remove a preview with all its data',
} as const;

const commands = (): Promise<typeof Commands> => import('./preview.ts');

function pullNumber(text: string): number {
  if (/^[#!]?[1-9]\d{0,8}$/.test(text)) return Number(text.replace(/^[#!]/, ''));
  throw new InvalidArgumentError('It is the number of a pull request, such as 12.');
}

export function previewCommands(idunn: Command, environment: Environment, finish: Finish): void {
  const preview = idunn
    .command('preview')
    .description('run a branch at its own URL, on its own data')
    .addHelpText('after', EXAMPLES);
  const verb = (name: string, description: string): Command =>
    preview.command(name).description(description).option('--service <name>', `the service ${OR_HERE}`, targetName);
  const serviceOf = async (command: Command): Promise<string> =>
    command.opts()['service'] ?? targetHere(environment, command, '.', '--service ');
  for (const [action, description] of Object.entries(CHANGES) as [keyof typeof CHANGES, string][]) {
    const command = verb(action, description)
      .argument('[branch]', 'a branch of the origin (default: the one checked out here)')
      .option('--pull <number>', 'a pull request instead', pullNumber);
    if (action === 'up') command.option('--commit <id>', 'the commit of that pull request which may run');
    for (const option of [reason, detach, plain, verbose]) command.addOption(option);
    command.action(async (typed: string | undefined, { pull, commit }: { pull?: number; commit?: string }) => {
      if (typed !== undefined && pull !== undefined) command.error('error: name a branch or --pull, but not both');
      if (commit !== undefined && pull === undefined) command.error('error: --commit needs --pull');
      const [service, { changePreview, branchHere }] = [await serviceOf(command), await commands()];
      const branch = pull === undefined ? (typed ?? (await branchHere(environment))) : undefined;
      if (branch === null) return command.error('error: no branch is checked out here, so name one');
      const request = { action, branch: branch?.replace(/^refs\/heads\//, ''), pull, commit: commit?.toLowerCase() };
      finish(await changePreview(environment, service, request, command.optsWithGlobals()));
    });
  }
  verb('list', 'list the previews, with their URLs and password').action(async (_options, command: Command) => {
    const service = await serviceOf(command);
    finish(await (await commands()).listPreviews(environment, service, command.optsWithGlobals()));
  });
}
