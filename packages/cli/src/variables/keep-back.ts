import type { RefusalAnswer } from '@idunn/client';
import type { Context } from '../context.ts';
import { printLines } from '../render/print.ts';

/**
 * A deployment would bring back the changes of variables that a rollback has undone. On a terminal, this offers to keep
 * the rolled-back values. `changed` names the variables that the command sets itself. Returns a refusal if the command
 * must stop, or `null` to go on.
 */
export async function offerToKeepBack(
  { environment, client, json, isTenant }: Context,
  target: string,
  { plain, yes }: { readonly plain?: boolean; readonly yes?: true },
  changed: readonly string[] = [],
): Promise<RefusalAnswer | null> {
  const isAtTerminal = environment.out.terminal && environment.err.terminal && !environment.isUnattended?.();
  if (!isAtTerminal || json || plain || yes || isTenant) return null;
  const listed = await client.variables(target);
  const rolledBack = listed.ok ? listed.value.rolledBack : undefined;
  const names = rolledBack?.names.filter((name) => !changed.includes(name)) ?? [];
  if (rolledBack === undefined || names.length === 0) return null;

  const answer = await environment.ask(
    `A rollback has undone the change of ${names.join(', ')}, and this command would bring it back. ` +
      'Keep it back? [Y/n] ',
  );
  if (answer === null) {
    return {
      code: 'request-invalid',
      reason: 'Nothing was changed.',
      remedy: 'Run the command again, and answer y or n.',
    };
  }
  if (/^no?$/i.test(answer.trim())) return null;
  const saved = await client.changeVariables(target, { variables: [], from: { release: rolledBack.release, names } });
  if (!saved.ok) return saved.refusal;
  // This stays saved even if the command is then refused.
  printLines(environment.err, [`Saved ${names.join(', ')} as in the live release.`]);
  return null;
}
