import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { type Situation, sqlAt, startPostgres, type TestPostgres } from '@idunn/stores/testing';
import { Client } from 'pg';
import { type Fleet, makeFleet, type Outcome, type Scope } from '../../../tests/e2e/lib/fleet.ts';
import { addOrders, BREAKING, migrationsFile } from '../../../tests/e2e/lib/orders.ts';
import { until } from '../../../tests/e2e/lib/until.ts';

/** A rehearsal's server is reached through a Unix socket, so this statement fails only on the live one. */
const FAILS_LIVE = 'SELECT 1 / (inet_server_port() IS NULL)::int';

export const FAILURES = ['at the start', 'half way', 'at the end'] as const;
export type FailurePoint = (typeof FAILURES)[number];

const hasSide = (side: string): string => `EXISTS (SELECT FROM pg_database WHERE datname LIKE 'orders_${side}%')`;
const hasRun = (status: string): string => `EXISTS (SELECT FROM idunn.role, idunn.lease
  WHERE kind = 'migration' AND status IN (${status}) AND role.epoch = lease.epoch AND lease.activation IS NULL)`;

/** How Idunn's own database shows that a deployment has reached a step. */
export const STEPS = {
  fenced: 'EXISTS (SELECT FROM idunn.lease WHERE activation IS NULL)',
  cloning: "EXISTS (SELECT FROM pg_stat_activity WHERE query LIKE 'CREATE DATABASE%')",
  cloned: hasSide('undo'),
  migrating: hasRun("'open'"),
  failed: hasRun("'locked', 'ended'"),
  staged: null,
  swapped: hasSide('replaced'),
  returned: 'EXISTS (SELECT FROM idunn.lease WHERE activation IS NOT NULL)',
} as const;
export type Step = keyof typeof STEPS;

export interface RoundPlan {
  readonly fails: FailurePoint;
  readonly crash?: { readonly of: 'daemon' | 'server'; readonly at: Step };
  /** Another role has a session. With the override it lasts until the migration runs, so Idunn has no clone. */
  readonly session?: 'refuses' | 'overridden';
}

export interface RoundResult {
  readonly outcome: Outcome;
  readonly hasCrashed: boolean;
  readonly serves: boolean;
  /** The lines that only one of the two dumps has. */
  readonly difference: readonly string[];
  readonly leftovers: readonly unknown[];
}

/** The service `orders` on a server of its own, where Idunn is no superuser. */
export class Shop {
  readonly #fleet: Fleet;
  readonly #server: TestPostgres;
  readonly #url: string;
  readonly #features: readonly Situation[];
  #daemon: number;
  #rounds = 0;

  private constructor(fleet: Fleet, server: TestPostgres, url: string, features: readonly Situation[], daemon: number) {
    [this.#fleet, this.#server, this.#url, this.#features, this.#daemon] = [fleet, server, url, features, daemon];
  }

  static async open(scope: Scope, version: number | undefined, features: readonly Situation[]): Promise<Shop> {
    const server = await startPostgres({ version, settings: { wal_level: 'logical' } });
    scope.after(() => server.stop());
    // The daemon needs the programs of the server's version.
    process.env['PATH'] = `${server.bin}:${process.env['PATH']}`;
    const fleet = await makeFleet(scope);
    const daemon = await fleet.daemon();
    const { url } = await addOrders(fleet, server.url, { state: 'require_undo = true' });
    const { outcome } = await fleet.up('orders');
    if (outcome.outcome !== 'admitted') throw new Error(`the first deployment failed: ${outcome.refusal?.reason}`);
    const shop = new Shop(fleet, server, url, features, daemon);
    const sql = (text: string) => sqlAt(shop.#urlOf('orders'), text);
    await sql("CREATE ROLE reports LOGIN PASSWORD 'reports'; GRANT CONNECT ON DATABASE orders TO reports");
    for (const { owner, superuser } of features) await sql(owner ? `SET ROLE orders; ${owner}` : (superuser ?? ''));
    return shop;
  }

  async play({ fails, crash, session }: RoundPlan): Promise<RoundResult> {
    const fleet = this.#fleet;
    this.#rounds += 1;
    const id = `round-${this.#rounds}`;
    const damage = [BREAKING, ...this.#features.flatMap((feature) => feature.damage ?? [])];
    const half = Math.ceil(damage.length / 2);
    const statements = {
      'at the start': [[...damage, FAILS_LIVE].join(';\n')],
      'half way': [...damage.slice(0, half), FAILS_LIVE, ...damage.slice(half)],
      'at the end': [...damage, FAILS_LIVE],
    }[fails];
    await fleet.commit({ 'orders/migrations.json': migrationsFile(...statements), 'orders/round': id });
    const ordered = await fetch(this.#url, { method: 'POST' }).then((answer) => answer.text());
    // A crash of the server empties an unlogged table.
    const without = crash?.of === 'server' ? ['--exclude-table-data=public.cache'] : [];
    const before = await this.#dump(without);
    const report = session && (await this.#connect('orders', 'reports:reports'));
    const words = ['orders', '--operation-id', id, ...(session === 'overridden' ? ['--without-undo'] : [])];
    let isOver = false;
    const deployed = fleet.idunn('up', ...words).finally(() => (isOver = true));
    if (session === 'overridden') await this.#reaches('migrating', () => isOver).then(() => report?.end());
    const hasCrashed = crash !== undefined && (await this.#reaches(crash.at, () => isOver));
    if (hasCrashed && crash.of === 'server') await this.#server.restart();
    if (hasCrashed && crash.of === 'daemon') {
      process.kill(this.#daemon, 'SIGKILL');
      this.#daemon = await fleet.daemon();
    }
    await deployed;
    const { outcome } = await fleet.up(...words);
    if (session === 'refuses') await report?.end();
    const orders = () => fetch(`${this.#url}/orders`).then((answer) => answer.text(), String);
    const hasOrder = (text: string): boolean => text.includes(`${ordered.slice(0, -1)},"part":"web"`);
    const serves = await until(orders, hasOrder, { limitMs: 20_000 }).then(Boolean, () => false);
    const after = await this.#dump(without);
    const only = (one: readonly string[], other: readonly string[], sign: string) =>
      one.filter((line) => !other.includes(line)).map((line) => `${sign} ${line}`);
    const moved = after.find((line, index) => line !== before[index]);
    const lines =
      moved === undefined && before.length === after.length
        ? []
        : [...only(before, after, '-'), ...only(after, before, '+')];
    const sides = "SELECT datname FROM pg_database WHERE datname LIKE 'orders\\_%'";
    const leftovers = await sqlAt(this.#server.superuserUrl, sides);
    return {
      outcome,
      hasCrashed,
      serves,
      difference: moved === undefined || lines.length > 0 ? lines : [`moved: ${moved}`],
      leftovers,
    };
  }

  /** False if the deployment ended before the step was seen. */
  async #reaches(step: Step, isOver: () => boolean): Promise<boolean> {
    if (step === 'returned') await this.#reaches('fenced', isOver);
    const watcher = await this.#connect('idunn');
    const condition = STEPS[step];
    const look = async (): Promise<boolean> =>
      condition === null
        ? existsSync(join(this.#fleet.work, 'orders/.idunn-incoming'))
        : (await watcher.query(`SELECT WHERE ${condition}`)).rowCount === 1;
    const isReached = await until(look, (seen) => seen || isOver(), { againMs: 2, limitMs: 300_000 });
    await watcher.end();
    return isReached;
  }

  /** With owners, privileges and the database's settings. Each start of the app adds a row to `orders`. */
  async #dump(options: readonly string[]): Promise<readonly string[]> {
    const argv = ['--create', ...options, '--exclude-table-data=public.orders*', this.#urlOf('orders')];
    const { stdout } = await promisify(execFile)(join(this.#server.bin, 'pg_dump'), argv, { maxBuffer: 2 ** 26 });
    return stdout.split('\n').filter((line) => !/^\\(?:un)?restrict /.test(line));
  }

  #urlOf(database: string): string {
    return this.#server.superuserUrl.replace(/postgres$/, database);
  }

  async #connect(database: string, login?: string): Promise<Client> {
    const url = login ? `postgresql://${login}@127.0.0.1:${this.#server.port}/${database}` : this.#urlOf(database);
    const client = new Client(url).on('error', () => {});
    await client.connect();
    return client;
  }
}
