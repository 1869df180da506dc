import { connect as dial } from 'node:net';
import { messageOf, type Outcome, refusal, refused } from '@idunn/kernel';
import type { Connection } from 'mysql2';
import { readRootCertificates } from '../server/certificates.ts';
import type { ClosableSession } from '../server/session.ts';
import { type RawRow, streamRows } from './raw-rows.ts';
import { type MysqlAddress, placeOf, tlsModeOf } from './url.ts';

/** The time limit for connecting. It is long enough for a hosted server that has to wake up. */
const CONNECT_LIMIT_MS = 10_000;
/** How long a statement waits for a table that another session uses. */
const LOCK_WAIT_SECONDS = 30;
/** The settings of each session. Without them, MySQL would report the sizes of tables as they were up to a day ago. */
const SETTINGS = `SET NAMES utf8mb4, autocommit = 1, sql_mode = 'STRICT_ALL_TABLES,NO_ENGINE_SUBSTITUTION',
  lock_wait_timeout = ${LOCK_WAIT_SECONDS} /*!80003 , information_schema_stats_expiry = 0 */`;
/** The errors of a rejected login, a missing privilege and a server that is read-only. A retry does not help. */
const UNFIT = [1044, 1045, 1130, 1142, 1227, 1290, 1410, 1698, 3159];
/** The errors for a table that does not exist, with or without its database. */
export const NO_TABLE: readonly number[] = [1049, 1146];
const BINARY = 63;

export const quote = (name: string): string => `\`${name.replaceAll('`', '``')}\``;

/** A failed connection or statement. It holds no statement, since that may have a password. */
export class MysqlError extends Error {
  /** The server's error number; `null` if the server did not answer. */
  readonly errno: number | null;

  constructor(error: unknown) {
    super(messageOf(error instanceof AggregateError ? error.errors[0] : error));
    this.errno = error instanceof Error && 'sqlState' in error && 'errno' in error ? Number(error.errno) : null;
  }
}

export const hasErrno = (error: unknown, ...numbers: readonly number[]): boolean =>
  error instanceof MysqlError && numbers.includes(error.errno ?? 0);

/** Turns a `MysqlError` into a refusal. */
export async function orMysqlRefusal<T>(at: MysqlAddress, work: () => Promise<Outcome<T>>): Promise<Outcome<T>> {
  try {
    return await work();
  } catch (error) {
    if (!(error instanceof MysqlError)) throw error;
    const code = hasErrno(error, ...UNFIT) ? 'mysql-unfit' : 'mysql-unavailable';
    return refused(refusal(code, `MySQL at ${placeOf(at)}: ${error.message.replace(/\.$/, '')}.`));
  }
}

export interface MysqlSession extends ClosableSession {
  /** Streams a query's rows, with each text in the character set of its column. An early end closes the session. */
  rawRows(query: string): AsyncIterable<readonly RawRow[]>;
}

interface ConnectOptions {
  /** A statement without an answer for so long fails and closes the connection. The default is no limit. */
  readonly answerLimitMs?: number;
  /** Each character of a statement is one byte, whichever character set the session is told to read it in. */
  readonly sendsBytes?: true;
  readonly signal?: AbortSignal;
}

export async function withSession<T>(
  address: MysqlAddress,
  work: (session: MysqlSession) => Promise<T>,
  options: ConnectOptions = {},
): Promise<T> {
  const session = await openSession(address, options);
  try {
    return await work(session);
  } finally {
    await session.close();
  }
}

/**
 * Opens a session in which each query is one statement. A statement without rows answers a single row with
 * `affectedRows`. Throws `MysqlError`.
 */
export async function openSession(address: MysqlAddress, options: ConnectOptions = {}): Promise<MysqlSession> {
  const { answerLimitMs, sendsBytes, signal } = options;
  const { client, stream } = await logIn(address, tlsModeOf(address))
    .catch((error: unknown) => {
      const lacksTls = error instanceof Error && 'code' in error && error.code === 'HANDSHAKE_NO_SSL_SUPPORT';
      return lacksTls && tlsModeOf(address) === 'PREFERRED' ? logIn(address, 'DISABLED') : Promise.reject(error);
    })
    .catch((error: unknown) => Promise.reject(new MysqlError(error)));
  const cut = (): void => void stream.destroy(new Error('the connection was closed'));
  signal?.addEventListener('abort', cut);
  client.on('error', cut);
  const session: MysqlSession = {
    isOpen: () => !stream.destroyed,
    async query<Row>(sql: string, values: readonly unknown[] = []) {
      // The library follows `SET NAMES`, and would encode the text anew.
      if (sendsBytes) client.config.charsetNumber = BINARY;
      try {
        signal?.throwIfAborted();
        const [rows] = await client.query({ sql, ...(answerLimitMs && { timeout: answerLimitMs }) }, [...values]);
        return (Array.isArray(rows) ? rows : [rows]) as Row[];
      } catch (error) {
        const failure = new MysqlError(error);
        if (failure.errno === null) cut();
        throw failure;
      }
    },
    async *rawRows(sql) {
      await session.query('SET character_set_results = binary');
      let isRead = false;
      try {
        yield* streamRows((client as unknown as { connection: Connection }).connection, sql);
        isRead = true;
      } catch (error) {
        throw new MysqlError(error);
      } finally {
        if (!isRead) cut();
      }
      await session.query('SET character_set_results = utf8mb4');
    },
    async close() {
      signal?.removeEventListener('abort', cut);
      // A server that is cut off would never close its side.
      if (!stream.destroyed) await client.end().catch(() => {});
      stream.destroySoon();
    },
  };
  await session.query(SETTINGS).catch((error: unknown) => session.close().then(() => Promise.reject(error)));
  return session;
}

async function logIn(address: MysqlAddress, mode: string) {
  const { default: mysql } = await import('mysql2/promise');
  const { host, port, user, password, database, authority, socket } = address;
  const ssl = mode !== 'DISABLED' && {
    rejectUnauthorized: mode.startsWith('VERIFY'),
    verifyIdentity: mode === 'VERIFY_IDENTITY',
    ...(authority && { ca: await readRootCertificates(authority) }),
  };
  const stream = socket === undefined ? dial({ host, port, noDelay: true, keepAlive: true }) : dial(socket);
  const login = { stream, host, port, user, password, connectTimeout: CONNECT_LIMIT_MS };
  try {
    const client = await mysql.createConnection({
      ...login,
      ...(database && { database }),
      ...(socket && { socketPath: socket }),
      ...(ssl && { ssl }),
      // Without TLS, MySQL's first login needs its public key.
      allowPublicKeyRetrieval: true,
      // No dump may make Idunn send a file. With IGNORE_SPACE, a table could not be named like a function.
      flags: ['-LOCAL_FILES', '-IGNORE_SPACE'],
    });
    return { client, stream };
  } catch (error) {
    stream.destroy();
    throw error;
  }
}
