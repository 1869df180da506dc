import { type Command, Option } from 'commander';
import { subjectName } from './arguments.ts';
import type { Environment } from './edge/environment.ts';
import type { Finish } from './program-options.ts';

export function graphCommand(idunn: Command, environment: Environment, finish: Finish): void {
  idunn
    .command('graph')
    .description('show which target needs which, and what blocks what')
    .argument('[target-or-profile]', 'a target, or profile:NAME (default: every target)', subjectName)
    .addOption(new Option('--dot', 'print it for Graphviz').conflicts('json'))
    .action(async (subject: string | undefined, _options, command: Command) => {
      const { graph } = await import('./commands/graph.ts');
      finish(await graph(environment, subject, command.optsWithGlobals()));
    });
}
