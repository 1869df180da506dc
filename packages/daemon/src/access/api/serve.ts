// Registers the API's routes from their declarations in `CALLS`, and validates each request before its handler runs.

import type { Requester } from '@idunn/authority';
import { type DeepReadonly } from '@idunn/client';
import { CHECKPOINT_HEADER } from '@idunn/client/api';
import { type Outcome, ok } from '@idunn/kernel';
import {
  type BodyOf,
  CALLS,
  type CallAnswer,
  type CallName,
  type ParameterOf,
  type QueryOf,
  routeOf,
  type ShapeName,
} from '@idunn/schemas/calls';
import * as shapes from '@idunn/schemas/shapes';
import type { FastifyInstance, FastifyReply, FastifyRequest, RouteShorthandOptions } from 'fastify';
import type { z } from 'zod';
import type { Checkpoints } from '../../apps/settings/checkpoints.ts';
import { readBody, readQuery, send } from './answer.ts';
import { whoAsks } from './requester.ts';

export type KnowsTarget = (target: string) => Promise<Outcome<'known'>>;

/** A request whose body and query have passed the schemas of its call. */
export interface ParsedRequest<Name extends CallName> {
  readonly params: Readonly<Record<ParameterOf<Name>, string>>;
  readonly body: BodyOf<Name>;
  readonly query: QueryOf<Name>;
  readonly by: () => Promise<Requester>;
  /** Aborts when the client is gone. */
  readonly signal: AbortSignal;
  readonly request: FastifyRequest;
  readonly reply: FastifyReply;
}

export type ApiReply<Name extends CallName> = DeepReadonly<CallAnswer<Name>>;

/** A handler returns `null` if it writes the reply itself, as a stream. */
type Handler<Name extends CallName> = (request: ParsedRequest<Name>) => Promise<Outcome<ApiReply<Name>> | null>;

interface Options extends RouteShorthandOptions {
  /** Checks the target that the path or the body names, before the handler runs. */
  readonly knows?: KnowsTarget;
}

export const shapeOf = (name: ShapeName): z.ZodType => (shapes as Record<string, unknown>)[name] as z.ZodType;

export type Serve = <Name extends CallName>(name: Name, options: Options, handler: NoInfer<Handler<Name>>) => void;

type ServingParts = Parameters<typeof whoAsks>[0] & {
  readonly checkpoints?: Pick<Checkpoints, 'during'>;
  readonly region?: {
    readonly forwarder?:
      | { noteCommand(name: CallName, request: FastifyRequest): Promise<Outcome<unknown>> }
      | undefined;
  };
};

/** Returns the function that adds the route of one call of `CALLS` to the server. */
export function serving(server: FastifyInstance, parts: ServingParts): Serve {
  return (name: CallName, { knows, ...options }: Options, handler: unknown) => {
    const call = CALLS[name];
    const { method, path } = routeOf(name);
    async function answer(request: FastifyRequest, reply: FastifyReply): Promise<Outcome<unknown> | null> {
      const clientGone = new AbortController();
      reply.raw.on('close', () => clientGone.abort());

      const body = call.body === null || call.body === 'bytes' ? NONE : readBody(shapeOf(call.body), request.body);
      if (!body.ok) return body;
      const query = call.query === null ? NONE : readQuery(shapeOf(call.query), request.query);
      if (!query.ok) return query;

      const target = targetIn(request.params) ?? targetIn(body.value);
      const targetCheck = target === null ? undefined : await knows?.(target);
      if (targetCheck?.ok === false) return targetCheck;
      // In a region, the command's id is noted before the handler runs, so that a later home refuses a repeat (I12).
      const noted = body.value === undefined ? undefined : await parts.region?.forwarder?.noteCommand(name, request);
      if (noted?.ok === false) return noted;

      const by = () => whoAsks(parts, request);
      const parsed = { params: request.params, body: body.value, query: query.value, by, signal: clientGone.signal };
      return (handler as (asked: object) => Promise<Outcome<unknown> | null>)({ ...parsed, request, reply });
    }
    server[method === 'GET' ? 'get' : 'post'](path, options, async (request, reply) => {
      const checkpoint = request.headers[CHECKPOINT_HEADER];
      const outcome = await (typeof checkpoint === 'string' && parts.checkpoints !== undefined
        ? parts.checkpoints.during(checkpoint, method === 'GET', () => answer(request, reply))
        : answer(request, reply));
      return outcome === null ? reply : send(reply, outcome);
    });
  };
}

const NONE: Outcome<undefined> = ok(undefined);
const targetIn = (fields: unknown): string | null => (fields as { target?: string | null } | undefined)?.target ?? null;
