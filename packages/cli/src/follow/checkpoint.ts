// Brackets a command that may change a service's settings. If it fails, the daemon puts them back.
import type { Context } from '../context.ts';
import { EXIT } from '../exit.ts';
import { printLines } from '../render/print.ts';

/** `undefined` for a service that has never served, and for a caller who may change no setting. */
export async function openCheckpoint({ client, isTenant }: Context, target: string): Promise<string | undefined> {
  const opened = isTenant ? null : await client.openCheckpoint(target, {});
  return (opened?.ok && opened.value.checkpoint) || undefined;
}

/** Runs the part of a command that saves settings and deploys them. It must use the context that it is given. */
export async function underCheckpoint(
  context: Context,
  target: string,
  checkpoint: string | undefined,
  change: (context: Context, request: { readonly checkpoint?: string }) => Promise<number>,
): Promise<number> {
  if (checkpoint === undefined) return change(context, {});
  const exit = await change({ ...context, client: context.client.under(checkpoint) }, { checkpoint });
  await closeCheckpoint(context, target, checkpoint, exit);
  return exit;
}

/** Returns whether the change is undone, and says so. */
export async function closeCheckpoint(
  { client, environment, json }: Context,
  target: string,
  checkpoint: string | undefined,
  exit: number,
): Promise<boolean> {
  if (checkpoint === undefined || exit === EXIT.done) return false;
  const closed = await client.closeCheckpoint(target, { checkpoint, hasFailed: exit !== EXIT.going });
  const isUndone = closed.ok && closed.value.isUndone;
  if (isUndone && !json) printLines(environment.err, ['The settings stay as they were.']);
  return isUndone;
}
