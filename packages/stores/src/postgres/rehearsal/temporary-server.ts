import { randomBytes } from 'node:crypto';
import { dirname, join } from 'node:path';
import { removeTree } from '@idunn/kernel/ownership';
import { letPass } from '@idunn/system';
import { makeDirectory } from '@idunn/system/files';
import { serverSandbox } from '@idunn/system/sandbox/server';
import { launchServer, ServerPlaces } from '../../server/temporary.ts';
import { inSession, literal } from '../connection.ts';
import type { Programs } from '../programs.ts';
import { SUPERUSER, templateOf } from './template.ts';
import { openTlsProxy } from './tls-proxy.ts';

/** A PostgreSQL server for one rehearsal. Disposal stops it and deletes its files. */
export interface TemporaryServer extends AsyncDisposable {
  /** The socket for the programs. Unlike the server's own, it offers TLS, unless the setting `ssl` is `off`. */
  readonly socket: string;
  /** A private directory that is deleted with the server. */
  readonly scratch: string;
  /** A URL that names the server's own socket. Without a login it is the superuser's. */
  urlOf(database: string, login?: { readonly user: string; readonly password: string }): string;
}

const SETTINGS = {
  listen_addresses: '',
  fsync: 'off',
  synchronous_commit: 'off',
  full_page_writes: 'off',
  wal_level: 'minimal',
  max_wal_senders: '0',
  max_wal_size: '256MB',
  shared_buffers: '32MB',
  // Only the program may leave traces in the statistics.
  autovacuum: 'off',
  // A killed server then leaves nothing in /dev/shm.
  dynamic_shared_memory_type: 'mmap',
  // Red Hat's packages would send the line that says "ready" to a file.
  logging_collector: 'off',
};
const SOCKET = '.s.PGSQL.5432';
const READY = 'database system is ready to accept connections';

export const randomPassword = (): string => randomBytes(24).toString('hex');

/** Starts temporary PostgreSQL servers. */
export class TemporaryServers extends ServerPlaces {
  /** Starts a server. Throws with the server's output if it does not start. `signal` stops it at any time. */
  async start(
    programs: Programs,
    settings: Readonly<Record<string, string>>,
    signal: AbortSignal,
    isolated = false,
  ): Promise<TemporaryServer> {
    await using undo = new AsyncDisposableStack();
    const { data, scratch, sockets } = await this.place(undo, (root) => templateOf(programs, root));
    // The proxy's socket does not lie beside the server's, where the server's user could replace it with a link.
    const proxy = join(dirname(sockets), randomBytes(4).toString('hex'));
    undo.defer(() => removeTree(proxy));
    await makeDirectory(proxy);
    const all = { ...settings, ...SETTINGS, unix_socket_directories: `"${sockets}"` };
    const options = Object.entries(all).map(([name, value]) => `--${name}=${value}`);
    // SIGQUIT is PostgreSQL's immediate shutdown: the server ends its children, and writes no checkpoint.
    const program = join(programs.directory, 'postgres');
    const argv = [program, '-D', data, ...options];
    const sandbox = await serverSandbox(program, [data, sockets], isolated);
    await undo.use(launchServer(argv, { readyAt: READY, endedBy: 'QUIT', sandbox }, signal)).ready;
    const superuser = { user: SUPERUSER, password: randomPassword() };
    const urlOf: TemporaryServer['urlOf'] = (database, login = superuser) => {
      const [name, password, path, host] = [login.user, login.password, database, sockets].map(encodeURIComponent);
      return `postgresql://${name}:${password}@localhost:5432/${path}?host=${host}&sslmode=disable`;
    };
    await inSession(urlOf('postgres', { user: SUPERUSER, password: SUPERUSER }), (session) =>
      session.query(`ALTER ROLE CURRENT_USER PASSWORD ${literal(superuser.password)}`),
    );
    undo.use(await openTlsProxy(join(proxy, SOCKET), join(sockets, SOCKET), settings['ssl'] !== 'off'));
    await letPass(proxy);
    const kept = undo.move();
    return { socket: join(proxy, SOCKET), scratch, urlOf, [Symbol.asyncDispose]: () => kept.disposeAsync() };
  }
}
