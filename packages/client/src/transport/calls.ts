import { type Answer, answered } from '@idunn/schemas/answer';
import { type CallAnswer, type CallName, type CallRequest, type ParameterOf, routeOf } from '@idunn/schemas/calls';
import { type ApiRequest, askJson, type MemberChoice, open, readAnswer } from './request.ts';
import type { DaemonAddress } from './tunnel.ts';

type Query = Readonly<Record<string, string | number | boolean | undefined>>;

interface Given<Body> {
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
  readonly ask: <Name extends CallName>(name: Name, given: Given<Sent<CallRequest<Name>>>) => Answered<Name>;
  readonly call: <Name extends CallName>(name: Name) => Method<Name>;
  /** For a call that answers with one JSON document a line. */
  readonly stream: <Name extends CallName>(name: Name, given: Given<CallRequest<Name>>) => Streamed<Name>;
}

/** Makes the calls of `CALLS`. The table gives the types; nothing checks an answer against its schema. */
export function callsOver(socket: DaemonAddress, choice: MemberChoice): Calls {
  const ask = (name: CallName, given: Given<unknown>) => askJson({ ...requestOf(socket, name, given), ...choice });
  const call = (name: CallName) =>
    routeOf(name).path.includes(':')
      ? (of: string, body: unknown) => ask(name, { of, body })
      : (body: unknown) => ask(name, { body });
  async function stream(name: CallName, given: Given<unknown>) {
    const lines = await streamLines({ ...requestOf(socket, name, given), ...choice });
    return lines.ok ? answered(parsed(lines.value)) : lines;
  }
  return { ask, call, stream } as unknown as Calls;
}

export function requestOf(
  socket: DaemonAddress,
  name: CallName,
  { of, query, body = {}, signal }: Given<unknown>,
): ApiRequest {
  const { method } = routeOf(name);
  return { socket, method, path: pathOf(name, of, query), signal, ...(method === 'POST' && { body }) };
}

export function pathOf(name: CallName, parameter = '', query: Query = {}): string {
  const path = routeOf(name).path.replace(/:\w+/, () => encodeURIComponent(parameter));
  const words = Object.entries(query).flatMap(([key, value]): [string, string][] =>
    value === undefined ? [] : [[key, String(value)]],
  );
  return words.length === 0 ? path : `${path}?${new URLSearchParams(words).toString()}`;
}

export async function streamLines(ask: ApiRequest): Promise<Answer<AsyncIterable<string>>> {
  const opened = await open(ask);
  if (!opened.ok) return opened;
  if (opened.value.statusCode !== 200) return readAnswer<never>(ask, opened.value);
  // An aborted signal makes `linesOf` ignore connection errors. That suits a stream without a signal: it ends with a
  // final event, and its reader detects a broken connection by the lack of that event.
  return answered(linesOf(opened.value, ask.signal ?? AbortSignal.abort()));
}

async function* parsed(lines: AsyncIterable<string>): AsyncGenerator {
  for await (const line of lines) yield JSON.parse(line);
}

async function* linesOf(chunks: AsyncIterable<Buffer>, signal: AbortSignal): AsyncGenerator<string> {
  let rest = '';
  const decoder = new TextDecoder();
  try {
    for await (const chunk of chunks) {
      const parts = (rest + decoder.decode(chunk, { stream: true })).split('\n');
      rest = parts.pop() ?? '';
      yield* parts;
    }
  } catch (error) {
    if (!signal.aborted) throw error;
  }
}
