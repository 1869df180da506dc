import type { ServerAdded } from '@idunn/client';
import type { Context } from '../context.ts';
import { bindingFileOf } from '../init/drafts.ts';
import { printJson, printLines } from '../render/print.ts';
import { signsOf } from '../render/style.ts';

/** Reports what a lone Dockerfile got, or the lines that a compose file needs. `idunn` begins each command. */
export function reportForProject(
  { environment, located, json, style }: Context,
  { target, idunn }: { readonly target: string; readonly idunn: string },
  { server, variables, changed, isNew }: ServerAdded,
  { lines, passwordVariable }: NonNullable<ServerAdded['project']>,
): void {
  const written = changed.map((name) => bindingFileOf(located.directory, name));
  const isLone = lines.length === 0;
  const notes = isLone && isNew ? ['The next deployment starts it, empty.'] : [];
  const commit = [
    ...(passwordVariable === null ? [] : [`${idunn} env set ${target} ${passwordVariable}=$(openssl rand -hex 24)`]),
    `git commit -am "Add ${server}"`,
  ];
  const next = [...(isLone ? [] : commit), `${idunn} up ${target}`];
  const yes = style.good(signsOf(style).yes);
  const result = isLone
    ? [
        ...written.map((path) => `${yes} wrote ${path}`),
        `${yes} ${target} has the container ${server}, and finds it in ${variables.join(', ')}`,
        ...notes.map((note) => `  ${note}`),
      ]
    : ['Idunn runs your compose file as it is written. Merge these lines into it:', '', ...lines];
  if (json) printJson(environment, { schema: 'idunn.add/v1', target, server, written, variables, notes, next, lines });
  else printLines(environment.out, [...result, '', style.bold('Next'), ...next.map((words) => `  ${words}`)]);
}
