import { type Answer, answered } from '@idunn/schemas/answer';
import { type CallAnswer, type CallName, type CallRequest, type ParameterOf, routeOf } from '@idunn/schemas/calls';
import { type ApiRequest, askJson, type ClientOptions, open, readAnswer } from './request.ts';
import type { DaemonAddress } from './tunnel.ts';

type Query = Readonly<Record<string, string | number | boolean | undefined>>;

interface CallInput<Body> {
  /** The parameter of the path. */
  readonly of?: string | undefined;
  readonly query?: Query;
  readonly body?: Body;
  readonly signal?: AbortSignal | undefined;
}

/** A request body whose optional fields may be `undefined`. That is safe, because JSON leaves such fields out. */
type Sent<Body> = { [Field in keyof Body]: Body[Field] | (object extends Pick<Body, Field> ? undefined : never) };

export type Answered<Name extends CallName> = Promise<Answer<CallAnswer<Name>>>;
export type Streamed<Name extends CallName> = Promise<Answer<AsyncIterable<CallAnswer<Name>>>>;

/** The client method for a call. It takes the path's parameter and then the body, each only if the call has one. */
export type Method<Name extends CallName> = [ParameterOf<Name>] extends [never]
  ? [CallRequest<Name>] extends [undefined]
    ? () => Answered<Name>
    : (request: CallRequest<Name>) => Answered<Name>
  : [CallRequest<Name>] extends [undefined]
    ? (name: string) => Answered<Name>
    : (name: string, request: CallRequest<Name>) => Answered<Name>;

interface Calls {
  readonly ask: <Name extends CallName>(name: Name, input: CallInput<Sent<CallRequest<Name>>>) => Answered<Name>;
  readonly call: <Name extends CallName>(name: Name) => Method<Name>;
  /** For a call that answers with one JSON document a line. */
  readonly stream: <Name extends CallName>(name: Name, input: CallInput<CallRequest<Name>>) => Streamed<Name>;
}

/**
 * Creates the functions that send the API calls of the table `CALLS` to a daemon. The table supplies only the types: no
 * answer is checked against its schema.
 */
export function callsOver(socket: DaemonAddress, clientOptions: ClientOptions): Calls {
  const ask = (name: CallName, input: CallInput<unknown>) =>
    askJson({ ...requestOf(socket, name, input), ...clientOptions });
  const call = (name: CallName) =>
    routeOf(name).path.includes(':')
      ? (of: string, body: unknown) => ask(name, { of, body })
      : (body: unknown) => ask(name, { body });
  async function stream(name: CallName, input: CallInput<unknown>) {
    const lines = await streamLines({ ...requestOf(socket, name, input), ...clientOptions });
    return lines.ok ? answered(parseJsonLines(lines.value)) : lines;
  }
  return { ask, call, stream } as unknown as Calls;
}

export function requestOf(
  socket: DaemonAddress,
  name: CallName,
  { of, query, body = {}, signal }: CallInput<unknown>,
): ApiRequest {
  const { method } = routeOf(name);
  return { socket, method, path: pathOf(name, of, query), signal, ...(method === 'POST' && { body }) };
}

export function pathOf(name: CallName, parameter = '', query: Query = {}): string {
  const path = routeOf(name).path.replace(/:\w+/, () => encodeURIComponent(parameter));
  const pairs = Object.entries(query).flatMap(([key, value]): [string, string][] =>
    value === undefined ? [] : [[key, String(value)]],
  );
  return pairs.length === 0 ? path : `${path}?${new URLSearchParams(pairs).toString()}`;
}

export async function streamLines(request: ApiRequest): Promise<Answer<AsyncIterable<string>>> {
  const opened = await open(request);
  if (!opened.ok) return opened;
  if (opened.value.statusCode !== 200) return readAnswer<never>(request, opened.value);
  // An aborted signal makes `linesOf` ignore connection errors. That suits a stream without a signal: it ends with a
  // final event, and its reader detects a broken connection by the lack of that event.
  return answered(linesOf(opened.value, request.signal ?? AbortSignal.abort()));
}

async function* parseJsonLines(lines: AsyncIterable<string>): AsyncGenerator {
  for await (const line of lines) yield JSON.parse(line);
}

async function* linesOf(chunks: AsyncIterable<Buffer>, signal: AbortSignal): AsyncGenerator<string> {
  let partialLine = '';
  const decoder = new TextDecoder();
  try {
    for await (const chunk of chunks) {
      const parts = (partialLine + decoder.decode(chunk, { stream: true })).split('\n');
      partialLine = parts.pop() ?? '';
      yield* parts;
    }
  } catch (error) {
    if (!signal.aborted) throw error;
  }
}
