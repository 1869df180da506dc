import assert from 'node:assert/strict';
import type { Answer } from '@idunn/client';
import type { Scope } from '../../../../tests/e2e/lib/fleet.ts';
import { Ledger } from '../ledger.ts';
import type { Sequence } from '../sequence.ts';
import { type AppState, type Server } from '../server.ts';
import { filesOf, goLive } from './go-live.ts';
import { Visitors } from './visitors.ts';

const valueOf = <T>(answer: Answer<T>): T => (answer.ok ? answer.value : assert.fail(answer.refusal.reason));

/** A fleet of real processes, which the operator reaches through the real command. */
export async function realServer(scope: Scope, sequence: Sequence): Promise<Server> {
  const project = await goLive(scope, sequence);
  const { client } = project.fleet;
  const url = await project.url();
  const ledger = new Ledger();
  const visitors = new Visitors(Number(new URL(url).port), ledger);
  visitors.start();
  scope.after(() => visitors.stop());

  async function readState(): Promise<Omit<AppState, 'works'> | null> {
    const response = await fetch(`${url}/state`, { method: 'POST' });
    const body = await response.text();
    return response.ok ? (JSON.parse(body) as Omit<AppState, 'works'>) : null;
  }

  return {
    service: project.name,
    ledger,
    nowMs: Date.now,
    commit: async (code) => void (await project.commit(filesOf(code))),
    async run(words) {
      const { code, out, err } = await project.idunn(...words);
      return { succeeded: code === 0, output: err + out };
    },
    backups: async () => valueOf(await client.backups(project.name)).backups,
    async status() {
      const { targets } = valueOf(await client.status(project.name));
      const { transaction, watch, incidents } = targets.find(({ target }) => target === project.name) ?? assert.fail();
      // The status shows a cause a second before it becomes an incident.
      const recorded = valueOf(await client.incidents({ subject: project.name })).incidents.map(({ code }) => code);
      return {
        isBusy: transaction !== null || incidents.some(({ code }) => !recorded.includes(code)),
        watch: watch?.state,
        incidents: incidents.length === 0 ? '' : (await project.idunn('incidents')).out,
      };
    },
    async askApp() {
      const state = await readState().catch(() => null);
      return state && { ...state, works: await visitors.visit() };
    },
    nextVisits: () => visitors.nextRound(),
    async withoutVisitors(work) {
      await visitors.stop();
      return work().finally(() => visitors.start());
    },
  };
}
