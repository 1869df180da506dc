import type { Side } from './messages.ts';

export interface Parsed {
  /** Method and target, or the status. */
  readonly start: string;
  /** `name: value`, the name in lower case. */
  readonly fields: readonly string[];
  body: string;
  trailers: readonly string[];
}

interface Parser {
  [callback: number]: unknown;
  initialize(type: number, resource: object): void;
  execute(bytes: Buffer): number | Error;
  finish(): Error | undefined;
  close(): void;
}

type Constant = 'REQUEST' | 'RESPONSE' | 'kOnHeaders' | 'kOnHeadersComplete' | 'kOnBody' | 'kOnMessageComplete';

/** llhttp as Node's server and client use it, without their sockets: a case takes microseconds. */
const { HTTPParser, methods } = process.getBuiltinModule('node:_http_common') as {
  readonly HTTPParser: (new () => Parser) & Readonly<Record<Constant, number>>;
  readonly methods: readonly string[];
};

/** The whole messages that Node finds on a connection, up to its end or the first fault. */
export function readByNode(text: string, side: Side): { readonly messages: Parsed[]; readonly refused: boolean } {
  const messages: Parsed[] = [];
  let current: Parsed = { start: '', fields: [], body: '', trailers: [] };
  let flushed = { raw: [] as string[], url: '' };
  const parser = new HTTPParser();
  parser.initialize(side === 'request' ? HTTPParser.REQUEST : HTTPParser.RESPONSE, {});
  parser[HTTPParser.kOnHeaders] = (raw: string[], url: string) => {
    flushed = { raw: [...flushed.raw, ...raw], url: flushed.url + url };
  };
  parser[HTTPParser.kOnHeadersComplete] = (...said: [number, number, string[]?, number?, string?, number?]) => {
    const [, , raw = flushed.raw, method = 0, url = flushed.url, status = 0] = said;
    const start = side === 'request' ? `${methods[method]} ${url}` : String(status);
    current = { start, fields: fieldsOf(raw), body: '', trailers: [] };
    flushed = { raw: [], url: '' };
    // As Node's client does: an interim answer has no body.
    return side === 'answer' && status < 200 ? 1 : 0;
  };
  parser[HTTPParser.kOnBody] = (piece: Buffer) => {
    current.body += piece.toString('latin1');
  };
  parser[HTTPParser.kOnMessageComplete] = () => {
    messages.push({ ...current, trailers: fieldsOf(flushed.raw) });
    flushed = { raw: [], url: '' };
  };
  const refused = parser.execute(Buffer.from(text, 'latin1')) instanceof Error;
  if (!refused) parser.finish();
  parser.close();
  return { messages, refused };
}

const fieldsOf = (raw: readonly string[]): readonly string[] =>
  raw.flatMap((name, at) => (at % 2 === 0 ? [`${name.toLowerCase()}: ${raw[at + 1]}`] : []));
