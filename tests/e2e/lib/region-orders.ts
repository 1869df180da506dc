import { mkdir, writeFile } from 'node:fs/promises';
import { inSession } from '@idunn/stores';
import { noPostgres, startPostgres } from '@idunn/stores/testing';
import type { Scope } from './fleet.ts';
import { byNode, migrationsFile, ordersFiles, ordersTables } from './orders.ts';
import { type Host, NO_REGION, type RegionFixture } from './region.ts';

export const NO_REGION_DATABASE = NO_REGION || noPostgres();
export const ORDERS = { name: 'orders', port: 8_080, path: 'entries' } as const;
export const ORDERS_BINDING = '/etc/idunn/bindings/orders.toml';
export const ORDERS_ROOT = '/srv/orders';

export const SOURCE = '/opt/orders';
const SERVER_NUMBER = 5;
const WITH_MACHINE = 'ALTER TABLE orders ADD machine text DEFAULT host(inet_client_addr())';
const COMMIT = 'git add .; git -c user.name=test -c user.email=test@example.org commit -qm Orders --allow-empty';
/** With one time for all commits, the repositories of all hosts have the same ones. */
const SAME_TIME = { GIT_AUTHOR_DATE: '2026-01-01T00:00Z', GIT_COMMITTER_DATE: '2026-01-01T00:00Z' };

const recipe = (more: string): string => `schema = "idunn.recipe/v1"
target = "orders"
artifact = [{ id = "app", path = "app", kind = "directory" }]
[service]
${program('web')}
required_environment = ["PORT", "DATABASE_URL"]
protocol = "http"
routed = true
[health]
kind = "http"
path = "/"
[state]
schema = "orders/1"
${more}
${ordersTables(program)}`;

const program = (part: string): string => `artifact = "app"\n${byNode(part)}`;

const binding = (commit: string, region: string): string => `schema = "idunn.binding/v1"
target = "orders"
source = { origin = "${SOURCE}", ref = "refs/heads/main", minimum_revision = "${commit}", recipe = "recipe.toml" }
interpreter.node.path = "${process.execPath}"
workload.user = "orders"
state = { root = "${ORDERS_ROOT}", transition = "migrate", overlap = true, postgres = { secret = "postgres" } }
environment = { PORT = "{endpoint-port}", DATABASE_URL = "{state-url:db}" }
endpoint = {}
route.listen = { host = "0.0.0.0", port = ${ORDERS.port} }
[region]
${region}
`;

export interface RegionOrders {
  /** Runs SQL as the superuser, in the service's database or in Idunn's. */
  sql<Row>(text: string, database?: 'orders' | 'idunn'): Promise<readonly Row[]>;
  /** Commits a build on every host that is on: with one more migration, and more tables of the recipe. */
  commit(change: { readonly sql?: string; readonly recipe?: string }): Promise<string>;
}

/** Returns `commit` for a repository that is the same on every host. */
export async function ordersRepository(site: RegionFixture): Promise<RegionOrders['commit']> {
  const [files, migrations] = [await ordersFiles(), [WITH_MACHINE]];
  const commitOn = async (host: Host, more: string): Promise<string> => {
    const all = { ...files, 'migrations.json': migrationsFile(...migrations), '../recipe.toml': recipe(more) };
    await host.sh(`git init -qb main ${SOURCE}; mkdir -p ${SOURCE}/app`);
    for (const [name, text] of Object.entries(all)) await writeFile(host.path(`${SOURCE}/app/${name}`), text);
    return (await host.sh(`${COMMIT}; git rev-parse HEAD`, { directory: SOURCE, environment: SAME_TIME })).trim();
  };
  return async ({ sql, recipe: more = '' }) => {
    if (sql !== undefined) migrations.push(sql);
    const [commit = ''] = await Promise.all(site.hosts.flatMap((host) => (host.isOn() ? commitOn(host, more) : [])));
    return commit;
  };
}

/**
 * Starts PostgreSQL as a machine of its own on the region's network, and binds the orders program to it on the first
 * host. Each row names the machine that wrote it. `region` has the lines of the binding's `[region]`.
 */
export async function bindOrders(scope: Scope, site: RegionFixture, region: string): Promise<RegionOrders> {
  const socket = site.network.socket(SERVER_NUMBER);
  const place = { namespace: await socket.connect(), address: socket.address };
  const server = await startPostgres({ place, settings: { track_commit_timestamp: 'on' } });
  scope.after(() => server.stop());
  const orders: RegionOrders = {
    sql: (text, database = 'orders') =>
      inSession(server.superuserUrl.replace(/\w+$/, database), (session) => session.query(text)),
    commit: await ordersRepository(site),
  };
  const first = site.host('web1');
  await writeFile(first.path(ORDERS_BINDING), binding(await orders.commit({}), region));
  await mkdir(first.path(ORDERS_ROOT));
  await first.sh('idunn setup --yes');
  await first.sh('idunn secret set orders postgres', { input: server.url });
  return orders;
}
