import type { JobSettingsList } from '@idunn/client';

type Command = JobSettingsList['jobs'][number]['command'];

/** As in a Dockerfile, a list in JSON is a program with its arguments. Any other text is a shell line. */
export function commandIn(text: string): Command {
  const line = text.trim();
  try {
    const words: unknown = JSON.parse(line);
    if (Array.isArray(words) && words.every((word) => typeof word === 'string')) return words;
  } catch {
    // It is not JSON, so it is a shell line.
  }
  return line === '' ? undefined : line;
}

export const commandText = (command: Command = ''): string =>
  typeof command === 'string' ? command : `[${command.map((word) => JSON.stringify(word)).join(', ')}]`;
