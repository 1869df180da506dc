import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { begin } from './begin.ts';
import type { Fleet, Ran } from './fleet.ts';
import { BREAKING, COMPATIBLE, type Orders } from './orders.ts';
import { until } from './until.ts';

/** Where the target `orders` is bound, with `overlap`. It is not deployed yet. */
export interface OrdersPlace extends Orders {
  readonly idunn: Fleet['idunn'];
  /** Runs a program on the service's machine. */
  readonly run: (argv: readonly string[]) => Promise<Ran>;
  /** A shell command that prints what must hold no password: records, documents, and a manager's definitions. */
  readonly records: string;
}

async function runHere([program = '', ...words]: readonly string[]): Promise<Ran> {
  const { code, out, err } = await begin(program, words).ended;
  return { code: code ?? 255, out, err };
}

/** A shell command that prints the files below these paths, except secrets, launchers' orders and unredacted logs. */
export const filesBelow = (...paths: readonly string[]): string =>
  `find ${paths.join(' ')} \\( -name secrets -o -name releases -o -name cache \\) -prune -o -type f \
     ! -name '*orders.json' ! -name '*.env' ! -path '*/orders/act*' -exec cat {} +`;

/** The place of a fleet on this machine. */
export const inFleet = (fleet: Fleet, orders: Orders): OrdersPlace => ({
  ...orders,
  idunn: (...words) => fleet.idunn(...words),
  run: runHere,
  records: filesBelow(fleet.work),
});

/** What the tests of every place ask of the service. */
export function ordersClient({ idunn, run, url }: OrdersPlace) {
  const output = ({ code, out, err }: Ran): string => (code === 0 ? out : assert.fail(`exit ${code}: ${out}${err}`));
  const ask = async <Answer>(path: string, method = 'GET'): Promise<Answer> =>
    JSON.parse(output(await run(['curl', '-sS', '--fail-with-body', '-X', method, url + path]))) as Answer;
  const rows = () => ask<readonly { readonly part: string; readonly role: string }[]>('/orders');
  return {
    ask,
    rows,
    succeeds: async (...words: readonly string[]): Promise<string> => output(await idunn(...words)),
    /** Kills a service that is a plain process of this machine, and waits until another one answers. */
    async crash(this: void): Promise<void> {
      const { role, pid } = await ask<{ role: string; pid: number }>('/');
      process.kill(pid, 'SIGKILL');
      await until(
        () => run(['curl', '-sf', url]),
        ({ code, out }) => code === 0 && !out.includes(role),
      );
    },
    whenWorkers: (count: number) => until(rows, (all) => all.filter(({ part }) => part === 'worker').length >= count),
  };
}

/** Deploys three builds, and checks who can log in after each. */
export async function runOrders(t: TestContext, place: OrdersPlace): Promise<void> {
  const { ask, rows, succeeds, whenWorkers } = ordersClient(place);
  const urlInExec = (...flags: readonly string[]) =>
    succeeds('exec', 'orders', ...flags, '--', 'sh', '-c', 'printf %s "$DATABASE_URL"');
  const logIn = (url: string) => place.run(['psql', url, '-Atc', 'SELECT current_user']);
  const given: string[] = [];

  /** Answers whether the two builds overlapped. */
  async function deploy(): Promise<boolean> {
    const { migration } = JSON.parse((await succeeds('up', 'orders', '--json')).trim().split('\n').at(-1) ?? '');
    const overlaps = migration.overlap === true;
    // With overlap, the old build keeps its role while it drains, and `up` does not wait for that.
    if (overlaps)
      await until(
        () => place.idunn('status', 'orders', '--json'),
        ({ out }) => !out.includes('"draining"'),
      );
    for (const retired of given) assert.match((await logIn(retired)).err, /not permitted|authentication failed/);
    const logins = [(await ask<{ url: string }>('/login')).url, await urlInExec('--with-lease')];
    for (const url of logins) assert.equal((await logIn(url)).out, 'orders\n');
    given.push(...logins);
    await whenWorkers(given.length / 2);
    await ask('/', 'POST');
    return overlaps;
  }

  await deploy();

  await t.test('the service, the lease’s holders and a plain exec get different logins', async () => {
    await succeeds('job', 'run', 'orders', 'nightly');
    const [service, holder] = given.map((url) => new URL(url).username);
    assert.notEqual(service, holder);
    const written = (await rows()).map(({ part, role }) => `${part} ${role}`);
    assert.deepEqual(written, [`worker ${holder}`, `web ${service}`, `job ${holder}`]);
    assert.equal(await urlInExec(), '');
  });

  await t.test('postgres shell reads, and with the lease has the holder’s role', async () => {
    const shell = (...words: string[]) => succeeds('postgres', 'shell', 'orders', ...words, '--', '-At');
    assert.equal(await shell('-c', 'SELECT count(*) FROM orders'), '3\n');
    assert.equal(await shell('--with-lease', '-c', 'SELECT session_user'), `${new URL(given[1] ?? '').username}\n`);
  });

  await t.test('P2: a compatible migration overlaps, and the old build is locked out', async () => {
    await place.migrate(COMPATIBLE);
    assert.equal(await deploy(), true);
  });

  await t.test('P2, P5: a breaking one does not overlap, and no rehearsal wrote the live database', async () => {
    await place.migrate(BREAKING);
    assert.equal(await deploy(), false);
    assert.equal((await rows()).map(({ part }) => part).join(' '), 'worker web job worker web worker web');
    assert.match((await place.run(['psql', given.at(-1) ?? '', '-Ac', 'TABLE orders'])).out, /^id.part.role.coupon\n/);
    await succeeds('verify', 'orders');
  });

  await t.test('no password is in a log, a record or an argument', async () => {
    for (const flags of [[], ['--process', 'worker'], ['--process', 'migration']]) {
      const log = await succeeds('logs', 'orders', ...flags);
      assert.match(log, /connects to \[secret idunn\.login[^ ]* with the password \[secret /);
      assert.doesNotMatch(log, /postgresql:/);
    }
    const { out } = await place.run(['sh', '-c', `{ ${place.records}; ps axww; } | tr -cs '[:print:]' '\\n'`]);
    assert.match(out, /\{state-url:db\}/, 'the records were read');
    for (const password of ['admin-password', ...given.map((url) => new URL(url).password)]) {
      assert.equal(
        out.split('\n').find((line) => line.includes(password)),
        undefined,
      );
    }
  });
}
