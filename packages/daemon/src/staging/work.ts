// What the three actions on a staging have in common.
import type { Requester } from '@idunn/authority';
import type { StagingEvent, StagingRequest } from '@idunn/client';
import { type Digest, type Outcome, ok, refusal, refused, risingId } from '@idunn/kernel';
import type { AnyPlan, Binding, BindingDocument } from '@idunn/release';
import { checkCommand } from '../api/ending-routes.ts';
import type { PreviewDeps } from '../previews/deps.ts';

export interface LastRelease {
  readonly plan: AnyPlan;
  readonly release: Digest;
}

export interface StagingWork extends PreviewDeps {
  readonly request: StagingRequest;
  /** Production's binding, and what it runs. */
  readonly app: BindingDocument;
  readonly live: LastRelease;
  /** Staging's service. */
  readonly target: string;
  readonly by: Requester;
  readonly signal: AbortSignal;
  readonly progress: (text: string) => void;
}

export type StagingChange = Pick<Extract<StagingEvent, { schema: 'idunn.staging/v1' }>, 'commands' | 'notes'>;

export type StagingCommand = { readonly target: string } & (
  | { readonly kind: 'down' }
  | { readonly kind: 'restore'; readonly file: string }
  | ({ readonly kind: 'up'; readonly ref: string | null } & Pick<AnyPlan, 'promoted'>)
);

export const cannot = (reason: string, remedy: string): Outcome<never> =>
  refused(refusal('staging-refused', reason, { remedy }));

/** The binding of staging's service, and then those of its parts. */
export function membersOf({ context, target }: StagingWork): readonly Binding[] {
  const { bindings, parts } = context.fleet.last.fleet;
  const own = bindings.get(target)?.binding;
  return own === undefined ? [] : [own, ...(parts?.get(target) ?? [])];
}

/** The agent of this name, or else the daemon's own machine. */
export const machineOf = ({ context }: PreviewDeps, node = ''): string =>
  context.machines.entry(node) === null ? context.machine.name : node;

/** Queues all commands at once, so that the engine finishes them without the caller (I6). */
export async function queue(
  { context: { machine }, parts, by, signal }: StagingWork,
  orders: readonly StagingCommand[],
  reason: string,
): Promise<Outcome<StagingChange['commands']>> {
  if (signal.aborted) return refused(refusal('work-aborted', 'The command was interrupted, and has changed nothing.'));
  const commands = orders.map((one) => ({
    reason,
    ...by,
    ...one,
    operationId: risingId(machine.ids, machine.clock, 'op'),
  }));
  for (const command of commands) {
    const checked = await checkCommand(parts, command, ok('known'));
    if (!checked.ok) return checked;
  }
  const queued = [];
  for (const command of commands) {
    const receipt = await parts.engine.submit(command);
    if (!receipt.ok) return receipt;
    const { kind, target, operationId } = command;
    const subject = 'file' in command ? command.file : 'ref' in command ? command.ref : null;
    queued.push({ kind, target, operationId, subject, transaction: receipt.value.transaction });
  }
  return ok(queued);
}
