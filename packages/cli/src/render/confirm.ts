import { type Context, refuse } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';

/**
 * Asks the user to type a name, or takes it from `--confirm`. Returns `null` if it matches. Otherwise prints a refusal
 * and returns its exit code.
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

/** Asks a question whose default is no. Without a terminal the answer is no. */
export async function agrees(environment: Pick<Environment, 'ask'>, question: string): Promise<boolean> {
  return /^y(?:es)?$/i.test((await environment.ask(`${question} [y/N] `))?.trim() ?? '');
}
