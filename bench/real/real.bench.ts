import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { bundleOf, commit, isOnPath, workspaceAt } from '../../proofs/lib/real-apps/workspace.ts';
import { withScope } from '../../proofs/lib/stage.ts';
import { git } from '../../scripts/lib/ghostlight-source.mjs';
import type { Scope } from '../../tests/e2e/lib/fleet.ts';
import { serveImages } from '../../tests/e2e/lib/podman.ts';
import { BASELINE, NO_BASELINE } from '../lib/baseline.ts';
import type { Benchmark, Figure, Outcome, Run } from '../lib/benchmark.ts';
import type { App, Contestant } from './app.ts';
import { COMPOSE, enterByHand, enterCompose } from './by-hand.ts';
import { figuresOf, type Played } from './figures.ts';
import { enterIdunn } from './idunn.ts';
import { type Visit, visit } from './visitor.ts';

export const benchmark: Benchmark = {
  about: 'five real apps from commit to live, beside the same steps by hand and another checkout',
  onRequest: true,
  run: measure,
};

const APPS = ['django', 'rails-sqlite', 'nextjs', 'go', 'dockerfile'];
const MOST_LINES = 3;
/** A contestant gets another changed line only while its earlier ones have taken less. */
const ENOUGH_MS = 10_000;

async function measure(run: Run): Promise<Outcome> {
  const figures: Figure[] = [];
  const conditions = NO_BASELINE ? [`No other checkout was measured: ${NO_BASELINE}.`] : [];
  for (const name of process.env['IDUNN_BENCH_APPS']?.split(',') ?? APPS) {
    if (!APPS.includes(name)) throw new Error(`IDUNN_BENCH_APPS names '${name}'. The apps are ${APPS.join(', ')}.`);
    const file = join(import.meta.dirname, 'apps', `${name}.ts`);
    const { app } = (await import(file)) as { app: App };
    const missing = app.needs.filter((program) => !isOnPath(program));
    if (app.byHand === undefined && !existsSync(COMPOSE)) missing.push('docker-compose (npm run verify installs it)');
    if (missing.length > 0) {
      conditions.push(`${name} was left out: this machine lacks ${missing.join(', ')}.`);
      continue;
    }
    const note = (text: string): void => run.note(`${name}: ${text}`);
    try {
      const bundle = await bundleOf(name, app, file);
      figures.push(...figuresOf(name, await contest(app, bundle, { ...run, note })));
      conditions.push(`${name}: ${app.origin}.`);
    } catch (error) {
      note(String(error));
      conditions.push(`${name} gave no result: ${String(error).split('\n')[0]}`);
      process.exitCode = 1;
    }
  }
  if (figures.length === 0) throw new Error(conditions.join('\n'));
  return { figures, conditions };
}

/** The contestants play one after the other, so that none pays for another's work. By hand comes first. */
async function contest(app: App, bundle: string, run: Run): Promise<readonly Played[]> {
  // Scopes are not nested, because at an interrupt the first one to end would end the process.
  const registry = async (scope: Scope) => (await serveImages(scope, app.images?.() ?? {})).address;
  const withIdunn = (command?: string) => async (scope: Scope) =>
    enterIdunn(scope, bundle, app.images && (await registry(scope)), command);
  const entries = new Map<string, (scope: Scope) => Promise<Contestant>>();
  const { byHand } = app;
  if (byHand !== undefined) entries.set('by hand', (scope) => enterByHand(scope, bundle, byHand));
  else entries.set('docker compose', async (scope) => enterCompose(scope, bundle, await registry(scope)));
  entries.set('Idunn', withIdunn());
  if (BASELINE !== null) entries.set(BASELINE.commit, withIdunn(BASELINE.command));
  const played: Played[] = [];
  for (const [of, enter] of entries) {
    run.note(`setting up ${of}`);
    played.push({ of, ...(await withScope(async (own) => play(app, await enter(own), run))) });
  }
  return played;
}

async function play(app: App, one: Contestant, { quick, note }: Run): Promise<Omit<Played, 'of'>> {
  let version = 0;
  await visit(one, version, () => null);
  const change = async (hasNewDependency: boolean): Promise<Visit> => {
    if (hasNewDependency) git(one.repository, 'cherry-pick', 'origin/upgrade');
    version += 1;
    await workspaceAt(one.repository).edit(app.versionFile, (text) =>
      text.replace(/version-\d+/, `version-${version}`),
    );
    commit(one.repository, `Version ${version}`);
    const seen = await visit(one, version, () => one.deploy(hasNewDependency));
    note(`a ${hasNewDependency ? 'dependency' : 'line'} was live after ${Math.round(seen.liveMs)} ms`);
    return seen;
  };
  const line: Visit[] = [];
  const mostLines = quick ? 1 : MOST_LINES;
  do line.push(await change(false));
  while (line.length < mostLines && line.reduce((sum, { liveMs }) => sum + liveMs, 0) < ENOUGH_MS);
  const dependency = [await change(true)];
  const startsMs: number[] = [];
  while (one.stop !== undefined && startsMs.length < line.length) {
    startsMs.push((await visit(one, version, await one.stop())).liveMs);
  }
  return { line, dependency, startsMs };
}
