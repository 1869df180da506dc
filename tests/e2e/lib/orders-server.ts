import { appendFile, mkdir, writeFile } from 'node:fs/promises';
import { byNode, migrationsFile, ordersFiles, ordersTables } from './orders.ts';
import { filesBelow, type OrdersPlace } from './orders-scenario.ts';
import type { Server } from './server.ts';
import { NODE } from './set-up.ts';

const SOURCE = '/opt/src/orders';
const COMMIT = 'git add . && git -c user.name=Ada -c user.email=ada@example.org commit -qm Deploy; git rev-parse HEAD';

/** A cluster with Debian's default settings, and Idunn's role in it. */
const START_POSTGRES = `pg_createcluster --start --port 5440 $(ls /usr/lib/postgresql | head -1) test
# Tests beside this one search the arguments of all processes for the password, so it stands in none.
printf "CREATE ROLE idunn LOGIN CREATEROLE CREATEDB PASSWORD '%s-password'" admin |
  runuser -u postgres -- psql -p 5440 -f - \
  -c 'CREATE DATABASE idunn OWNER idunn'`;

const RECIPE = `schema = "idunn.recipe/v1"
target = "orders"
[[artifact]]
id = "app"
kind = "directory"
path = "."
[service]
artifact = "app"
${byNode('web')}
required_environment = ["PORT", "DATABASE_URL"]
protocol = "http"
routed = true
[health]
kind = "command"
route_path = "/"
argv = ["node", "app.mjs", "probe"]
${ordersTables()}`;

const bindingOf = (commit: string, workload: string): string => `schema = "idunn.binding/v1"
target = "orders"
[source]
origin = "${SOURCE}"
ref = "refs/heads/main"
minimum_revision = "${commit}"
recipe = "recipe.toml"
[interpreter.node]
path = "${NODE}"
[workload]
${workload}
[state]
root = "/srv/orders"
postgres = { secret = "postgres" }
transition = "migrate"
overlap = true
[endpoint]
[route]
listen = { host = "127.0.0.1", port = 8080 }
[environment]
PORT = "{endpoint-port}"
DATABASE_URL = "{state-url:db}"
`;

/** Sets up PostgreSQL, Idunn and `orders` on a booted server. `workload` and `fleet` are lines of those tables. */
export async function ordersOn(server: Server, workload: string, fleet = ''): Promise<OrdersPlace> {
  async function commit(files: Readonly<Record<string, string>>): Promise<string> {
    for (const [name, text] of Object.entries(files)) await writeFile(server.path(`${SOURCE}/${name}`), text);
    return (await server.sh(COMMIT, { directory: SOURCE })).trim();
  }
  await mkdir(server.path('/srv/orders'));
  await server.sh(`${START_POSTGRES}; git init -q -b main ${SOURCE}; idunn setup --yes`);
  await appendFile(server.path('/etc/idunn/fleet.toml'), `\n${fleet}\n`);
  const first = await commit({ ...(await ordersFiles()), 'recipe.toml': RECIPE });
  await writeFile(server.path('/etc/idunn/bindings/orders.toml'), bindingOf(first, workload));
  const input = 'postgresql://idunn:admin-password@127.0.0.1:5440/idunn';
  await server.sh('idunn secret set orders postgres', { input });
  const later: string[] = [];
  return {
    url: 'http://127.0.0.1:8080',
    idunn: (...words) => server.run(['idunn', ...words]),
    run: (argv) => server.run(argv),
    records: filesBelow('/var/lib/idunn*', '/var/log/idunn*', '/run/idunn*', '/run/systemd/transient'),
    migrate(sql) {
      later.push(sql);
      return commit({ 'migrations.json': migrationsFile(...later) });
    },
  };
}
