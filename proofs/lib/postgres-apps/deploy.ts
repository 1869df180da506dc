import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { OutcomeEvent } from '@idunn/client';
import { startPostgres } from '@idunn/stores/testing';
import { git } from '../../../scripts/lib/ghostlight-source.mjs';
import { makeFleet, type Scope } from '../../../tests/e2e/lib/fleet.ts';
import { recordsAt } from '../real-apps/app.ts';
import { type Tally, underLoad } from '../real-apps/clients.ts';
import { commit, workspaceAt } from '../real-apps/workspace.ts';
import { portOf } from '../stage.ts';
import { FIRST, FIRST_TABLE, type PostgresApp, type Version } from './versions.ts';

const TARGET = 'notes';
const RECORDS = recordsAt('/notes');

/** One `up` or `rollback` under load. */
export interface Deployment extends Tally {
  readonly change: string;
  /** How it should go and how it went: the way or the refusal, the backup, and the version that serves afterwards. */
  readonly expected: string;
  readonly found: string;
  /** The longest that the router held a request. */
  readonly pauseMs: number;
  readonly lost: number;
}

/** Takes an app live by `init`, one secret and `up`. Then deploys each version under writes, with default settings. */
export async function* deployments(
  scope: Scope,
  app: PostgresApp,
  versions: readonly Version[],
): AsyncGenerator<Deployment> {
  await using server = await startPostgres();
  const fleet = await makeFleet(scope);
  const idunn = async (...words: readonly string[]): Promise<void> => {
    const { code, out, err } = await fleet.idunn(...words);
    if (code !== 0) throw new Error(`idunn ${words[0]} ended with ${code}:\n${out}${err}`);
  };
  const repository = join(fleet.work, TARGET);
  const workspace = workspaceAt(repository);
  await mkdir(repository);
  git(repository, 'init', '--quiet', '--initial-branch=main');
  await app.generate(workspace);
  await app.write(workspace, 1, FIRST_TABLE, FIRST.migration);
  commit(repository, FIRST.change);
  // The app takes the port of ghostlight, which is never deployed here.
  await fleet.bind((text) => text.replace(`port = ${portOf(fleet)} `, `port = ${portOf(fleet) - 1} `));
  await fleet.daemon();
  await idunn('init', '--repository', repository, '--target', TARGET, '--port', `${portOf(fleet)}`);
  commit(repository, 'Say how the app is deployed');
  await fleet.client.setSecrets(TARGET, { secrets: [{ name: 'postgres', value: btoa(server.url) }] });
  await idunn('up', TARGET);

  const written: string[] = [];
  async function measured(command: string, change: string, expected: string): Promise<Deployment> {
    let last = '';
    const tally = await underLoad(fleet.url, RECORDS, async () => {
      last = (await fleet.idunn(command, TARGET, '--json')).out.trim().split('\n').at(-1) ?? '';
    });
    const { migration, refusal, requests } = JSON.parse(last) as OutcomeEvent;
    if (refusal !== null && !expected.startsWith(refusal.code)) throw new Error(`${change}: ${last}`);
    const way = refusal?.code ?? (migration?.overlap ? 'overlap' : 'exclusive');
    const found = summary(way, Boolean(migration?.backup), Number(await (await fetch(fleet.url)).json()));
    written.push(...tally.acknowledged);
    const kept = new Set(await RECORDS.read(fleet.url));
    const lost = written.filter((key) => !kept.has(key)).length;
    return { ...tally, change, expected, found, lost, pauseMs: requests.longestHoldMs };
  }

  let table = FIRST_TABLE;
  for (const [index, version] of versions.entries()) {
    const { change, migration, breaks, rollsBack } = version;
    const number = index + 2;
    table = version.table?.(table) ?? table;
    await app.write(workspace, number, table, migration);
    commit(repository, change);
    yield await measured('up', change, summary(breaks ? 'exclusive' : 'overlap', migration !== undefined, number));
    if (!rollsBack) continue;
    const back = breaks ? summary('contract-breaking', false, number) : summary('overlap', false, number - 1);
    yield await measured('rollback', `rollback of the ${change}`, back);
  }
  await idunn('verify', TARGET);
  await idunn('down', TARGET);
}

const summary = (way: string, hasBackup: boolean, version: number): string =>
  `${way}, ${hasBackup ? 'a' : 'no'} backup, version ${version}`;
