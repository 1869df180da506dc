import { once } from 'node:events';
import { logIn, SqlError } from '../connection.ts';
import { parseUrl } from '../url.ts';

/** A connection whose strings hold one byte in each character, in whatever encoding the script has set. */
export interface ByteSession extends Disposable {
  /** Runs a statement. Throws `SqlError`, also for a GRANT or REVOKE that the server only warns has done nothing. */
  run(text: string, rows?: AsyncIterable<string> | Iterable<string>): Promise<void>;
  /** The values of a query with one column. */
  ask(query: string): Promise<readonly string[]>;
}

export const NOT_REVOKED = '01006';
const NOT_GRANTED = '01007';

function message(type: string, body: string): Buffer {
  const bytes = Buffer.from(`${type}    ${body}`, 'latin1');
  bytes.writeInt32BE(bytes.length - 1, 1);
  return bytes;
}

/** The client library writes only UTF-8 and knows no COPY, so this writes the protocol's messages itself. */
export async function openByteSession(url: string, signal: AbortSignal): Promise<ByteSession> {
  const settings = parseUrl(url) ?? {};
  const client = await logIn(settings, {}).catch((error: unknown) => {
    throw new SqlError(settings, error);
  });
  const { stream } = client.connection;
  const close = (): void => void stream.destroy();
  signal.addEventListener('abort', close);
  let warning: unknown;
  client.on('notice', (notice) => {
    if (notice.code === NOT_REVOKED || notice.code === NOT_GRANTED) warning ??= notice;
  });

  const exchange = (text: string, rows: AsyncIterable<string> | Iterable<string> = []): Promise<readonly string[]> =>
    new Promise((resolve, reject) => {
      signal.throwIfAborted();
      warning = undefined;
      const values: string[] = [];
      const failed = new AbortController();
      let sending: Promise<void> | undefined;
      async function send(): Promise<void> {
        for await (const piece of rows) {
          failed.signal.throwIfAborted();
          if (!stream.write(message('d', piece))) await once(stream, 'drain', { signal: failed.signal });
        }
        if (!failed.signal.aborted) stream.write(message('c', ''));
      }
      async function fail(error: unknown): Promise<void> {
        failed.abort();
        await sending;
        reject(new SqlError(settings, error));
      }
      const ignore = (): void => {};
      const query = {
        submit: () => void stream.write(message('Q', `${text}\0`)),
        handleCopyInResponse() {
          sending = send().catch((error: unknown) => {
            if (!failed.signal.aborted) reject(error);
          });
        },
        handleDataRow: ({ fields }: { fields: string[] }) => values.push(fields[0] ?? ''),
        handleError: fail,
        handleReadyForQuery: () => (warning === undefined ? resolve(values) : fail(asError(warning))),
        handleRowDescription: ignore,
        handleCommandComplete: ignore,
        handleEmptyQuery: ignore,
        handleCopyData: ignore,
      };
      client.query(query);
    });

  return {
    run: async (text, rows) => void (await exchange(text, rows)),
    async ask(query) {
      const encoded = `SELECT encode(convert_to(value::text, pg_client_encoding()), 'hex') FROM (${query}) q (value)`;
      return (await exchange(encoded)).map((hex) => Buffer.from(hex, 'hex').toString('latin1'));
    },
    [Symbol.dispose]() {
      signal.removeEventListener('abort', close);
      stream.end(message('X', ''), close);
    },
  };
}

const asError = (notice: unknown): Error => Object.assign(new Error(), notice);
