/** One request to an app, under its own name. */
export interface Ask {
  readonly method: string;
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
}

/** A published app that knows nothing of Idunn, and what its owner types to deploy it. */
export interface App {
  readonly target: string;
  readonly package: string;
  /** The commands that fill its empty repository. */
  readonly files: readonly string[];
  /** The arguments of `idunn init` after its name. */
  readonly init: string;
  /** What its first user does once. */
  readonly prepare?: Ask;
  /** Stores one item. */
  write(id: string): Ask;
  /** Answers with every item that is stored. */
  readonly read: Ask;
}

export const nameOf = ({ target }: App): string => `${target}.example.test`;

const JSON_BODY = { 'content-type': 'application/json' };
const CALENDAR_USER = { authorization: `Basic ${btoa('me:unchecked')}` };
const pinned = (packages: string): string => `printf '%s\\n' ${packages} > requirements.txt`;

export const RADICALE: App = {
  target: 'calendar',
  package: 'Radicale 3.9.3 (PyPI, files)',
  files: [pinned('radicale==3.9.3')],
  // Its `/` is a redirect, which no probe accepts.
  init:
    '--health /.web/ --state files:collections -- ' +
    'radicale --server-hosts {host}:{port} --storage-filesystem-folder {state} --auth-type none',
  prepare: { method: 'MKCALENDAR', path: '/me/tasks/', headers: CALENDAR_USER },
  write: (id) => ({
    method: 'PUT',
    path: `/me/tasks/${id}.ics`,
    headers: CALENDAR_USER,
    body: ['BEGIN:VCALENDAR', 'VERSION:2.0', 'BEGIN:VTODO', `UID:${id}`, 'END:VTODO', 'END:VCALENDAR', ''].join('\r\n'),
  }),
  read: { method: 'GET', path: '/me/tasks/', headers: CALENDAR_USER },
};

export const ISSO: App = {
  target: 'comments',
  package: 'Isso 0.14.0 (PyPI, SQLite)',
  files: [
    pinned('isso==0.14.0 gunicorn==27.0.1'),
    // It asks its site at each start, so that is a name of this server.
    "printf '%s\\n' '[general]' 'dbpath = $DATABASE' 'host = https://comments.example.test/' " +
      "'[guard]' 'enabled = false' > isso.cfg",
  ],
  init:
    '--health /info --state sqlite:comments.db -- ' +
    'gunicorn --bind {host}:{port} --env DATABASE={state} --env ISSO_SETTINGS=isso.cfg isso.run',
  write: (id) => ({
    method: 'POST',
    path: '/new?uri=/post',
    headers: JSON_BODY,
    body: JSON.stringify({ text: id, title: 'A post' }),
  }),
  read: { method: 'GET', path: '/?uri=/post' },
};

export const NODE_RED: App = {
  target: 'flows',
  package: 'Node-RED 4.1.0 (npm, files)',
  files: [
    `echo '{ "private": true, "scripts": { "start": "node-red" } }' > package.json`,
    'npm install --package-lock-only --save-exact node-red@4.1.0',
  ],
  init: '',
  write: (id) => ({
    method: 'POST',
    path: '/flow',
    headers: JSON_BODY,
    body: JSON.stringify({ label: id, nodes: [] }),
  }),
  read: { method: 'GET', path: '/flows' },
};
