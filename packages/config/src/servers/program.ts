// How a server is created, started and probed. The texts are parts of the start script in `source.ts`.

import { SERVER_PASSWORD } from '@idunn/kernel';

/** Idunn's own login in a database server, and the database that it owns. */
export const SERVER_LOGIN = 'idunn';

export interface ServerProgram {
  readonly program: string;
  /** The commands that create the server's first files in the directory `new`. */
  readonly create: string;
  /**
   * The commands that start the server on the files in `data`, ending in `serve`. They set the password each time, so a
   * new one needs only a restart.
   */
  readonly start: string;
  /** The signal on which the server closes its connections and its files. */
  readonly stop: 'TERM' | 'INT';
  /** A command that succeeds once the server accepts clients. An open port does not show that during recovery. */
  readonly ready: string;
  /** The variables that connect the server's own client to it, for the probe and for `idunn exec`. */
  readonly variables: Readonly<Record<string, string | { readonly secret: string }>>;
}

/** The values that give a variable the server's port and its password. */
export const PORT = '{endpoint-port}';
export const PASSWORD = { secret: SERVER_PASSWORD };
