// The types and helpers that adding a staging, copying data to it and promoting it have in common.

import type { Readable } from 'node:stream';
import type { Requester } from '@idunn/authority';
import type { StagingEvent, StagingRequest } from '@idunn/client';
import type { AnyPlan, Binding, BindingDocument, SealedRelease } from '@idunn/config';
import type { ScrubOrder } from '@idunn/host';
import { type Outcome, ok, refusal, refused, risingId } from '@idunn/kernel';
import { checkCommand } from '../../access/api/ending-routes.ts';
import type { PreviewDeps } from '../previews/deps.ts';
import type { PromotionSide } from './differences.ts';
import type { NamedImage } from './image-record.ts';

/** The daemon's dependencies, and the caller of one request. */
export interface StagingCall extends PreviewDeps {
  readonly by: Requester;
  readonly signal: AbortSignal;
  readonly progress: (text: string) => void;
}

export interface StagingWork extends StagingCall {
  readonly request: StagingRequest;
  /** Production's binding. */
  readonly app: BindingDocument;
  /** The environment that gets the build or gives the data. It is production, or a staging higher up. */
  readonly upper: Binding;
  /** Acts on `upper`. */
  readonly production: ProductionPort;
  /** The environments between the two. */
  readonly skipped: readonly string[];
  /** The name of the staging service. */
  readonly target: string;
}

export interface StagedBuild {
  readonly plan: AnyPlan;
  readonly release: SealedRelease;
}

export type CopyDownOrder = Omit<ScrubOrder, 'file' | 'plan' | 'release'>;

/** What a staging needs of production and its parts. In a region, another daemon may run them. */
export interface ProductionPort {
  read(target: string): Promise<Outcome<{ readonly plan: AnyPlan; readonly variables: PromotionSide['variables'] }>>;
  /** Gives the service whose plan is `live` a build and its commit. */
  receive(staged: StagedBuild, live: AnyPlan): Promise<Outcome<unknown>>;
  /** Makes a service's binding name this image. It is missing if the binding is on another member. */
  nameImage?(target: string, named: NamedImage): Promise<Outcome<unknown>>;
  /** Deploys to production. The app's command must come before those of its parts. */
  deploy(orders: readonly StagingCommand[], reason: string): Promise<Outcome<StagingChange['commands']>>;
  /** A new backup, scrubbed on the machine that has the data. */
  scrubbed(target: string, order: CopyDownOrder): Promise<Outcome<Readable>>;
}

export type StagingChange = Pick<
  Extract<StagingEvent, { schema: 'idunn.staging/v1' }>,
  'commands' | 'notes' | 'changedRows'
>;

export type StagingCommand = { readonly target: string } & (
  | { readonly kind: 'down' }
  | { readonly kind: 'restore'; readonly file: string }
  | ({ readonly kind: 'up'; readonly ref: string | null } & Pick<AnyPlan, 'promoted'>)
);

export const cannot = (reason: string, remedy: string): Outcome<never> =>
  refused(refusal('staging-refused', reason, { remedy }));

/** The binding of a service, and then those of its parts. */
export function membersOf({ context, target }: Pick<StagingWork, 'context' | 'target'>): readonly Binding[] {
  const { bindings, parts } = context.fleet.last.fleet;
  const own = bindings.get(target)?.binding;
  return own === undefined ? [] : [own, ...(parts?.get(target) ?? [])];
}

/** The agent of this name, or else the daemon's own machine. */
export const machineOf = ({ context }: PreviewDeps, node = ''): string =>
  context.machines.entry(node) === null ? context.machine.name : node;

/** Queues all commands at once, so that the engine finishes them without the caller (I6). */
export async function queue(
  { context: { machine }, parts, by, signal }: StagingCall,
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
