import type { ServerAdded } from '@idunn/client';
import type { Context } from '../context.ts';
import { bindingFileOf } from '../init/drafts.ts';
import { printJson, printLines } from '../render/print.ts';
import { signsOf } from '../render/style.ts';

/**
 * Prints the result of `idunn add` for a project: the container that a lone Dockerfile got, or the lines to merge into
 * a compose file. The parameter `idunn` is the prefix of each suggested command.
 */
export function reportForProject(
  { environment, located, json, style }: Context,
  { target, idunn }: { readonly target: string; readonly idunn: string },
  { server, variables, changed, isNew }: ServerAdded,
  { lines, passwordVariable }: NonNullable<ServerAdded['project']>,
): void {
  const written = changed.map((name) => bindingFileOf(located.directory, name));
  const isLoneDockerfile = lines.length === 0;
  const notes = isLoneDockerfile && isNew ? ['The next deployment starts it, empty.'] : [];
  const commit = [
    ...(passwordVariable === null ? [] : [`${idunn} env set ${target} ${passwordVariable}=$(openssl rand -hex 24)`]),
    `git commit -am "Add ${server}"`,
  ];
  const next = [...(isLoneDockerfile ? [] : commit), `${idunn} up ${target}`];
  const yes = style.good(signsOf(style).yes);
  const result = isLoneDockerfile
    ? [
        ...written.map((path) => `${yes} wrote ${path}`),
        `${yes} ${target} has the container ${server}, and finds it in ${variables.join(', ')}`,
        ...notes.map((note) => `  ${note}`),
      ]
    : ['Idunn runs your compose file as it is written. Merge these lines into it:', '', ...lines];
  if (json) printJson(environment, { schema: 'idunn.add/v1', target, server, written, variables, notes, next, lines });
  else printLines(environment.out, [...result, '', style.bold('Next'), ...next.map((words) => `  ${words}`)]);
}
