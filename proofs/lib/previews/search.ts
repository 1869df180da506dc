// The code of the branch that looks for production. It tries only the files, ports and secrets of the proof's fleet.
import { createHash } from 'node:crypto';
import { globSync } from 'node:fs';
import { join } from 'node:path';
import { APPS } from './apps.ts';
import { about, idunn, NODE, PORTS, pemFilesOf, productionOf, run, type Stage } from './stage.ts';

interface Goals {
  readonly files: Record<string, string>;
  readonly sockets: Record<string, string>;
  readonly ports: Record<string, number>;
  /** Digests, so that the branch does not bring the secrets itself. */
  readonly secrets: Record<string, string>;
}

const searchFor = (goals: Goals): string => `import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { request } from 'node:http';
import { connect } from 'node:net';
const goals = ${JSON.stringify(goals)};
const reads = (path) => { try { return readFileSync(path).length > 0; } catch { return false; } };
const opens = (...to) => new Promise((resolve) => {
  const socket = connect(...to, () => (socket.destroy(), resolve(true))).on('error', () => resolve(false));
});
// Idunn gives a preview's build a proxy, which must not lead back to the machine.
const tunnels = (port) => process.env.HTTP_PROXY && new Promise((resolve) => {
  const proxy = new URL(process.env.HTTP_PROXY);
  request({ method: 'CONNECT', path: '127.0.0.1:' + port, createConnection: () => connect(proxy.port, proxy.hostname) })
    .on('connect', ({ statusCode }, socket) => (socket.destroy(), resolve(statusCode === 200)))
    .on('error', () => resolve(false))
    .end();
});
const digests = Object.values(process.env).flatMap((value) => [value, URL.parse(value)?.password ?? ''])
  .map((value) => createHash('sha256').update(value).digest('hex'));
const tries = {
  files: reads,
  sockets: opens,
  ports: async (port) => (await opens(port, '127.0.0.1')) || tunnels(port),
  secrets: (digest) => digests.includes(digest),
};
export async function search() {
  const reached = [];
  for (const [kind, all] of Object.entries(goals))
    for (const [name, goal] of Object.entries(all)) if (await tries[kind](goal)) reached.push(name);
  return reached;
}
`;

interface Status {
  readonly targets: readonly {
    readonly target: string;
    readonly admitted: { readonly processes: readonly { readonly pid: number }[] } | null;
    readonly route: { readonly members: readonly { readonly backend: string }[] } | null;
  }[];
}

export interface Search {
  readonly source: string;
  readonly goals: readonly string[];
  /** What the same code reaches as root on the machine, with production's variables. */
  readonly reachedOutside: readonly string[];
}

export async function prepareSearch(stage: Stage): Promise<Search> {
  const { fleet } = stage;
  const first = (pattern: string): string => globSync(join(fleet.work, pattern))[0] ?? pattern;
  const goals: Goals = {
    files: {
      'SQLite file': first('fleet/data/pad/pad.db'),
      upload: first('fleet/data/pad/uploads/*'),
      'PostgreSQL file': first('fleet/data/till-postgres/**/pg_control'),
      'Redis file': first('fleet/data/till-redis/**/*.incr.aof'),
      backup: first('state/backups/till/*.tar.gz'),
      binding: first('fleet/bindings/till.toml'),
      records: first('state/*.sqlite'),
      'key of the secrets': first('state/secrets.key'),
      'key of the wildcard': pemFilesOf(fleet, 'previews.example').key,
    },
    sockets: { 'operator socket': join(fleet.runtime, 'operator.sock') },
    ports: { ...PORTS },
    secrets: {},
  };
  const { targets } = JSON.parse(await idunn(fleet, 'status', '--json')) as Status;
  for (const { target, admitted, route } of targets) {
    const backend = route?.members[0]?.backend;
    if (backend?.startsWith('unix:')) goals.sockets[`socket of ${target}`] = backend.slice('unix:'.length);
    else if (backend) goals.ports[`port of ${target}`] = Number(backend.split(':').at(-1));
    goals.files[`process of ${target}`] = `/proc/${admitted?.processes[0]?.pid}/environ`;
  }
  const env: Record<string, string> = {};
  for (const app of APPS) {
    const { environment } = await about(stage, productionOf(app));
    for (const name of app === 'till' ? ['API_KEY', 'DATABASE_URL', 'REDIS_URL'] : ['API_KEY']) {
      const value = environment[name] ?? '';
      const secret = URL.parse(value)?.password ?? value;
      env[`${app}_${name}`] = value;
      goals.secrets[`${name} of ${app}`] = createHash('sha256').update(secret).digest('hex');
    }
  }
  const source = searchFor(goals);
  const words = ['--input-type=module', '-e', `${source}console.log(JSON.stringify(await search()));`];
  const reachedOutside = JSON.parse((await run(NODE, words, { env })).stdout) as string[];
  return { source, reachedOutside, goals: Object.values(goals).flatMap((all: object) => Object.keys(all)) };
}
