import { type Context, refuse } from '../context.ts';
import { EXIT } from '../exit.ts';

/**
 * Has a name typed out, or takes it from `--confirm`. Answers `null` if it is the right one, and otherwise the exit
 * code of the refusal that it printed.
 */
export async function confirmName(
  { environment, json }: Context,
  { name, command, warning }: { readonly name: string; readonly command: string; readonly warning: readonly string[] },
  given: string | undefined,
): Promise<number | null> {
  const typed =
    given ?? (await environment.ask(`${warning.join('\n')}\nThis cannot be undone. Type ${name} to go on: `));
  if (typed?.trim() === name) return null;
  refuse(environment, json, {
    code: 'words-invalid',
    reason:
      typed === null ? 'nothing was confirmed, so nothing changed' : `the confirmation is not ${name}; nothing changed`,
    remedy: `Run ${command} on a terminal and type the name, or add --confirm ${name}.`,
  });
  return EXIT.usage;
}
