import type { Scope } from '../../e2e/lib/fleet.ts';
import { addOrders, type Orders, ordersTables, rebindOrders } from '../../e2e/lib/orders.ts';
import { addPodman, type ClusterFleet } from './fleet.ts';
import { nodeImage } from './images.ts';

const argvOf = (part: string): string => JSON.stringify(['node', 'app.mjs', part]);
const DOCKERFILE = `FROM node:26\nWORKDIR /app\nENV LISTEN=0.0.0.0\nCOPY . .\nCMD ${argvOf('web')}\n`;
const RECIPE = `schema = "idunn.recipe/v1"
target = "orders"
[service]
image = { dockerfile = "orders/Dockerfile", context = "orders", seal = "layers" }
port = 3000
required_environment = ["DATABASE_URL"]
protocol = "http"
routed = true
[health]
kind = "http"
path = "/"
${ordersTables((part) => `args = ${argvOf(part)}`)}`;

/** From now on the program is an artifact on Node's image, which needs no build. */
export async function dropDockerfile(fleet: ClusterFleet): Promise<void> {
  const recipe = RECIPE.replace(/^image = .*/m, `image = "${await nodeImage()}"\nargs = ${argvOf('web')}`)
    .replaceAll('"app.mjs"', '"{artifact:app}/app.mjs"')
    .replace('"DATABASE_URL"', '"DATABASE_URL", "LISTEN"');
  await fleet.commit({
    'deployment/orders.toml': `${recipe}[[artifact]]\nid = "app"\npath = "orders"\nkind = "directory"\n`,
  });
  await rebindOrders(fleet, (text) => `${text}LISTEN = "0.0.0.0"\n`);
}

/** Starts the daemon, and binds `orders` as a Dockerfile app with overlap, still to the daemon's machine. */
export async function addOrdersImage(
  scope: Scope,
  fleet: ClusterFleet,
  serverUrl: string,
): Promise<Orders & { readonly daemon: number }> {
  await nodeImage();
  await addPodman(scope, fleet);
  const daemon = await fleet.daemon();
  const orders = await addOrders(fleet, serverUrl);
  await fleet.commit({ 'orders/Dockerfile': DOCKERFILE, 'deployment/orders.toml': RECIPE });
  await rebindOrders(fleet, (text) =>
    text
      .replace(/\[interpreter\.node\]\n.*/, '[runner.dockerfile]\nkind = "dockerfile"\nregistries = ["docker.io"]')
      .replace('single_process = true', 'driver = "container"')
      .replace(/^PORT = .*/m, ''),
  );
  return { ...orders, daemon };
}
