import { execFileSync } from 'node:child_process';
import { realpathSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { build } from 'rolldown';
import { addAttended } from './attended.ts';
import type { Fleet } from './fleet.ts';
import { IS_ROOT } from './users.ts';

const FIRST = 'CREATE TABLE orders (id serial PRIMARY KEY, part text, role text DEFAULT session_user, note text)';
export const COMPATIBLE = 'ALTER TABLE orders ADD coupon text';
export const BREAKING = 'ALTER TABLE orders DROP note';

/** The text of `migrations.json`, with these migrations after the first. */
export const migrationsFile = (...later: readonly string[]): string => JSON.stringify([FIRST, ...later]);

/** The files of the program in orders-app.mjs. It is bundled with its client library, so it needs no build step. */
export async function ordersFiles(): Promise<Readonly<Record<string, string>>> {
  const input = join(import.meta.dirname, 'orders-app.mjs');
  const { output } = await build({ input, platform: 'node', external: ['pg-native'], write: false });
  return { 'app.mjs': output[0].code, 'migrations.json': migrationsFile() };
}

/** The lines of a recipe that run one part of the program. */
export const byNode = (part: string): string => `path = "app.mjs"\ninterpreter = "node"\nargs = ["${part}"]`;

/** The recipe's store, release command, worker and job. The job's day is a leap day, so only a test runs it. */
export const ordersTables = (program = byNode): string => `[[state.store]]
id = "db"
kind = "postgres"
[release_command]
${program('release')}
[[process]]
id = "worker"
settle_ms = 300
${program('worker')}
[[job]]
id = "nightly"
schedule = "0 0 29 2 *"
${program('job')}
`;

export interface OrdersOptions {
  /** The default is `true`. */
  readonly overlap?: boolean;
  /** More lines of the binding's `[state]`, and more tables of the recipe. */
  readonly state?: string;
  readonly recipe?: string;
}

export interface Orders {
  /** `GET /` gives `{role, migrations, pid}`, `GET /orders` the rows, `GET /login` `{url}`, and `POST /` `{id}`. */
  readonly url: string;
  /** Commits a build with one more migration. */
  readonly migrate: (sql: string) => Promise<string>;
}

export function storeServerUrl({ command, directory }: Fleet, input: string): void {
  execFileSync(process.execPath, [command, '--fleet', directory, 'secret', 'set', 'orders', 'postgres'], { input });
}

export async function rebindOrders(fleet: Fleet, change: (text: string) => string): Promise<void> {
  const file = join(fleet.directory, 'bindings/orders.toml');
  await writeFile(file, change(await readFile(file, 'utf8')));
}

/** Binds the target `orders` to a server, and does not deploy it. The fleet's daemon runs. */
export async function addOrders(fleet: Fleet, serverUrl: string, options: OrdersOptions = {}): Promise<Orders> {
  const { overlap = true, state = '', recipe = '' } = options;
  const port = Number(new URL(fleet.url).port) + 18;
  const root = join(fleet.work, 'orders');
  await mkdir(root);
  await addAttended(fleet, {
    target: 'orders',
    ...(IS_ROOT && { user: 'irc' }),
    files: await ordersFiles(),
    service: `${byNode('web')}\nrequired_environment = ["PORT", "DATABASE_URL"]\nprotocol = "http"\nrouted = true`,
    health: 'kind = "http"\npath = "/"',
    recipe: ordersTables() + recipe,
    interpreter: { name: 'node', path: realpathSync(process.execPath) },
    port,
    binding: `[state]
root = "${root}"
postgres = { secret = "postgres" }
transition = "migrate"
overlap = ${overlap}
${state}
[environment]
PORT = "{endpoint-port}"
DATABASE_URL = "{state-url:db}"
`,
  });
  storeServerUrl(fleet, serverUrl);
  const later: string[] = [];
  return {
    url: `http://127.0.0.1:${port}`,
    migrate(sql) {
      later.push(sql);
      return fleet.commit({ 'orders/migrations.json': migrationsFile(...later) });
    },
  };
}
