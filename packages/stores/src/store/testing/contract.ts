import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { type DatabaseAccess, grantIdOf } from '@idunn/authority';
import { must, SAMPLE_BUILD } from '@idunn/authority/testing';
import type { StateContract } from '@idunn/config';
import { ok, systemTimers } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { createBackupDriver } from '../../backups/driver.ts';
import { onTrialCopy } from '../../copy/trial/trial-copy.ts';
import type { SqliteLease } from '../../sqlite-lease/driver.ts';
import { type ServerStores, serverFor, storesFor } from '../stores.ts';
import type { Situation } from './situations.ts';

/** Where a program finds its data: in a root, or with a login. */
export interface DataAddress {
  readonly root: string;
  readonly url: string;
}

/** A new state with one store, and a program that keeps a list of names in it. */
export interface StoreUnderTest {
  readonly state: StateContract;
  readonly lease: SqliteLease;
  readonly servers: ServerStores;
  /** The key of the names in a manifest's `rows`. `null` if the store has no tables. */
  readonly table: string | null;
  /** The URL by which this process reaches a trial copy. A program would get there through a relay. */
  reach?(access: DatabaseAccess): string;
  readonly add: (place: DataAddress, name: string) => Promise<unknown>;
  readonly list: (place: DataAddress) => Promise<readonly unknown[]>;
  readonly situations: Readonly<Record<string, Situation>>;
  readonly run: (place: DataAddress, script: string, who: 'owner' | 'superuser') => Promise<unknown>;
  /** All data and definitions as lines, read without Idunn's help. */
  readonly content: (place: DataAddress) => Promise<readonly string[]>;
  /** For a server: the scripts that its own tool writes, as byte strings. */
  readonly vendorDumps?: () => Promise<readonly string[]>;
  /** For a server: brings about something that would fail an undo. Returns the way to end that. */
  readonly blockUndo?: () => Promise<() => Promise<unknown>>;
  /** For a server: a script that stores a value which no dump holds exactly. */
  readonly inexactValue?: string;
}

/** What holds for every kind of store. The tests share one state, because each backup starts several processes. */
export function storeContract(
  kind: string,
  open: (t: TestContext) => Promise<StoreUnderTest>,
  skip: string | false = false,
): void {
  test(`store port: ${kind}`, { skip }, async (t) => {
    const bench = await open(t);
    const { state, lease, servers, add, list } = bench;
    const site = siteOf(t, bench);
    const { top, plan, newDriver, serve } = site;
    const { target, launch } = plan;
    const [stores, server] = [storesFor(servers, state), serverFor(servers, state)];
    const file = join(top, 'backup.tar.gz');
    const old = await serve();
    await add(old, 'a');

    await t.test('check finds no obstacle, and a snapshot counts what it holds', async () => {
      assert.ok(stores.some((store) => store.exists(state)));
      const { manifest } = await site.backUp(file);
      for (const store of stores) assert.equal(await store.check(state, top, manifest), null);
      assert.deepEqual([manifest.stores.map((one) => one.kind), manifest.flaws], [[kind], []]);
      if (bench.table !== null) assert.equal(manifest.rows?.[bench.table], 1);
    });

    await t.test('a trial copy has the data, and a write to it stays there', async () => {
      const attempt = async (place: DataAddress) => ok(await add(place, 'trial').then(() => list(place)));
      const rehearsal = { timeoutMs: 60_000, copyLimitBytes: 1e9 };
      const how = { confinement: 'nothing', overlayUse: { isAllowed: false, note() {} }, runs: null } as const;
      const request = { target, state, launch, limitBytes: 1e9, directory: mkdtempSync(join(top, 'trial-')), ...how };
      const context = { activation: 'trial', timers: systemTimers, signal: t.signal, limitMs: 120_000 };
      const found = await onTrialCopy(request, context, async ({ path: root }) =>
        server === null
          ? attempt({ root, url: '' })
          : server.onTrialCopy({ state, rehearsal }, t.signal, async ({ access, countRows }) => {
              const tried = await attempt({ root, url: bench.reach?.(access) ?? access.url });
              const counts = (await countRows(t.signal)).map(({ name, count }) => [name, count]);
              assert.deepEqual(counts, [[bench.table?.split(/[/.]/).at(-1), 2]]);
              return tried;
            }),
      );
      assert.deepEqual(must(found), ['a', 'trial']);
      assert.deepEqual(await list(old), ['a']);
    });

    await t.test('a load leaves the live data alone, and the swap happens once', async () => {
      await add(old, 'b');
      const [driver, request] = [newDriver(), { id: 'restore', plan, file }];
      const backup = must(await driver.verify(request, t.signal));
      assert.deepEqual(await list(old), ['a', 'b']);
      const intent = { ...request, ...backup, epoch: 2, over: null, actor: 'ada', askedAtMs: 1 };
      assert.equal(must(await driver.replace(intent, t.signal)).keptIn.length, 1, 'the old data is kept');
      if (server !== null) await assert.rejects(add(old, 'late'), 'P2: the old login is locked out');
      const next = await serve();
      await add(next, 'c');
      must(await newDriver().replace(intent, t.signal));
      assert.deepEqual(await list(next), ['a', 'c']);
    });

    await importContract(t, bench, site);
    await undoContract(t, bench, site);
    await inexactContract(t, bench, site, file);

    await t.test('drop deletes the data and nothing else, and can be repeated', async () => {
      writeFileSync(join(state.root, 'foreign'), '');
      await lease.release(state);
      for (const store of [...stores, ...stores]) must(await store.drop(state));
      assert.deepEqual(readdirSync(state.root), ['foreign']);
      const next = await serve();
      await add(next, 'new');
      assert.deepEqual(await list(next), ['new']);
    });
  });
}

type Site = ReturnType<typeof siteOf>;

async function importContract(t: TestContext, { vendorDumps, list }: StoreUnderTest, site: Site): Promise<void> {
  if (vendorDumps === undefined) return;
  await t.test('a dump that is cut off between two statements is refused, and the whole one loads', async () => {
    const [place, file] = [await site.serve(), join(site.top, 'dump.sql')];
    const names = await list(place);
    for (const [at, dump] of (await vendorDumps()).entries()) {
      writeFileSync(file, dump.slice(0, dump.search(/^(?:LOCK TABLES|COPY) /m)), 'latin1');
      const cut = await site.newDriver().verify({ id: 'cut', plan: site.plan, file }, t.signal);
      assert.match(cut.ok ? 'it loaded' : cut.refusal.reason, /cut off|ends too early/);
      writeFileSync(file, dump, 'latin1');
      assert.deepEqual(await list(await site.restore(`import-${at}`, file)), names);
    }
  });
}

async function inexactContract(t: TestContext, bench: StoreUnderTest, site: Site, file: string): Promise<void> {
  const { inexactValue, run } = bench;
  if (inexactValue === undefined) return;
  await t.test('a restore keeps the database that it replaces, if no dump holds all its values', async () => {
    await run(await site.serve(), inexactValue, 'owner');
    assert.match((await site.replace('inexact', file)).keptIn.join(), /the database \w+_replaced_/);
  });
}

/** The starts of the lines that the other list lacks. A line may have megabytes. */
function onlyIn(lines: readonly string[], others: readonly string[]): readonly string[] {
  const known = new Set(others);
  return lines.filter((line) => !known.has(line)).map((line) => line.slice(0, 1_500));
}

async function undoContract(t: TestContext, bench: StoreUnderTest, site: Site): Promise<void> {
  const { state, servers, run, content, blockUndo } = bench;
  const undo = serverFor(servers, state)?.undoOf(state);
  const all = Object.values(bench.situations);
  const arranged: Situation[] = [];
  async function arrangeAndUndo(id: string, situations: readonly Situation[], isPrepared: boolean): Promise<void> {
    const [place, file] = [await site.serve(), join(site.top, `${id}.tar.gz`)];
    for (const situation of situations)
      for (const who of ['owner', 'superuser'] as const) if (situation[who]) await run(place, situation[who], who);
    arranged.push(...situations);
    const before = await content(place);
    if (undo) assert.deepEqual(must(await undo.outlook()).obstacles, []);
    if (undo?.pauseWriters) must(await undo.pauseWriters());
    await site.backUp(file);
    if (undo && isPrepared) assert.deepEqual(must(await undo.prepare(grantIdOf(id))).obstacles, []);
    const migrating = await site.serve();
    for (const { damage } of arranged.toReversed()) if (damage) await run(migrating, damage, 'owner');
    assert.notDeepEqual(await content(migrating), before);
    const after = await content(await site.restore(id, file));
    assert.deepEqual([onlyIn(before, after), onlyIn(after, before), after.length], [[], [], before.length]);
  }
  const prepared = all.filter((one) => one.needsClone ?? one.needsPreparation);
  const dumped = all.filter((one) => !prepared.includes(one));

  await t.test('the backup undoes a migration exactly, in every situation', () => arrangeAndUndo('a', dumped, false));
  if (undo === undefined || blockUndo === undefined) return;
  await t.test('so does the undo that a server has prepared', () => arrangeAndUndo('b', prepared, true));
  await t.test('what would fail an undo is found while the service serves', async () => {
    const [place, unblock] = [await site.serve(), await blockUndo()];
    const outlook = await undo.outlook();
    await unblock();
    assert.notDeepEqual(must(outlook).obstacles, []);
    await bench.add(place, 'still');
  });
}

function siteOf(t: TestContext, { state, lease, servers }: StoreUnderTest) {
  const top = mkdtempSync(join(tmpdir(), 'idunn store '));
  t.after(() => removeTree(top));
  const plan = { ...SAMPLE_BUILD.plan, fleet: 'f', state };
  const options = { scratch: join(top, 'scratch'), lease, servers, timers: systemTimers, directoryOf: async () => top };

  const newDriver = () => createBackupDriver({ ...options, log: (text) => t.diagnostic(text) });
  let lastEpoch = 0;

  /** Gives the lease to a new activation. */
  async function serve(): Promise<DataAddress> {
    must(await lease.prepare(state));
    const rows = await lease.read(state);
    const [from = { epoch: 0, activation: null }] = rows.kind === 'seen' ? Object.values(rows.value) : [];
    const [epoch, activation] = [from.epoch + 1, `act-${from.epoch + 1}`];
    const claim = { fleet: plan.fleet, target: plan.target, stateId: state.stateId, highestEpoch: epoch };
    must(await lease.writeClaim(state, { schema: 'idunn.owner-claim/v1', ...claim }, null));
    const to = { epoch, activation, release: null, stateSchema: state.schema };
    await lease.swap(state, { from, to, deadlineMs: 20_000 });
    lastEpoch = epoch;
    const url = await serverFor(servers, state)?.urlOf(state, { kind: 'service', activation });
    return { root: state.root, url: url === undefined ? '' : must(url) };
  }

  async function backUp(file: string) {
    const { fleet, target, launch } = plan;
    const taken = { kind: 'manual', takenAt: new Date(0).toISOString(), actor: 'ada', reason: null } as const;
    const about = { fleet, target, revision: 'abc', ...taken };
    return must(await newDriver().take({ id: 'take', state, launch, file, about }, t.signal));
  }

  async function replace(id: string, file: string) {
    const [driver, request] = [newDriver(), { id, plan, file }];
    const backup = must(await driver.verify(request, t.signal));
    const intent = { epoch: lastEpoch + 1, over: null, actor: 'ada', askedAtMs: lastEpoch * 1_000 };
    return must(await driver.replace({ ...request, ...backup, ...intent }, t.signal));
  }
  const restore = (id: string, file: string): Promise<DataAddress> => replace(id, file).then(() => serve());

  return { top, plan, serve, newDriver, backUp, replace, restore };
}
