import type { InspectedProject } from './inspect.ts';
import { untrackedContents } from './values.ts';

/**
 * The variables that are set, but that no compose file or untracked file names. A plan uses this quick search instead
 * of asking Compose. Returns none if the project has included files or a committed `.env`, which are not searched.
 */
export function unusedVariables({ reading: { project, values }, text, hasDotEnv }: InspectedProject): string[] {
  if (hasDotEnv || /^include\b|\bextends\b/m.test(text)) return [];
  const words = new Set([text, ...untrackedContents(project.untracked, values).values()].join(' ').split(/\W+/));
  return Object.keys(values.variables).filter((name) => !words.has(name) && !name.startsWith('COMPOSE_'));
}
