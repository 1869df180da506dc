import { type BatchRecord, type Command, operationOf } from '@idunn/authority';
import { type Outcome, ok, pause, refusal, refused } from '@idunn/kernel';
import type { FastifyInstance } from 'fastify';
import type { ApiParts } from '../../access/api/deps.ts';
import { checkCommand } from '../../access/api/ending-routes.ts';
import { isSession } from '../../access/api/requester.ts';
import { submitRestart } from '../../access/api/restart.ts';
import { type KnowsTarget, serving } from '../../access/api/serve.ts';
import { whyNotFromPage } from '../../apps/project-binding/machine-grants.ts';
import { orderOf, parallelOf, pinnedOrder } from './order.ts';
import { batchView } from './view.ts';

/** The longest that a request waits for a batch to change. */
const WAIT_LIMIT_MS = 20_000;
const BODY_LIMIT = { bodyLimit: 256 * 1024 };

/** Commands over several targets. None of these routes is open to a restricted key. */
export function batchRoutes(server: FastifyInstance, parts: ApiParts, knows: KnowsTarget): void {
  const { batches } = parts.engine;
  const closing = new AbortController();
  server.addHook('preClose', () => closing.abort());
  batches.submitBy(async (command) => {
    const checked = await checkCommand(parts, command, ok('known'));
    if (!checked.ok) return checked;
    if (command.kind !== 'restart') return parts.engine.submit(command);
    // Never abort this plan. If a shutdown cut it off, the binding would wrongly look unplannable.
    return submitRestart(parts, command, new AbortController().signal);
  });

  const view = async (id: string): Promise<Outcome<NonNullable<Awaited<ReturnType<typeof batchView>>>>> => {
    const batch = await batchView(batches, id);
    return batch === null ? refused(refusal('batch-unknown', `No batch ${id} is kept.`)) : ok(batch);
  };
  const answer = async (taken: Outcome<BatchRecord>) => (taken.ok ? view(taken.value.id) : taken);
  const whyUnknown = async (targets: readonly { readonly target: string }[]): Promise<Outcome<never> | null> => {
    const fleet = await parts.fleet();
    for (const { target } of targets.filter((entry) => fleet.ok && !fleet.value.targets.includes(entry.target))) {
      const known = await knows(target);
      if (!known.ok) return known;
    }
    return null;
  };

  const serve = serving(server, parts);
  serve('submitBatch', BODY_LIMIT, async ({ body, by, signal, request: incoming }) => {
    const { operationId, kind, targets, noCache = false, at = null, expect } = body;
    const conditions = expect && { conditional: { target: targets[0]?.target ?? '', expect } };
    // Leave `triedCommit` out, so that a repeat is recognized whether or not a trial came before it.
    const request = { kind, targets: targets.map(({ triedCommit: _tried, ...entry }) => entry), noCache, at };
    const submission = { ...(await by()), ...conditions, operationId, request };
    const repeated = await batches.repeat(submission);
    if (repeated !== null) return answer(repeated);

    if (parts.ending.isEnding()) return refused(refusal('fleet-ending', 'The daemon is about to exit.'));
    const order = (await whyUnknown(targets)) ?? (await orderOf(parts, body, signal));
    for (const { target, request } of order.ok ? order.value.entries : []) {
      if (request.kind === 'up' && isSession(incoming) && parts.drafting !== undefined) {
        const why = await whyNotFromPage(parts.drafting.context, { target, ref: request.ref });
        if (why !== null) return refused(why);
      }
      const requested = targets.find((entry) => entry.target === target);
      const untried =
        request.kind === 'up' ? await parts.whyUntried?.({ ...requested, target, ref: request.ref }, signal) : null;
      if (untried) return untried;
    }
    // If the client has left, the order may lack the targets whose plans were cut off.
    if (signal.aborted) return refused(refusal('intake-uncertain', 'The request was withdrawn.'));
    const [first] = targets;
    if (first !== undefined && body.checkpoint !== undefined) {
      const operation = operationOf({ operation: operationId }, first.target);
      await parts.checkpoints?.tie(first.target, body.checkpoint, { operation, isLeft: false });
    }
    return answer(order.ok ? await batches.submit(submission, order.value) : order);
  });
  serve('planBatch', BODY_LIMIT, async ({ body, signal }) => {
    const order = (await whyUnknown(body.targets)) ?? (await pinnedOrder(parts, body.targets, signal));
    if (!order.ok) return order;
    const targets = order.value.targets.map(({ target, after, neededBy, commit }) => ({
      target,
      after,
      neededBy,
      commit,
    }));
    return ok({ schema: 'idunn.batch-plan/v1', parallel: parallelOf(parts), targets, reused: order.value.reused });
  });
  serve('cancelBatch', {}, async ({ params, by }) => answer(await batches.cancel(params.id, await by())));
  serve('getBatch', {}, async ({ params: { id }, query, signal }) => {
    const changed = new AbortController();
    const unsubscribe = batches.subscribe((changedId) => void (changedId === id && changed.abort()));
    try {
      const first = await view(id);
      if (!first.ok || first.value.version !== Number(query.after)) return first;
      await pause(parts.timers, WAIT_LIMIT_MS, AbortSignal.any([changed.signal, closing.signal, signal]));
      return await view(id);
    } finally {
      unsubscribe();
    }
  });
}

/** Refuses a single command if other targets must be deployed too. The caller then requests a batch. */
export async function whyNotAlone(
  parts: ApiParts,
  command: Command,
  signal: AbortSignal,
): Promise<Outcome<never> | null> {
  if (command.kind !== 'up' || !(await parts.graph.mayLackProviders(command.target))) return null;
  const { target, ref, operationId } = command;
  const holder = await parts.engine.batches.holderOf(operationId);
  if (holder === 'command') return null;
  if (holder === 'batch') return refused(refusal('providers-needed', `The operation ${operationId} is a batch.`));
  const order = await parts.graph.orderUp([{ target, ref }], signal);
  if (!order.ok) return order;
  const lacking = order.value.targets.map((entry) => entry.target).filter((name) => name !== target);
  if (lacking.length === 0) return null;
  return refused(refusal('providers-needed', `${target} needs ${lacking.join(', ')} to be deployed first.`));
}
