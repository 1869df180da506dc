import { existsSync } from 'node:fs';
import { DatabaseSync } from 'node:sqlite';
import { setTimeout as pause } from 'node:timers/promises';
import { firstWrite } from '../../proofs/lib/deaths.ts';
import { Load } from '../../proofs/lib/load.ts';
import { ask } from '../../tests/e2e/lib/world.ts';
import { type Contestant, serving, soon, urlOf, whenServing } from './contestant.ts';
import { judge, LEAST_WRITES, type Verdict, type Write } from './judge.ts';

export const CLIENTS = 32;
/** Writes before the command, and again after the old process has ended. */
const MARGIN_WRITES = 5 * LEAST_WRITES;
/** Lets a contestant's background work end, so that it weighs on no other trial. */
const REST_MS = 150;

export interface Deployment extends Verdict {
  readonly requests: number;
  readonly acked: number;
  readonly failed: number;
  /** Of the failed: the connection was closed or reset, as opposed to refused or answered with an error. */
  readonly cut: number;
}

const nowMs = (): number => Number(process.hrtime.bigint()) / 1e6;

async function pidOf(one: Contestant): Promise<number> {
  const pid = one.pid?.() ?? (await serving(one.port))?.pid;
  if (pid === undefined) throw new Error('nothing serves');
  return pid;
}

/** Runs a deployment to its very end; answers when the command began and when `served` resolved. */
async function deploy(one: Contestant, command: () => Promise<unknown>, served: () => Promise<void>) {
  const old = await pidOf(one);
  const begunMs = nowMs();
  const [, servedMs] = await Promise.all([command(), served().then(nowMs)]);
  await soon('the old process has ended', () => !existsSync(`/proc/${old}`));
  return { begunMs, servedMs };
}

async function rest(one: Contestant): Promise<void> {
  await one.settled?.();
  await pause(REST_MS);
}

export async function underLoad(one: Contestant, version: number): Promise<Deployment> {
  const { port } = one;
  const command = await one.prepare(version);
  const load = new Load({ port, clients: CLIENTS, restMs: 0, name: `v${version}` });
  const margin = (): Promise<void> => {
    const enough = load.acked + MARGIN_WRITES;
    return soon('the load is acknowledged', () => load.acked >= enough);
  };
  let begunMs: number;
  try {
    await margin();
    ({ begunMs } = await deploy(one, command, () => Promise.resolve()));
    await margin();
  } finally {
    await load.stop();
  }
  const { requests, acked, failures, strays } = await load.stop();
  const verdict = judge(writesIn(one.database), acked, { version, begunMs });
  // Every deployment meets an equally small database.
  await ask(urlOf(port), '/events', { id: 'cleared', clear: true });
  await rest(one);
  return {
    ...verdict,
    requests,
    acked: acked.length,
    failed: failures.length + strays.length,
    cut: failures.filter((failure) => /ECONNRESET|EPIPE|socket hang up/.test(failure)).length,
  };
}

/** Few enough to leave the cores to the deployment, so that a wait is the switch's and not the queue's. */
export const VISITORS = { clients: 8, restMs: 20 } as const;

/** The slowest request from before the command until after the old process has ended. A failed request throws. */
export async function longestWaitMs(one: Contestant, version: number): Promise<number> {
  const command = await one.prepare(version);
  const load = new Load({ port: one.port, ...VISITORS, name: `v${version}` });
  const margin = (enough = load.acked + LEAST_WRITES) => soon('the load is acknowledged', () => load.acked >= enough);
  try {
    await margin();
    await deploy(one, command, () => Promise.resolve());
    await margin();
  } finally {
    await load.stop();
  }
  const { failures, latenciesMs } = await load.stop();
  if (failures.length > 0) throw new Error(`${failures.length} requests failed: ${failures[0]}`);
  await rest(one);
  return latenciesMs.reduce((most, ms) => Math.max(most, ms), 0);
}

function writesIn(file: string): readonly Write[] {
  using database = new DatabaseSync(file, { readOnly: true, timeout: 5_000 });
  // The probes after a kill repeat their id, and are no part of the load.
  const rows = database.prepare("SELECT id, version, atMs FROM events WHERE id LIKE 'v%' ORDER BY seq").all();
  return rows.map(({ id, version, atMs }) => ({ id: String(id), version: Number(version), atMs: Number(atMs) }));
}

/** Without load: from the command to the first answer of the new version. */
export async function upMs(one: Contestant, version: number): Promise<number> {
  const { begunMs, servedMs } = await deploy(one, await one.prepare(version), () => whenServing(one.port, version));
  await rest(one);
  return servedMs - begunMs;
}

/** Without load: from SIGKILL to the first acknowledged write. */
export async function killedMs(one: Contestant): Promise<number> {
  const pid = await pidOf(one);
  const begunMs = nowMs();
  process.kill(pid, 'SIGKILL');
  await firstWrite(urlOf(one.port), 'probe');
  const tookMs = nowMs() - begunMs;
  if ((await pidOf(one)) === pid) throw new Error('the process that was killed still answers');
  await rest(one);
  return tookMs;
}
