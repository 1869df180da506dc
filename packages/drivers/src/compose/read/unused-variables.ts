import type { Inspection } from './inspect.ts';

/**
 * The variables that are set, but that no compose file or untracked env file names. A name in `furtherText` also counts
 * as used. Returns none if the project has included files or a committed `.env`, because those are not searched.
 */
export function unusedVariables(
  { reading: { project, values }, text, hasDotEnv }: Inspection,
  furtherText = '',
): string[] {
  if (hasDotEnv || /^include\b|\bextends\b/m.test(text)) return [];
  const inFiles = Object.values(project.untracked).flatMap((file) => ('variables' in file ? file.variables : []));
  const words = new Set([...`${text} ${furtherText}`.split(/\W+/), ...inFiles]);
  return Object.keys(values.variables).filter((name) => !words.has(name) && !name.startsWith('COMPOSE_'));
}
