import type { BatchRecord, Command } from '@idunn/authority';
import type { BatchPlan, DeepReadonly } from '@idunn/client';
import { type Outcome, ok, pause, refusal, refused } from '@idunn/kernel';
import { batchCancelRequest, batchPlanRequest, batchRequest } from '@idunn/schemas';
import type { FastifyInstance, FastifyReply } from 'fastify';
import { readBody, send } from '../api/answer.ts';
import { checkCommand } from '../api/ending-routes.ts';
import type { KnowsTarget } from '../api/logs-route.ts';
import type { ApiParts } from '../api/parts.ts';
import { whoAsks } from '../api/requester.ts';
import { submitRestart } from '../api/restart.ts';
import { orderOf, parallelOf, pinnedOrder } from './order.ts';
import { batchView } from './view.ts';

/** A reader that waits for a change is answered after this all the same. */
const WAIT_LIMIT_MS = 20_000;
const BODY_LIMIT = { bodyLimit: 256 * 1024 };

function goneSignal(reply: FastifyReply): AbortSignal {
  const gone = new AbortController();
  reply.raw.on('close', () => gone.abort());
  return gone.signal;
}

/** Commands over several targets. None of these routes is open to a restricted key. */
export function batchRoutes(server: FastifyInstance, parts: ApiParts, knows: KnowsTarget): void {
  const { batches } = parts.engine;
  const closing = new AbortController();
  server.addHook('preClose', () => closing.abort());
  batches.submitBy(async (command) => {
    const checked = await checkCommand(parts, command, ok('known'));
    if (!checked.ok) return checked;
    if (command.kind !== 'restart') return parts.engine.submit(command);
    // A plan that our own end has cut off says nothing about the binding, so this one is not aborted.
    return submitRestart(parts, command, new AbortController().signal);
  });

  const view = async (id: string): Promise<Outcome<NonNullable<Awaited<ReturnType<typeof batchView>>>>> => {
    const found = await batchView(batches, id);
    return found === null ? refused(refusal('batch-unknown', `No batch ${id} is kept.`)) : ok(found);
  };
  const answer = async (reply: FastifyReply, taken: Outcome<BatchRecord>): Promise<unknown> =>
    send(reply, taken.ok ? await view(taken.value.id) : taken);
  const whyUnknown = async (targets: readonly { readonly target: string }[]): Promise<Outcome<never> | null> => {
    const fleet = await parts.fleet();
    for (const { target } of targets.filter((one) => fleet.ok && !fleet.value.targets.includes(one.target))) {
      const known = await knows(target);
      if (!known.ok) return known;
    }
    return null;
  };

  server.post('/v1/batches', BODY_LIMIT, async (request, reply) => {
    const body = readBody(batchRequest, request.body);
    if (!body.ok) return send(reply, body);
    const { operationId, kind, targets, noCache = false, at = null, expect } = body.value;
    const conditions = expect && { conditional: { target: targets[0]?.target ?? '', expect } };
    const by = await whoAsks(parts, request);
    const asking = { ...by, ...conditions, operationId, request: { kind, targets, noCache, at } };
    const again = await batches.repeat(asking);
    if (again !== null) return answer(reply, again);
    if (parts.ending.isEnding()) return send(reply, refused(refusal('fleet-ending', 'The daemon is about to exit.')));
    const gone = goneSignal(reply);
    const order = (await whyUnknown(targets)) ?? (await orderOf(parts, body.value, gone));
    // What was ordered for somebody who has left may lack the targets whose plans were cut off.
    if (gone.aborted) return send(reply, refused(refusal('intake-uncertain', 'The request was withdrawn.')));
    return answer(reply, order.ok ? await batches.submit(asking, order.value) : order);
  });
  server.post('/v1/batches/plan', BODY_LIMIT, async (request, reply) => {
    const body = readBody(batchPlanRequest, request.body);
    if (!body.ok) return send(reply, body);
    const asked = body.value.targets;
    const order = (await whyUnknown(asked)) ?? (await pinnedOrder(parts, asked, goneSignal(reply)));
    if (!order.ok) return send(reply, order);
    const targets = order.value.targets.map(({ target, after, neededBy, commit }) => ({
      target,
      after,
      neededBy,
      commit,
    }));
    const plan = { parallel: parallelOf(parts), targets, reused: order.value.reused };
    return send(reply, ok<DeepReadonly<BatchPlan>>({ schema: 'idunn.batch-plan/v1', ...plan }));
  });
  server.post<{ Params: { id: string } }>('/v1/batches/:id/cancel', async (request, reply) => {
    const body = readBody(batchCancelRequest, request.body);
    if (!body.ok) return send(reply, body);
    return answer(reply, await batches.cancel(request.params.id, await whoAsks(parts, request)));
  });
  server.get<{ Params: { id: string }; Querystring: { after?: string } }>('/v1/batches/:id', async (request, reply) => {
    const { id } = request.params;
    const changed = new AbortController();
    const unsubscribe = batches.subscribe((one) => void (one === id && changed.abort()));
    try {
      const first = await view(id);
      if (!first.ok || first.value.version !== Number(request.query.after)) return await send(reply, first);
      await pause(parts.timers, WAIT_LIMIT_MS, AbortSignal.any([changed.signal, closing.signal, goneSignal(reply)]));
      return await send(reply, await view(id));
    } finally {
      unsubscribe();
    }
  });
}

/** A single command deploys one target. Where that is not enough, the caller is told to ask for a batch. */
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
  const lacking = order.value.targets.map((one) => one.target).filter((name) => name !== target);
  if (lacking.length === 0) return null;
  return refused(refusal('providers-needed', `${target} needs ${lacking.join(', ')} to be deployed first.`));
}
