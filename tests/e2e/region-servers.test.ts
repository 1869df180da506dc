// An app with the servers of `idunn add` in a region. Idunn downloads their programs, as it does for a user.
import assert from 'node:assert/strict';
import { appendFile, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { type TestContext, test } from 'node:test';
import { serveInternet } from '../../proofs/lib/bare-server/internet.ts';
import {
  COMMIT,
  copiedSince,
  declareEnded,
  isSafe,
  type RegionStage,
  serviceIn,
  stageRegion,
} from '../../proofs/lib/region/stage.ts';
import { Writers } from '../../proofs/lib/region/writers.ts';
import { COMPATIBLE } from './lib/orders.ts';
import { type Host, NO_REGION } from './lib/region.ts';
import { ORDERS, ORDERS_BINDING, ordersRepository, SOURCE } from './lib/region-orders.ts';

const binding = (target: string, origin: string, commit: string, port: number): string => `schema = "idunn.binding/v1"
target = "${target}"
[source]
origin = "${origin}"
ref = "refs/heads/main"
minimum_revision = "${commit}"
recipe = "recipe.toml"
[interpreter.node]
path = "${process.execPath}"
[workload]
user = "${target}"
[environment]
PORT = "{endpoint-port}"
[endpoint]
[route]
listen = { host = "0.0.0.0", port = ${port} }
`;

const BLOG = `schema = "idunn.recipe/v1"
target = "blog"
artifact = [{ id = "app", path = ".", kind = "directory" }]
health = { kind = "http", path = "/" }
state = { schema = "blog/1", store = [{ id = "db", kind = "mysql" }] }
[service]
artifact = "app"
path = "app.mjs"
interpreter = "node"
required_environment = ["PORT", "DATABASE_URL"]
protocol = "http"
routed = true
`;
const BLOG_APP = `import { createServer } from 'node:http';
createServer((_, response) => response.end('blog')).listen(process.env.PORT, '127.0.0.1');
`;

/** A region of two hosts that reach the package registries. */
async function stageWithRegistries(t: TestContext): Promise<RegionStage> {
  const stage = await stageRegion(t, { hosts: 2 });
  const work = await mkdtemp('/tmp/iservers-');
  t.after(() => rm(work, { recursive: true, force: true }));
  const internet = await serveInternet(t, stage.network.hub.replace(/\d+$/, '2'), null, work);
  for (const host of stage.hosts) {
    await appendFile(host.path('/etc/hosts'), `${internet.hosts}\n`);
    await appendFile(host.path('/etc/ssl/certs/ca-certificates.crt'), internet.certificate);
  }
  return stage;
}

/** Waits until every service serves on one host, and has a whole copy. */
const allServeOn = (stage: RegionStage, { name }: Host, count: number) =>
  stage.until(
    `${count} services serve on ${name}`,
    ({ services }) => services.length === count && services.every((one) => one.home === name && isSafe(one)),
    300_000,
  );

async function loseMachine(stage: RegionStage, home: Host): Promise<void> {
  await home.powerOff();
  await stage.until(`${home.name} is silent`, ({ machines }) => machines.some(({ state }) => state === 'silent'));
  await declareEnded(stage, home);
}

test('an app moves and fails over with its PostgreSQL and its Redis', { skip: NO_REGION }, async (t) => {
  const stage = await stageWithRegistries(t);
  const [web1, web2] = [stage.host('web1'), stage.host('web2')];
  const commit = await ordersRepository(stage);
  const sql = async (host: Host, text: string): Promise<string> =>
    (
      await host.sh('idunn exec orders-postgres -- psql -At -d orders -c "$SQL"', { environment: { SQL: text } })
    ).trim();
  const redis = async (host: Host, words: string): Promise<string> =>
    (await host.sh(`idunn exec orders-redis -- redis-cli -p 16379 ${words}`)).trim();
  const entries = async (host: Host): Promise<number> =>
    Number(await sql(host, "SELECT count(*) FROM orders WHERE part = 'entry'"));
  const order = (host: Host): Promise<string> => host.sh(`curl -fsX POST http://127.0.0.1:${ORDERS.port}/`);
  await writeFile(web1.path(ORDERS_BINDING), binding('orders', SOURCE, await commit({}), ORDERS.port));
  await web1.sh('idunn setup --yes');
  await web1.sh('idunn add postgres --to orders; idunn up orders');
  await order(web1);

  await t.test('one move takes an app and its server into the region, and to another machine', async () => {
    await web1.sh('idunn move orders web2');
    const view = await allServeOn(stage, web2, 2);
    assert.partialDeepStrictEqual(serviceIn(view, 'orders'), {
      movesWith: ['orders-postgres'],
      storeIn: 'orders-postgres',
      possibleLoss: { kind: 'since' },
    });
    await order(web1);
    assert.equal(await sql(web1, "SELECT count(*) FROM orders WHERE part = 'web'"), '2');
  });

  await t.test('idunn add on another member starts the server beside the app', async () => {
    await web1.sh('idunn add redis --to orders; idunn up orders');
    await allServeOn(stage, web2, 3);
    assert.equal(await redis(web1, 'SET job queued'), 'OK');
  });

  await t.test('what needs a fence or a backup of a moment is refused, with a way out', async () => {
    const text = await readFile(web2.path(ORDERS_BINDING), 'utf8');
    await writeFile(web2.path(ORDERS_BINDING), text.replace('[region]', '$&\nfailover_without_confirmation = true'));
    const { out, err } = await web2.run(['idunn', 'plan', 'orders']);
    await writeFile(web2.path(ORDERS_BINDING), text);
    assert.match(out + err, /nothing would stop orders-postgres/);
    assert.match((await web1.run(['idunn', 'restore', 'orders', '--at', '5s'])).err, /idunn backup orders --list/);
  });

  await t.test('a drain under writes fails no request and loses no write', async (step) => {
    const writers = new Writers(ORDERS, stage.hosts, 100);
    step.after(() => writers.stop());
    await writers.more(20);
    step.diagnostic((await web1.sh('idunn drain web2')).match(/^.* moved .*$/gm)?.join('\n') ?? '');
    await allServeOn(stage, web1, 3);
    await writers.more(20);
    await writers.stop();
    assert.deepEqual([writers.failures, await entries(web1)], [[], writers.written.length]);
    assert.equal(await redis(web1, 'GET job'), 'queued');
    await web1.sh('idunn drain web2 --end');
  });

  await t.test(
    'R10: a power cut under writes, just after a migration, keeps the migration and the copy',
    async (step) => {
      const writers = new Writers(ORDERS, [web1], 10);
      step.after(() => writers.stop());
      const before = await entries(web1);
      await redis(web1, 'SET job done');
      await copiedSince(web1, 'orders-redis', Date.now());
      await stage.until('web2 has warm copies', ({ services }) =>
        services.every((one) => one.copies[0]?.state === 'warm'),
      );
      await commit({ sql: COMPATIBLE });
      await web1.sh('idunn up orders');
      await writers.more(20);
      await loseMachine(stage, web1);
      await writers.stop();

      const view = await allServeOn(stage, web2, 3);
      assert.equal(serviceIn(view, 'orders-postgres')?.losses.length, 1);
      const { migrations } = JSON.parse(await web2.sh(`curl -fs http://127.0.0.1:${ORDERS.port}/`));
      assert.ok(migrations <= Number(await sql(web2, 'SELECT count(*) FROM migrations')), 'the release fits the data');
      assert.ok((await entries(web2)) > before);
      assert.equal(await redis(web2, 'GET job'), 'done');
      await order(web2);
    },
  );

  await t.test('the lost machine comes back, and takes all again', async () => {
    const kept = await entries(web2);
    await web1.reboot();
    await stage.until('web1 is back', ({ machines }) => machines.every(({ state }) => state === 'alive'));
    await web2.sh('idunn move orders-redis web1');
    await allServeOn(stage, web1, 3);
    await order(web1);
    assert.equal(await entries(web1), kept);
  });
});

test('an app with a store in an added MySQL moves and fails over', { skip: NO_REGION }, async (t) => {
  const stage = await stageWithRegistries(t);
  const [web1, web2] = [stage.host('web1'), stage.host('web2')];
  const sql = (host: Host, text: string): Promise<string> =>
    host.sh('idunn mysql shell blog --with-lease -c "$SQL"', { environment: { SQL: text } });
  await web1.sh('git init -qb main /opt/blog');
  await writeFile(web1.path('/opt/blog/recipe.toml'), BLOG);
  await writeFile(web1.path('/opt/blog/app.mjs'), BLOG_APP);
  const commit = (await web1.sh(`${COMMIT}; git rev-parse HEAD`, { directory: '/opt/blog' })).trim();
  const text = `${binding('blog', '/opt/blog', commit, 8_081)}[region]\n`;
  await writeFile(web1.path('/etc/idunn/bindings/blog.toml'), text);
  await web1.sh('idunn setup --yes');
  await web1.sh('idunn add mysql --to blog; idunn up blog');
  await sql(web1, "CREATE TABLE posts AS SELECT 'first' AS title");

  await web1.sh('idunn move blog web2');
  await allServeOn(stage, web2, 2);
  await sql(web2, "INSERT INTO posts VALUES ('moved')");
  await copiedSince(web2, 'blog-mysql', Date.now());
  await loseMachine(stage, web2);
  await allServeOn(stage, web1, 2);
  await sql(web1, "INSERT INTO posts VALUES ('after')");
  assert.match(await sql(web1, 'SELECT title FROM posts'), /first\W+moved\W+after/);
});

test('an app and its PostgreSQL move asleep, and a request wakes both', { skip: NO_REGION }, async (t) => {
  const stage = await stageWithRegistries(t);
  const [web1, web2] = [stage.host('web1'), stage.host('web2')];
  const commit = await ordersRepository(stage);
  const text = binding('orders', SOURCE, await commit({}), ORDERS.port);
  await writeFile(web1.path(ORDERS_BINDING), `${text}sleep_after = "5s"\n`);
  const bothSleepOn = ({ name }: Host) =>
    stage.until(
      `both sleep on ${name}`,
      ({ services }) =>
        services.length === 2 && services.every((one) => one.home === name && one.asleep && isSafe(one)),
    );
  const order = (host: Host): Promise<string> => host.sh(`curl -fsm 120 -X POST http://127.0.0.1:${ORDERS.port}/`);
  await web1.sh('idunn setup --yes; idunn add postgres --to orders; idunn up orders; idunn move orders web1');
  await order(web1);
  await bothSleepOn(web1);

  await web1.sh('idunn move orders web2');
  await bothSleepOn(web2);
  // The server wakes when the app's lease in it ends, so it may arrive awake.
  assert.match(await web2.sh('idunn history orders'), /arrive .*asleep/);
  await order(web1);
  const count = `idunn exec orders-postgres -- psql -At -d orders -c "SELECT count(*) FROM orders WHERE part = 'web'"`;
  assert.equal((await web1.sh(count)).trim(), '2');
});
